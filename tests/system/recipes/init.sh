#!/bin/bash
# init.sh - process 1 of a host: mount its DISK and MNT, and write a status to READY

disk=$1 mnt=$2 ready=$3

boot() {
	local dir
	hostname "$(<"$disk/etc/hostname")" &&
		ip link set lo up &&
		mount --bind -o ro /usr /usr &&
		mount -t tmpfs none /run || return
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
