#!/bin/sh
# frugal.sh - what an entry now and then costs a disk; as root
#
# Each member gets an ext4 of its own, on a loop device over card.py. The rows
# that count bytes run side by side, for WINDOW seconds (120). Then three members
# on disks that need FLUSH_MS (100) for a flush take single entries, with
# each of PAUSES between them. PARTS chooses from `bytes` and `card`.
#
# The bytes are those that reach the device, mostly whole blocks of 4 KiB. Two are of the
# log: the entry, and the empty batch that proves it. Only a sole voter writes log.begun for
# each entry. With commit=60, entries share a commit of the journal, and are just as durable.
set -eu

# The mounts are private. Else each new mount namespace on this machine would
# get a copy of them, and keep the disks in use.
[ -n "${FRUGAL_UNSHARED-}" ] || FRUGAL_UNSHARED=1 exec unshare --mount sh "$0"

PATH=${RAFTKIT_BIN:-$PWD/build/plain/bin}:$PATH
here=$(dirname "$0")
window=${WINDOW:-120}
entry=$(printf '%0100d' 0)

add_disk() { # ID FLUSH_MS MOUNT_OPTIONS
	disk=$work/disk$1
	truncate -s 1G "$disk.image"
	mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 "$disk.image"
	: >"$disk.card"
	python3 "$here/card.py" "$disk.image" "$disk.card" "$2" >>"$disk.writes" &
	until [ -s "$disk.card" ]; do
		kill -0 $!
		sleep 0.1
	done
	losetup --find --show "$disk.card" >"$disk.loop"
	rm -r "${RAFT_CLUSTER_DIR:?}/$1"
	mkdir "$RAFT_CLUSTER_DIR/$1"
	mount -o "$3" "$(cat "$disk.loop")" "$RAFT_CLUSTER_DIR/$1"
}

clean() {
	set +e
	raft-cluster kill all 2>/dev/null
	for card in "$work"/disk*.card; do
		[ -e "$card" ] || continue
		disk=${card%.card}
		umount -l "$RAFT_CLUSTER_DIR/${disk##*/disk}"
		losetup -d "$(cat "$disk.loop")"
		umount -l "$card"
	done
	wait
	rm -rf "$work"
}

# Start a cluster, in a shell of its own that cleans up when it ends. The first
# start only chooses the ports: raft-cluster wants an empty directory for that.
start() { # MEMBERS FLUSH_MS MOUNT_OPTIONS
	work=$(mktemp -d "${WORK:-/tmp}/frugal.XXXXXX")
	export RAFT_CLUSTER_DIR="$work/cluster"
	trap clean EXIT
	trap 'exit 130' HUP INT TERM
	raft-cluster up -n "$1" >/dev/null
	raft-cluster down
	for id in $(seq "$1"); do
		add_disk "$id" "$2" "$3"
	done
	raft-cluster up >/dev/null
	RAFT_ENDPOINTS=$(cut -d ' ' -f 2 "$RAFT_CLUSTER_DIR/members" | paste -sd ,)
	export RAFT_ENDPOINTS
	append
}

append() {
	raft-append -t 60s --print=none "$entry"
}

write_back() {
	sync -f "$RAFT_CLUSTER_DIR/1"
}

# Of all members together.
metric() { # NAME
	cut -d ' ' -f 2 "$RAFT_CLUSTER_DIR/members" | xargs -I {} curl -fsS {}/metrics |
		awk -v name="$1" '$1 == name { n += $2 } END { print n + 0 }'
}

# A field of the statistics of disk 1: 7 is sectors written, 16 is flushes.
device() { # FIELD
	awk -v field="$1" '{ print $field }' \
		"/sys/block/$(basename "$(cat "$work/disk1.loop")")/stat"
}

# A line for each block that was written to disk 1: the file that has it.
owners() {
	image=$work/disk1.image
	awk '{ for (at = $1; at < $1 + $2; at += 4096) print int(at / 4096) }' \
		"$work/disk1.writes" >"$work/blocks"
	sort -u "$work/blocks" | sed 's/^/icheck /' |
		debugfs -f - "$image" >"$work/inodes" 2>/dev/null
	find "$RAFT_CLUSTER_DIR/1" -printf '%i %f\n' >"$work/names"
	awk 'BEGIN { name[8] = "journal" }
	FILENAME ~ /names$/ { name[$1] = $2 }
	FILENAME ~ /inodes$/ { inode[$1] = $2 }
	FILENAME ~ /blocks$/ { print name[inode[$1]] }' \
		"$work/names" "$work/inodes" "$work/blocks"
}

# An entry every PAUSE seconds. Between two, COMMAND runs. With a PAUSE of 0
# there is no entry, and the figures are those of the whole window.
count_bytes() { # NAME PAUSE MOUNT_OPTIONS [COMMAND...]
	name=$1 pause=$2
	start 1 0 "$3"
	shift 3
	sleep 8
	write_back
	: >"$work/disk1.writes"
	sectors=$(device 7) flushes=$(device 16)
	syncs=$(metric raftkit_log_write_seconds_count)
	count=$((pause == 0 ? 1 : (window + pause - 1) / pause))
	[ "$pause" -ne 0 ] || sleep "$window"
	for _ in $(seq "$((pause == 0 ? 0 : count))"); do
		append
		sleep "$((pause / 2))"
		"$@" >/dev/null
		sleep "$((pause - pause / 2))"
	done
	flushes=$(($(device 16) - flushes))
	syncs=$(($(metric raftkit_log_write_seconds_count) - syncs))
	write_back
	sectors=$(($(device 7) - sectors))
	memory=$(awk '/^(VmRSS|RssAnon)/ { printf " %.1f |", $2 * 1024 / 1e6 }' \
		"/proc/$(cat "$RAFT_CLUSTER_DIR/1.pid")/status")
	owners | awk -v name="$name" -v count="$count" -v all="$((sectors * 512))" \
		-v syncs="$syncs" -v flushes="$flushes" -v memory="$memory" '
	function kb(bytes) { return sprintf(" %.1f |", bytes / count / 1000) }
	{ of[$1 ~ /\.seg$/ ? "log" : $1] += 4096 }
	END {
		rest = all - of["log"] - of["journal"]
		rest -= of["history.ndjson"] + of["log.begun"]
		printf "| %s |%s %.1f | %.1f |%s\n", name,
			kb(all) kb(of["log"]) kb(of["journal"]) \
			kb(of["history.ndjson"]) kb(of["log.begun"]) kb(rest),
			syncs / count, flushes / count, memory
	}'
}

bytes() {
	echo "Linux $(uname -r), $(sysctl vm.dirty_expire_centisecs)"
	echo
	echo '| load | KB an entry | log | journal | history | log.begun | other | syncs | flushes | RSS MB | not from files |'
	echo '|---|---|---|---|---|---|---|---|---|---|---|'
	{
		count_bytes 'every 6 s' 6 defaults &
		count_bytes 'every 6 s, commit=60' 6 commit=60 &
		count_bytes 'every 6 s, lazytime' 6 lazytime &
		count_bytes 'every 40 s' 40 defaults &
		count_bytes 'every 40 s, read 20 s later' 40 defaults raft-dump &
		count_bytes 'every 40 s, written back' 40 defaults write_back &
		count_bytes "idle, all of $window s" 0 defaults &
		wait
	} | sort | awk '{ print } END { exit NR != 7 }'
}

time_appends() { # PAUSE
	syncs=$(metric raftkit_log_write_seconds_count)
	for _ in $(seq 15); do
		from=$(date +%s%3N)
		append
		echo "$(($(date +%s%3N) - from))"
		sleep "$1"
	done >"$work/times"
	syncs=$(($(metric raftkit_log_write_seconds_count) - syncs))
	sort -n "$work/times" | awk -v pause="$1" -v syncs="$syncs" '
	{ ms[NR] = $1 }
	END { printf "| %s s | %d | %d | %.1f |", pause, ms[8], ms[NR], syncs / 3 / NR }'
}

term() {
	curl -fsS "${RAFT_ENDPOINTS%%,*}/v1/status" | jq .term
}

card() {
	start 3 "${FLUSH_MS:-100}" defaults
	echo '| pause between entries | median ms | worst ms | syncs an entry and member | elections |'
	echo '|---|---|---|---|---|'
	for pause in ${PAUSES:-0 0.05 0.2 1}; do
		before=$(term)
		time_appends "$pause"
		echo " $(($(term) - before)) |"
	done
}

for part in ${PARTS:-bytes card}; do
	case $part in
	bytes) (bytes) ;;
	card) (card) ;;
	*) echo "frugal.sh: no part $part" >&2; exit 2 ;;
	esac
	echo
done
