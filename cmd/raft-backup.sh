#!/bin/sh
# raft-backup - save a snapshot of the log, then remove the oldest ones
set -eu

program=raft-backup
usage="usage: raft-backup [-qz] [-k COUNT] [-m DIR] DIR
Save a snapshot of the log in DIR, and keep this cluster's newest snapshots.

  -k, --keep-count=COUNT  how many to keep (14); also --keep=COUNT
  -m, --metrics=DIR       write a metric there for Prometheus' node_exporter
  -z                      compress the snapshot with zstd
  -q, --quiet             print no notes
  -h, --help              print this help
  -V, --version           print the version

examples:
  raft-backup /mnt/backup
  raft-backup --keep-count=3 /mnt/backup"

. cmd/shared/script.sh

set_keep() { # COUNT
	[ "${keep-$1}" = "$1" ] || replaced=$keep
	keep=$1
}

parse_options() { # ARG...
	while getopts :k:m:zqhV-: option; do
		case $option:${OPTARG-} in
		k:*) set_keep "$OPTARG" ;;
		-:keep=* | -:keep-count=*) set_keep "${OPTARG#*=}" ;;
		m:*) metrics=$OPTARG ;;
		-:metrics=*) metrics=${OPTARG#*=} ;;
		z:*) compressed=.zst ;;
		q:* | -:quiet) quiet=-q ;;
		h:* | -:help | -:help=all) print_help ;;
		V:* | -:version) print_version ;;
		-:keep | -:keep-count | -:metrics)
			usage_error "option --$OPTARG needs a value after ="
			;;
		-:*) unknown_option "--$OPTARG" ;;
		::*) usage_error "option -$OPTARG needs a value" ;;
		*) unknown_option "-$OPTARG" ;;
		esac
	done
}

# Exits 7 if they are of one cluster, and yet NEWER lacks entries of OLDER.
continues() { # NEWER OLDER
	raft-snapshot inspect -q --continues="$2" "$1" >/dev/null
}

name_file() {
	file=$dir/raft-$cluster-$(date -u +%Y%m%dT%H%M%SZ).snap$compressed
}

# Not stat(1): the subvolumes of btrfs share their space, but not their device number.
file_system_of() { # PATH
	findmnt -nro MAJ:MIN -T "$1" | tail -n 1
}

# Whether $dir is on the disk of a member whose data directory is in $BACKUP_MARGIN_FOR.
shares_disk() {
	for identity in "${BACKUP_MARGIN_FOR:-/var/lib/raftkit}"/*/identity.json; do
		[ -e "$identity" ] || continue
		[ "$(file_system_of "$identity")" != "$(file_system_of "$dir")" ] || return 0
	done
	return 1
}

# Sets $cluster and $file.
save() {
	# raft-snapshot creates this file only when it is complete and verified.
	# Other backups may be saving to the same directory, and containers repeat
	# host names and process ids.
	new=$dir/raft-new-$(uname -n)-$(od -An -N4 -tu4 /dev/urandom | tr -d ' ').snap$compressed
	spares=''
	! shares_disk || spares=yes
	RAFT_SAVE_COMPRESSED=$compressed RAFT_SAVE_SPARES_MARGIN=$spares \
		raft-snapshot save $quiet -o "$new" >/dev/null
	facts=$(raft-snapshot inspect "$new")
	cluster=$(echo "$facts" | sed -n 's/^cluster *//p')
	name_file
	while [ -e "$file" ] && ! continues "$new" "$file" 2>/dev/null; do
		sleep 1
		name_file
	done
	mv -T "$new" "$file"
	# The name must be on disk before older files are removed.
	sync "$dir" 2>/dev/null || sync
}

# A backup that was killed before it renamed its file has left it behind.
remove_leftovers() {
	find "$dir/" -maxdepth 1 -type f -mmin +60 \
		\( -name 'raft-new-*-[0-9]*.snap' -o -name 'raft-new-*-[0-9]*.snap.zst' \) \
		-exec raft-snapshot inspect --continues {} "$file" \; -delete \
		>/dev/null 2>&1 || true
}

remove_surplus() {
	if [ "$count" -gt "$keep" ] && [ -z "$is_evidence" ]; then
		rm -f "$successor"
	fi
}

# Files are named when they are complete, so a slow backup gets a later name than one
# that began after it.
has_overtaken() {
	[ "$newer" ] && continues "$snapshot" "$successor" 2>/dev/null &&
		continues "$newer" "$snapshot" 2>/dev/null
}

# Go back in time, and count only the snapshots that the next newer one continues.
# The cluster's id is no proof of that: a cluster that is set up again has the same.
# There is no proof either, and so the files stay, for a snapshot:
# - whose entries are all forgotten, if half of the voters were replaced since;
# - that a restored or named cluster of one saved before it first forgot entries;
# - with entries that a rollback has lost, and for the next one. But a rollback goes
#   unnoticed if the cluster forgets past those entries before its next backup.
remove_oldest() {
	set --
	for snapshot in "$dir/raft-$cluster"-*Z.snap*; do
		# Without -z, compressed files are an archive that the user has made.
		case $snapshot in
		*Z.snap | *Z.snap"$compressed") set -- "$snapshot" "$@" ;; # The newest first.
		esac
	done
	[ $# -gt 0 ] || return 0
	while [ "$1" != "$file" ]; do
		warn "$1 has a later time, so it is not counted and not removed"
		shift
		[ $# -gt 0 ] || return 0 # Another backup has removed the new file.
	done
	shift
	successor=$file newer='' count=1 is_evidence=''
	for snapshot; do
		status=0
		why=$(continues "$successor" "$snapshot" 2>&1) || status=$?
		if [ "$status" -eq 0 ] || { [ "$status" -eq 7 ] && has_overtaken; }; then
			remove_surplus
			[ ! -e "$successor" ] || newer=$successor
			# A file and its decompressed copy are one backup.
			[ "$snapshot.zst" = "$successor" ] || count=$((count + 1))
			successor=$snapshot is_evidence=''
			continue
		fi
		# Newer ones may have forgotten the entries that show the difference.
		[ "$status" -ne 7 ] || is_evidence=yes
		[ "$quiet" ] || warn "not counted and not removed: ${why#raft-snapshot: }"
	done
	remove_surplus
}

# A subshell, for its settings.
write_metric() (
	name=$metrics/raftkit-$cluster
	umask 022
	# Another user may own the directory: follow no link there.
	rm -f "$name.new" || exit
	dd of="$name.new" conv=excl status=none <<-end || exit
		# HELP raftkit_backup_timestamp_seconds When the newest backup was saved.
		# TYPE raftkit_backup_timestamp_seconds gauge
		raftkit_backup_timestamp_seconds{cluster="$cluster"} $(date +%s)
	end
	mv -T "$name.new" "$name.prom"
)

start_script '--keep-count= --keep= --metrics= --quiet --help --version' DIR "$@"
unset keep
replaced='' compressed='' metrics=${BACKUP_METRICS-} quiet=''
parse_options "$@"
shift $((OPTIND - 1))
keep=${keep-14}
[ -z "$replaced" ] || [ "$quiet" ] ||
	warn "-k takes one value: '$replaced' is ignored, and '$keep' applies"
case $keep in
'' | 0* | *[!0-9]*) usage_error "--keep: '$keep' is not a positive number" ;;
esac
[ $# -eq 1 ] || usage_error 'exactly one directory is needed'
case $1 in
-*) dir=./$1 ;; # So that no program takes it for an option.
*) dir=$1 ;;
esac
# Its disk may not be mounted, so do not create it.
[ -d "$dir" ] || fail 3 "$dir: no such directory"

save
printf '%s\n' "$file"
remove_leftovers
remove_oldest
if [ "$metrics" ] && ! write_metric; then
	fail 1 "$file is saved, but its metric could not be written"
fi
