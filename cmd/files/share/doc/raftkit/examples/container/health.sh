#!/bin/sh
# raftkit-health - exit 0 if the member in this container works, otherwise 1
#
# It works if it answers, belongs to its cluster, and has no error of its own. The exit
# status of raft-status is no help, as that judges the whole cluster.
set -eu

id=$(sed -n 's/^id = //p' /var/lib/raftkit/member.conf) || exit 1
row=$(raft-status --json --timeout=3s | grep "^{\"id\":$id,") || {
	echo "member $id does not answer, or was removed"
	exit 1
}
# The row without the details.
brief=${row%%,\"status\":*}
printf '%s}\n' "$brief"
case $brief in
*'"reachable":true,"error":null'*) exit 0 ;;
esac
# This error may be the other member's fault, and is reported only if there is no other.
case $row in
*'"error_kind":"unreachable"'*) ;;
*) exit 1 ;;
esac
