# assert.bash - assertions that can fail
#
# The shell ignores the status of a negated command under `set -e`, and jq 1.6 takes
# empty input for a success with --exit-status. Tests use these functions instead.

# Whether jq prints at least one value, and neither false nor null. So this fails if
# the command before it in a pipeline has printed nothing.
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

# Whether COMMAND runs and fails.
fails() { # COMMAND [ARG...]
	local rc=0
	"$@" || rc=$?
	case $rc in
	0 | 126 | 127)
		printf 'exit status %d, but expected a failure: %s\n' "$rc" "$*" >&2
		return 1
		;;
	esac
}
