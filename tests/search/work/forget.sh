#!/bin/sh
# forget.sh - a group whose jobs --keep has forgotten says so.
#
#   forget.sh PROGRAMS
#
# The group has only drained an empty queue. Prints the first violation, and
# nothing else.
set -eu

PATH=$1:$PATH
export RAFT_TIMEOUT=1m

drain() {
	status=0
	raft-each -g new -k new/jobs --drain -- true 2>/dev/null || status=$?
}

fail() {
	printf 'forgotten jobs: %s\n' "$1"
	exit
}

drain
[ "$status" -eq 0 ] || fail "status $status for an empty queue"
last=$(raft-append --print=index -k new/jobs a b c | tail -n 1)
# More than the members keep.
seq -f %065000g 100 | raft-append -q --print=none
looks=0
until raft-status -J | jq ".witness or .status.kept > $last" |
	grep -c true | grep -qx 3; do
	[ $((looks += 1)) -lt 500 ] || fail 'they are still there'
	sleep 0.2
done
drain
[ "$status" -eq 3 ] || fail "their worker has status $status"
state=$(raft-status --work -J | jq -r 'select(.name == "new").state')
case $state in
lost | maybe-lost) ;;
*) fail "their queue is '$state'" ;;
esac
