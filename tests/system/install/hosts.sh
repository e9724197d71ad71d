#!/bin/bash
#
# hosts.sh - run the commands of standard input with hosts that have the packages
#
#   unshare --mount bash hosts.sh NAME... <COMMANDS
#
# In an empty directory. SYSTEM is what starts the services there: systemd, or none.
# systemd wants a control group of its own, which must be removed at the end.
# IMAGE=bare gives hosts that lack the packages; see prepare.sh.
set -u

HERE=$(cd "$(dirname "$0")" && pwd)
SOURCES=${HERE%/tests/system/install}
INSTALLED=$SOURCES/build/install/${IMAGE:-installed}
GROUP=none
SHARE=/usr/share
export HERE SOURCES INSTALLED SYSTEM GROUP SHARE

if [ "$SYSTEM" = systemd ]; then
	mkdir groups && mount -t cgroup2 none groups &&
		GROUP=$(mktemp -d "$PWD/groups/raftkit.XXXXXX") || exit
fi
# What hangs ends with all that it began: unshare ignores SIGTERM.
timeout -s KILL "${LIMIT:-0}" \
	unshare --net --mount --pid --fork --kill-child --mount-proc \
	bash -euc ". '$HERE/hosts.bash'
		hosts_open $*
		$(cat)"
rc=$?
# The last processes may still be about to end.
for _ in {1..100}; do
	[ "$GROUP" != none ] || break
	find "$GROUP" -depth -type d -exec rmdir {} + 2>/dev/null && break
	sleep 0.1
done
exit "$rc"
