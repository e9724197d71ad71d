#!/bin/sh
# forget.sh - --keep spares a group's jobs, and the group reports their forced loss.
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
	raft-each -g new -k new/jobs --drain --no-newline -- true 2>/dev/null || status=$?
}

fail() {
	printf 'forgotten jobs: %s\n' "$1"
	exit
}

await() { # VIOLATION COMMAND
	looks=0
	until "$2"; do
		[ $((looks += 1)) -lt 500 ] || fail "$1"
		sleep 0.2
	done
}

is_held() {
	raft-status 2>&1 | grep -q 'keep waits: the group'
}

# The leader may have to wait for copies, or for a machine.
forget_jobs() {
	raft-forget -q --yes --force --before=$((last + 1)) >/dev/null 2>&1
}

are_gone() {
	raft-status -J | jq ".witness or .status.kept > $last" | grep -c true | grep -qx 3
}

drain
[ "$status" -eq 0 ] || fail "status $status for an empty queue"
last=$(raft-append --print=index -k new/jobs a b c | tail -n 1)
# More than the members keep.
seq -f %065000g 100 | raft-append -q --print=none
await 'no group holds the log' is_held
[ "$(raft-dump -q -k new/jobs --raw | xargs)" = 'a b c' ] || fail '--keep has removed them'
await 'they are still there' forget_jobs
await 'some member still has them' are_gone
drain
[ "$status" -eq 3 ] || fail "their worker has status $status"
state=$(raft-status --work -J | jq -r 'select(.name == "new").state')
case $state in
lost | maybe-lost) ;;
*) fail "their queue is '$state'" ;;
esac
