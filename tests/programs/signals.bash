# signals.bash - a kill that reaches only processes of this test file
#
# A pid that a test has noted may name another process later: a run uses up all pids
# several times a minute.

# Whether this process, or an ancestor, is in the process group of this test file, or has
# its environment.
is_own_process() { # PID
	local pid=$1 stat own parent group IFS=' '
	local -a variables
	read -r stat </proc/self/stat
	read -r _ _ own _ <<<"${stat#*) }"
	while read -r stat <"/proc/$pid/stat"; do
		read -r _ parent group _ <<<"${stat#*) }"
		[ "$group" != "$own" ] || return 0
		mapfile -td '' variables <"/proc/$pid/environ" || true
		[[ " ${variables[*]} " != *" BATS_FILE_TMPDIR=$BATS_FILE_TMPDIR "* ]] || return 0
		pid=$parent
	done 2>/dev/null
	return 1
}

# Like the builtin, but any other process counts as gone.
kill() { # [-SIGNAL | -s SIGNAL] PID...
	local word rc=1 signal=()
	case ${1-} in
	-0 | -l)
		builtin kill "$@"
		return $?
		;;
	-s) signal=("$1" "$2") ;;
	-[!-]*) signal=("$1") ;;
	esac
	for word in "${@:${#signal[@]}+1}"; do
		if [[ $word == [0-9]* ]] && ! is_own_process "$word"; then
			printf 'kill: (%s) - no such process in this test\n' "$word" >&2
		elif [ "$word" != -- ] && builtin kill "${signal[@]}" -- "$word"; then
			rc=0
		fi
	done
	return "$rc"
}

# Kill the processes that still run, of those whose pids are in FILE.
kill_listed() { # FILE
	# shellcheck disable=SC2046 # A pid on each line.
	[ ! -s "$1" ] || kill -9 $(<"$1") 2>/dev/null || true
}
