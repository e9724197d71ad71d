#!/bin/sh
# history.sh - one history of a real cluster: history.sh --seed=N [OPTION...]
#
# In namespaces of its own (network, mounts, processes), which are gone with the
# first process in them, and with them all that is there. Options as of
# net-run, or as of PROGRAM, if that is set. With UNTIL set, a time in seconds, does
# nothing after that.
set -eu

[ "$(date +%s)" -lt "${UNTIL:-9999999999}" ] || exit 0
B=$(realpath -m "${B:-build/plain}")
export RAFTKIT_BIN="${RAFTKIT_BIN:-$B/bin}"
export RAFTKIT_TESTS="${RAFTKIT_TESTS:-$B/tests}"
out=$(mktemp)
# Something is mounted there, which nobody else sees.
dir=$(mktemp -d)
trap 'rm -f "$out"; rmdir "$dir"' EXIT
child=
trap 'kill -KILL $child; exit 130' INT
trap 'kill -KILL $child; exit 143' TERM
failed=0
# Linux shares processors among sessions: see autogroup in sched(7). So what runs
# beside this, like other histories, leaves it a fair part.
setsid unshare --net --mount --pid --fork --kill-child --mount-proc \
	"$RAFTKIT_TESTS/${PROGRAM:-net-run}" --dir="$dir" "$@" >"$out" 2>&1 &
child=$!
wait "$child" || failed=1
if [ "$failed" -eq 1 ]; then
	grep -q '^not ok' "$out" ||
		printf 'not ok - %s: no result\n' "$*" >>"$out"
	# In TAP the reasons follow the result, and summaries look for them there.
	ordered=$(sed -n '/^not ok/p' "$out" && sed '/^not ok/d' "$out")
	printf '%s\n' "$ordered" >"$out"
	printf '# again: %ssh tests/search/net/history.sh %s\n' \
		"${PROGRAM:+PROGRAM=$PROGRAM }" "$*" >>"$out"
fi
# At once, as others may print, too.
cat "$out"
