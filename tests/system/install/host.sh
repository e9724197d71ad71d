#!/bin/bash
#
# host.sh - boot one installed machine: in namespaces, on a copy of a root
#
# In the directory with the shared files, in network, host name, process and mount
# namespaces of its own. The first process is systemd if it works there, else one
# that only waits; systemctl is a stand-in then. The changes to the root are in NAME.new.
set -eu

name=$1 system=$2 root=$PWD/$1
hostname "$name"
ip link set lo up
mkdir -p "$name" "$name.new/up" "$name.new/work"
mount -t overlay -o "lowerdir=$INSTALLED,upperdir=$root.new/up,workdir=$root.new/work" \
	none "$root"
{
	echo "127.0.1.1 $name" # As Debian's installer does.
	cat hosts
} >"$root/etc/hosts"
echo "$name" >"$root/etc/hostname"
mount --bind mnt "$root/mnt"
mount -t proc proc "$root/proc"
mount -t tmpfs -o mode=755 tmpfs "$root/run"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
for device in null zero full random urandom tty; do
	touch "$root/dev/$device"
	mount --bind "/dev/$device" "$root/dev/$device"
done
mkdir "$root/dev/shm" "$root/dev/pts"
mount -t devpts -o newinstance,ptmxmode=666 devpts "$root/dev/pts"
ln -s pts/ptmx "$root/dev/ptmx"
touch "$root/dev/console"
ln -s /proc/self/fd "$root/dev/fd"
if [ "$system" = systemd ]; then
	mount -t sysfs -o ro sysfs "$root/sys"
	mount -t tmpfs tmpfs "$root/sys/fs"
	mkdir "$root/sys/fs/cgroup"
	mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
	# It waits for nothing that a container lacks.
	ln -sf /dev/null "$root/etc/systemd/system/console-getty.service"
	set -- /lib/systemd/systemd --log-target=journal
else
	install "$HERE/systemctl.sh" "$root/usr/local/sbin/systemctl"
	set -- bash -c 'while :; do sleep 1; done'
fi
mkdir "$root/run/old"
cd "$root"
pivot_root . run/old
umount -l /run/old
exec env -i container=raftkit PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
	"$@" </dev/null
