#!/bin/sh
# delete.sh - raft-append --delete --if deletes only the version that it names.
#
#   delete.sh PROGRAMS DIR
#
# Until DIR/healed is there: write a key, delete that version, write the
# key again, and repeat the deletion. A deletion whose outcome is unknown may
# arrive at any time. Prints the first violation, and nothing else.
set -eu

PATH=$1:$PATH
n=0 kept=

# $RAFT_TLS has the signer's own certificate. A signer whose clock is ahead
# replaces that with one which the other members do not accept yet.
[ -z "${RAFT_TLS-}" ] || RAFT_TLS=$RAFT_TLS/deleter

put() {
	raft-append -t1m --print=index -k "version/$n" "$@" 2>/dev/null
}

delete() {
	status=0
	said=$(raft-append -t1s --delete -k "version/$n" --if="$old" 2>&1 >/dev/null) ||
		status=$?
}

fail() {
	printf 'wrong deletion: version/%s: %s\n' "$n" "$1"
	exit
}

until [ -e "$2/healed" ]; do
	sleep 0.5
	n=$((n + 1))
	old=$(put old) || continue
	delete
	case $status in
	# After 3 and 7 an earlier attempt of the same call has deleted it.
	0 | 3 | 7) put --if=0 new >/dev/null || {
		[ $? -ne 7 ] || fail "it is still there after status $status"
		continue
	} ;;
	4 | 5 | 6) put new >/dev/null || continue ;;
	*) fail "status $status: $said" ;;
	esac
	kept="$kept $n"
	delete
	case $status in
	4 | 5 | 6 | 7) ;;
	*) fail "status $status for an outdated version: $said" ;;
	esac
done
until all=$(raft-dump -t1m -q --latest -k 'version/*' --format='%k=%d;'); do
	sleep 0.5
done
for n in $kept; do
	case $all in
	*"version/$n=new;"*) ;;
	*) fail 'its newer version is gone' ;;
	esac
done
