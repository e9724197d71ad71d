#!/bin/bash
# back-up.sh ID - make a backup of the cluster $RAFT_CLUSTER, unless this member is known to be able to
set -eu

unit=raftkit-backup@$1 settings=/etc/raftkit/$1.backup
dir=$(grep -s '^BACKUP_DIR=' "$settings" | tail -n 1 | cut -d = -f 2- | tr -d "\"'")
dir=${dir:-/var/lib/raftkit/backup}

# Whether another backup like the newest would leave the margin that raft-backup(1) describes.
has_room() {
	local backups=("$dir/raft-$RAFT_CLUSTER-"*) size free margin
	[ -e "${backups[-1]}" ] || return 1
	read -r size free < <(df -BM --output=size,avail "$dir" | tail -n 1 | tr -d M)
	margin=$((size > 20480 ? 1024 : size > 5120 ? size / 20 : size > 512 ? 256 : size / 2))
	[ "$(stat -c %d "$dir")" = "$(stat -c %d /var/lib/raftkit)" ] || margin=0
	[ $((free - margin)) -gt $(($(stat -c %s "${backups[-1]}") >> 20)) ]
}

# Whether the last backup has succeeded with today's settings, and its directory is still usable.
has_succeeded() {
	began=$(systemctl show --timestamp=us+utc -P ExecMainStartTimestamp "$unit")
	[ "$began" ] && [ "$(systemctl is-active "$unit")" = inactive ] || return 1
	[ "$(systemctl show -P ExecMainStatus "$unit")" = 0 ] || return 1
	[ ! -e "$settings" ] || [ -z "$(find "$settings" -newermt "$began")" ] || return 1
	runuser -u raftkit -- test -w "$dir" && has_room
}

# Each backup removes the oldest, so a backup in every run would push out those of earlier nights.
! has_succeeded || exit 0
# A backup that is running may hang. verify-backup.sh judges it by the age of the one before.
[ "$(systemctl is-active "$unit")" != activating ] || exit 0
[ -e "$dir" ] || install -d -o raftkit -g raftkit -m 750 "$dir"
if ! systemctl start "$unit"; then
	journalctl -q -o cat -p warning -n 10 -u "$unit"
	echo "the backup to $dir has failed. Correct that, and run here: systemctl start $unit"
	exit 1
fi
echo "changed: $dir has a new backup"
