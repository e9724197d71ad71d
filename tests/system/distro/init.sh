#!/bin/sh
# init.sh - process 1 of a system from run.sh: enter it, and run COMMAND
#
# usage: init.sh SYSTEM EMPTY_DIR COMMAND [ARG...]
#
# Bystanders of the user TEST_UID get the lowest pids. If a test uses a pid of an inner
# namespace out here, it hits one of them, and this fails.
set -eu

system=$1 work=$2 here=$PWD bystanders='' count=0
shift 2

while [ $((count += 1)) -le 200 ]; do
	setpriv --reuid="$TEST_UID" sleep infinity &
	bystanders="$bystanders $!"
done
# Each must have loaded its program before the root changes.
is_asleep() { # PID
	read -r _ name state _ 2>/dev/null <"/proc/$1/stat" && [ "$name $state" = '(sleep) S' ]
}
for pid in $bystanders; do
	until is_asleep "$pid"; do
		kill -0 "$pid"
		sleep 0.1
	done
done

mount -t tmpfs none "$work"
cd "$work"
mkdir changes scratch root
mount -t overlay -o "lowerdir=$system,upperdir=changes,workdir=scratch" none root
cp -L /etc/resolv.conf root/etc/
mkdir -p "root$here" root/old
mount --bind "$here" "root$here"
mount --rbind /dev root/dev
mount -t tmpfs none root/dev/shm
mount --rbind /sys root/sys
mount -t proc proc root/proc
cd root
pivot_root . old # A chroot forbids user namespaces.
umount -l /old
cd "$here"

status=0
env -i HOME=/root LANG=C.UTF-8 CI="${CI-}" WERROR="${WERROR-}" TEST_UID="$TEST_UID" \
	TEST_SECONDS="${TEST_SECONDS-3600}" FORBID_SKIPS="${FORBID_SKIPS-}" \
	PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
	"$@" || status=$?
for pid in $bystanders; do
	if ! is_asleep "$pid"; then
		echo "failed: a test has signalled process $pid, which it did not start"
		status=1
	fi
done
exit "$status"
