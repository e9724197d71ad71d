#!/bin/sh
# raftkit-health - exit 0 if the member in this container works, otherwise 1
#
# It works if it answers, belongs to its cluster, and has no error of its own. The exit
# status of raft-status is no help, as that judges the whole cluster.
set -eu

id=$(sed -n 's/^id = //p' /var/lib/raftkit/member.conf) || exit 1
raft-status --fields=id,reachable,status.error_kind,error --timeout=3s | {
	while IFS='	' read -r member reachable kind error; do
		[ "$member" = "$id" ] || continue
		if [ "$reachable" = true ] && [ "$error" = - ]; then
			echo "member $id works"
			exit 0
		fi
		printf 'member %s: %s\n' "$id" "$error"
		# This error may be the other member's fault, and is reported only if there is no other.
		[ "$kind" = unreachable ] || exit 1
		exit 0
	done
	echo "member $id does not answer, or was removed"
	exit 1
}
