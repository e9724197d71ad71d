# assert.bash - assertions that can fail
#
# The shell ignores the status of a negated command under `set -e`, and jq 1.6 takes
# empty input for a success with --exit-status. Tests use these functions instead.

# Whether jq prints at least one value, and neither false nor null. So this fails if
# the command before it in a pipeline has printed nothing. But -s turns that into [], of
# which all(...) is true: so check the length, too.
holds() { # [JQ_OPTION...] FILTER [FILE...]
	local values
	values=$(jq -c "$@") || return
	case $'\n'$values$'\n' in
	$'\n\n' | *$'\nfalse\n'* | *$'\nnull\n'*)
		printf 'does not hold: %s\njq printed: %s\n' "$*" "${values:-nothing}" >&2
		return 1
		;;
	esac
}

# Whether COMMAND runs and fails. grep must have read its files, and found nothing.
fails() { # COMMAND [ARG...]
	local rc=0
	"$@" || rc=$?
	case $rc:$1 in
	0:* | 12[67]:* | 2:grep)
		printf 'exit status %d, but expected a failure: %s\n' "$rc" "$*" >&2
		return 1
		;;
	esac
}

# Whether COMMAND succeeds and prints nothing. [ -z "$(COMMAND)" ] is also true if it
# fails.
prints_nothing() { # COMMAND [ARG...]
	local printed
	printed=$("$@") || return
	[ -z "$printed" ] || {
		printf 'expected no output: %s\nit printed: %s\n' "$*" "$printed" >&2
		return 1
	}
}

# Whether COMMAND exits with STATUS. Unlike `run', this leaves its output alone.
expect_status() { # STATUS COMMAND [ARG...]
	local rc=0
	"${@:2}" || rc=$?
	[ "$rc" -eq "$1" ] || {
		printf 'exit status %d, but expected %d: %s\n' "$rc" "$1" "${*:2}" >&2
		return 1
	}
}
