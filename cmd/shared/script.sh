# script.sh - the start and the messages of the scripts
#
# The script sets $program and $usage. The build copies this file into it.
# shellcheck shell=sh disable=SC2154

newline='
'

# The journal takes a priority, and names the program that the unit runs.
say() { # PRIORITY MESSAGE
	lead="$program: "
	if [ "${JOURNAL_STREAM-}" ] &&
		[ "$JOURNAL_STREAM" = "$(stat -L -c %d:%i /proc/self/fd/2)" ]; then
		[ "${SYSTEMD_EXEC_PID-}" != $$ ] || lead=''
		lead="<$1>$lead"
	fi
	printf '%s%s\n' "$lead" "$2" >&2
}

error() { # MESSAGE
	say 3 "$1"
}

warn() { # MESSAGE
	say 4 "$1"
}

# The way on is that of all programs; see guess.h.
usage_error() { # MESSAGE [UNKNOWN_OPTION]
	way_on=$(raft-append --explain-usage "$usage$newline" "${2-}") || true
	error "$1$way_on${newline}Try '$program --help'."
	exit 2
}

unknown_option() { # WORD
	usage_error "unknown option ${1%%=*}" "${1%%=*}"
}

fail() { # STATUS MESSAGE [HINT]
	error "$2${3+$newline  $3}"
	exit "$1"
}

print_help() {
	printf '%s\n' "$usage"
	exit
}

print_version() {
	version=$(raft-append --version)
	printf '%s %s\n' "$program" "${version#* }"
	exit
}

# raft-backup calls this first. For --complete, it prints the OPTIONS or the
# kind of OPERAND.
start_script() { # OPTIONS OPERAND ARG...
	completions=$1 operand=$2
	shift 2
	# Process 1 gets only the signals that it traps, and only `wait` lets a trap run at
	# once. When it exits, the kernel ends the other processes.
	if [ $$ -eq 1 ]; then
		trap 'exit 129' HUP
		trap 'exit 130' INT
		trap 'exit 143' TERM
		sh "$0" "$@" &
		wait $!
		exit
	fi

	# The other programs are in the same directory as this script.
	bin=$(dirname "$(readlink -f "$0")")
	case :$PATH: in
	*":$bin:"*) ;;
	*) PATH=$bin:$PATH ;;
	esac

	[ "${1-}" = --complete ] && [ $# -gt 1 ] || return 0
	shift $(($# - 1))
	case $1 in
	-*) echo "$completions" | tr ' ' '\n' ;;
	*) echo "$operand" ;;
	esac
	exit
}
