#!/bin/sh
# run.sh - clusters whose disks are damaged, side by side. TAP.
#
# The variables are those of run.py. All that it starts ends with it, as it is the first
# process of a namespace.
set -eu

B=$(realpath -m "${B:-build/plain}")
export RAFTKIT_TESTS="${RAFTKIT_TESTS:-$B/tests}"
export PATH="${RAFTKIT_BIN:-$B/bin}:$PATH"
export LD_LIBRARY_PATH="$RAFTKIT_TESTS/search/damage"

set -- unshare --net --mount --pid --fork --kill-child --mount-proc
[ "$(id -u)" -eq 0 ] || set -- "$@" --map-root-user
"$@" true 2>/dev/null || {
	printf '1..1\nok 1 - damaged disks # SKIP %s\n' \
		'this system allows no namespaces of its own'
	exit 0
}
dir=$(mktemp -d)
# What has been killed may still write for a moment.
trap 'until rm -rf "$dir"; do sleep 0.1; done' EXIT
"$@" python3 -B "$(dirname "$0")/run.py" "$dir" &
trap 'kill -KILL "$!"' INT TERM HUP
rc=0
wait "$!" || rc=$?
exit "$rc"
