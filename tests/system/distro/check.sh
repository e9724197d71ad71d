#!/bin/sh
# check.sh - `make check' as a new user runs it, on the system that run.sh has made
#
# usage: check.sh root|user|container|confined SOURCES [FULL]
#
# The user has no sudo. The container is a chroot, which forbids user namespaces, with
# the default capabilities of Docker. Confined is the user in that chroot, without any.
set -eu

as=$1 sources=$2 full=${3-}
capabilities=-all$(printf ',+%s' audit_write chown dac_override fowner fsetid kill \
	mknod net_bind_service net_raw setfcap setgid setpcap setuid sys_chroot)

cp -a "$sources" /srv/raftkit
cd /srv/raftkit
sh tests/tools/deps.sh build test ${full:+full}
set -- make check FULL="$full"
case $as in
user | confined)
	echo "tester:x:$TEST_UID:$TEST_UID::/home/tester:/bin/sh" >>/etc/passwd
	echo "tester:x:$TEST_UID:" >>/etc/group
	mkdir /home/tester
	chown -R tester: . /home/tester
	set -- setpriv --reuid=tester --regid=tester --init-groups --no-new-privs \
		env HOME=/home/tester PATH=/usr/local/bin:/usr/bin:/bin "$@"
	;;
esac
case $as in
container | confined)
	mount -o remount,noexec,size=64m /dev/shm
	mount --rbind / /mnt
	set -- chroot /mnt setpriv --bounding-set="$capabilities" env -C "$PWD" "$@"
	;;
esac
# shellcheck disable=SC2016 # For that shell.
unshare --net sh -c 'ip link set lo up && exec "$@"' - "$@"
