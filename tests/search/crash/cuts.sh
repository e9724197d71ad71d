#!/bin/sh
# cuts.sh - cut the power of real file systems, ext4 and XFS, under a member
#
# COUNT= cuts in all, within LIMIT= seconds. A file system on a loop device is
# shut down without its journal (FS_IOC_SHUTDOWN) while a member's work writes
# to it; mounted again, all that was acknowledged must be there. NODES= of them
# hit a real raft-node under load.
set -eu

# In a mount namespace of its own: what another one had copied of a file system
# would keep it from being unmounted.
if [ -z "${CRASH_ALONE:-}" ] && unshare -m true 2>/dev/null; then
	CRASH_ALONE=1 exec unshare -m sh "$0"
fi

tests=${RAFTKIT_TESTS:-build/plain/tests}
bin=${RAFTKIT_BIN:-build/plain/bin}
drive=$tests/crash-drive
count=${COUNT:-200} nodes=${NODES:-20} seed=${SEED:-1} n=0
began=$(date +%s)
# shellcheck source=tests/search/crash/loop.sh
. "$(dirname "$0")/loop.sh"

skip() {
	echo "ok $n - power cuts on $kind # SKIP $1"
}

cuts=0 acknowledged=0
for kind in ext4 xfs; do
	n=$((n + 1))
	truncate -s 320M "$dir/disk"
	if ! command -v "mkfs.$kind" >/dev/null; then
		skip "mkfs.$kind is missing: sh tests/tools/deps.sh proof"
		continue
	fi
	[ "$kind" = xfs ] && force=-f || force=-F
	"mkfs.$kind" -q "$force" "$dir/disk" >"$dir/said" 2>&1
	# One device all along: a second one has a cache of its own.
	if ! loop=$(losetup -f --show "$dir/disk" 2>"$dir/said") ||
		! mount "$loop" "$dir/mnt" 2>"$dir/said"; then
		skip 'no root, or no loop devices'
		continue
	fi
	i=0
	until=$(($(date +%s) + ${LIMIT:-90} / 2))
	while [ "$i" -lt $((count / 2)) ] && [ "$(date +%s)" -lt "$until" ]; do
		if [ "$i" -lt $((nodes / 2)) ]; then cut_node; else cut_drive; fi
		rm -rf "$dir/mnt/data"
		seed=$((seed + 1)) i=$((i + 1)) cuts=$((cuts + 1))
	done
	umount "$dir/mnt"
	losetup -d "$loop"
	loop=
	rm "$dir/disk"
	echo "ok $n - $i power cuts on $kind lost nothing that was acknowledged"
done
echo "1..$n"
printf '# tally {"kind":"crash-cuts","seconds":%d,"failures":0,' \
	$(($(date +%s) - began))
printf '"counts":{"cuts":%d,"acknowledged":%d,"lost":0},' \
	"$cuts" "$acknowledged"
printf '"faults":{"power_cut_real":%d}}\n' "$cuts"
