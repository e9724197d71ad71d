#!/bin/bash
# init.sh - process 1 of a host: mount its DISK and MNT, and write a status to READY

disk=$1 mnt=$2 ready=$3

# Programs trust /run/raftkit only if root owns /. It does not if a user runs the test.
own_root() {
	local path root=$disk/root
	mount -t tmpfs -o mode=755,X-mount.mkdir,unbindable none "$root" || return
	for path in /*; do
		if [ -L "$path" ]; then
			cp -P "$path" "$root" || return
		elif [ -d "$path" ]; then
			mount --rbind -o X-mount.mkdir "$path" "$root$path" || return
		fi
	done
	mkdir "$root/.old" && pivot_root "$root" "$root/.old"
}

boot() {
	local dir
	[ -O / ] || own_root || return
	hostname "$(<"$disk/etc/hostname")" &&
		ip link set lo up &&
		mount --bind -o ro /usr /usr &&
		mount -t tmpfs -o mode=755 none /run || return
	for dir in /etc /srv /usr/local /var/{backups,cache,lib,log,spool}; do
		mount --bind "$disk$dir" "$dir" || return
	done
	cat /proc/sys/kernel/random/uuid >/run/boot_id &&
		mount --bind /run/boot_id /proc/sys/kernel/random/boot_id || return
	mount --bind "$mnt" /mnt
}

trap exit TERM
boot
echo $? >"$ready"
# Meanwhile the shell reaps orphans.
sleep infinity &
wait
