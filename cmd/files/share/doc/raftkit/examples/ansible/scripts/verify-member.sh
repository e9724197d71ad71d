#!/bin/bash
# verify-member.sh ID ADDRESS - fail unless this member votes and starts at boot
#
# It must also have ADDRESS, if that is not empty.
set -eu

id=$1 address=$2
if ! raft-status --wait=voter="$id" -t 60s; then
	echo "member $id does not work in this cluster; run here: journalctl -u raftkit@$id"
	exit 1
fi
if ! systemctl -q is-enabled "raftkit@$id"; then
	echo "member $id would not start at boot; run here: systemctl enable raftkit@$id"
	exit 1
fi
[ "$address" ] || exit 0
actual=$(sed -n 's/^advertise *= *\([^ ]*\).*/\1/p' "/etc/raftkit/$id.conf")
case $actual in
"$address" | "$address:7400" | "[$address]:7400") exit 0 ;;
esac
echo "member $id is at $actual. Correct raftkit_address, or move the member;" \
	"run here: raft-setup invite | raft-setup join --address=$address -"
exit 1
