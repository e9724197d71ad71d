#!/usr/bin/env bats

# The disks of all members are full at once: nothing more is appended, and all
# else goes on.

load helpers

setup_file() {
	seq -f '%0999.0f' 100000 >"$BATS_FILE_TMPDIR/in"
}

teardown() {
	local id
	cluster_stop
	for id in 1 2 3; do
		if mountpoint -q "$RAFT_CLUSTER_DIR/$id"; then
			umount -l "$RAFT_CLUSTER_DIR/$id"
		fi
	done
}

# Let others use up what a member's disk has left.
fill_up() { # ID
	local filler=$RAFT_CLUSTER_DIR/$1/filler$RANDOM free
	# To allocate most of it is quicker than to write it.
	free=$(($(stat -f -c '%a * %S' "$RAFT_CLUSTER_DIR/$1") - 2 ** 21))
	[ "$free" -le 0 ] || fallocate -l "$free" "$filler" || true
	dd if=/dev/zero of="$filler" bs=4k oflag=append conv=notrunc \
		2>"$BATS_TEST_TMPDIR/dd" || true
}

# $DISKS: tmpfs, or btrfs, where the directories are like those of members of older
# versions, as cp does not copy the flag.
mount_small() { # MEGABYTES DIR
	local image
	if [ "${DISKS:-tmpfs}" = tmpfs ]; then
		mount -t tmpfs -o "size=$1m" full "$2"
		return
	fi
	image=$BATS_TEST_TMPDIR/image-${2##*/}
	truncate -s "$1M" "$image"
	mkfs.btrfs -q "$image" 2>"$BATS_TEST_TMPDIR/mkfs"
	mount -o loop "$image" "$2"
}

make_larger() { # MEGABYTES DIR
	if [ "${DISKS:-tmpfs}" = tmpfs ]; then
		mount -o "remount,size=$1m" "$2"
		return
	fi
	truncate -s "$1M" "$BATS_TEST_TMPDIR/image-${2##*/}"
	losetup -c "$(findmnt -no SOURCE "$2")"
	btrfs filesystem resize max "$2" >"$BATS_TEST_TMPDIR/resize"
}

start_on_small_disks() { # MEGABYTES [OPTION...]
	local id dir
	cluster_start "${MEMBERS:-3}" "${@:2}"
	raft-cluster kill all
	for id in $(seq "${MEMBERS:-3}"); do
		dir=$RAFT_CLUSTER_DIR/$id
		mv "$dir" "$BATS_TEST_TMPDIR/$id"
		mkdir "$dir"
		mount_small "$1" "$dir" ||
			skip 'no file system can be mounted here'
		cp -a "$BATS_TEST_TMPDIR/$id/." "$dir"
	done
	raft-cluster up
}

# A cluster on small disks, and lines until they are full: those of `in`, of
# which `acked` has the indexes. A member that allocates its files later than the
# others may have room for all that they accept. Then begin again.
start_full() { # MEGABYTES [KEY]
	for _ in 1 2 3 4; do
		fill_cluster "$@"
		PATIENCE=20 repeat_after "$NOT_YET" all_say_full && return
		[ $? -eq "$NOT_YET" ]
		teardown
		rm -rf "$RAFT_CLUSTER_DIR" "$BATS_TEST_TMPDIR"/{1,2,3,image-?}
	done
	fill_cluster "$@"
	repeat_after "$NOT_YET" all_say_full
}

fill_cluster() { # MEGABYTES [KEY]
	local id
	# If another one leads meanwhile, it is unknown what became of some lines.
	start_on_small_disks "$1" "$STEADY"
	[ -z "${2:-}" ] || raft-append --print=none -k "$2" value
	[ -z "${2:-}" ] || raft-each -k "$2" -g idle --drain --no-newline -- true
	run -7 --separate-stderr raft-append --print=index \
		<"$BATS_FILE_TMPDIR/in"
	[[ "$stderr" = *'disk full'* ]]
	[[ "$stderr" = *'free space there'* ]]
	printf '%s\n' "$output" >"$BATS_TEST_TMPDIR/acked"
	output= # So that a test which fails does not print it.
	for id in 1 2 3; do
		fill_up "$id"
	done
}

# A member finds that its disk is full when it has something to write.
all_say_full() {
	raft-append --print=none more || [[ $? == [567] ]] || return
	raft-status | grep -q '^no-quorum: members 1, 2, 3: disk full; .*leader' ||
		return "$NOT_YET"
}

# Read what was acknowledged, as of now.
reads_all() {
	local count
	count=$(wc -l <"$BATS_TEST_TMPDIR/acked")
	raft-dump --raw >"$BATS_TEST_TMPDIR/out"
	cmp -n $((count * 1000)) "$BATS_FILE_TMPDIR/in" "$BATS_TEST_TMPDIR/out"
}

@test "full disks: the leader stays, reads go on, and everybody is told" {
	local place
	# Only the full disks could be a reason for another leader.
	start_full 60
	place=$(curl -sS "$(raft-status --leader)/v1/leader")
	reads_all
	run -7 --separate-stderr raft-append more
	[ "${stderr_lines[0]}" = 'raft-append: members 1, 2, 3: disk full' ]
	run -7 --separate-stderr raft-append -k first more
	[ "${stderr_lines[0]}" = 'raft-append: members 1, 2, 3: disk full' ]
	[ "$(curl -sS -d more "$(url_of 1)/v1/log" | jq -c \
		'[.status,.type,.outcome]')" = \
		'[507,"/v1/problems/disk-full","none"]' ]
	grep -q 'the disk is full: .*No space left' "$RAFT_CLUSTER_DIR/1.trace"
	repeat_after "$NOT_YET" verdict_is_true stopped
	sleep 7 # More than an election timeout.
	[ "$(curl -sS "$(raft-status --leader)/v1/leader")" = "$place" ]
	raft-dump -n 1 >"$BATS_TEST_TMPDIR/last"
}

# Whether monitoring is told, and the member's row says the same.
warns_of() { # ID
	local said status=0
	said=$(raft-status --check) || status=$?
	[[ $status = 1 && $said = "RAFT WARNING - healthy: member $1: disk "* ]] &&
		raft-status -v | grep -E "^$1 .*MiB +[0-9]+MiB +- +disk almost full"
}

is_well() {
	[[ $(raft-status --check) = 'RAFT OK - healthy: leader '* ]]
}

finds_full() { # ID
	raft-append --print=none more || [[ $? == [567] ]] || return
	says_full "$1" || return "$NOT_YET"
}

has_looked() { # ID
	[[ $(field_of "$1" disk_free_bytes) == [0-9]* ]]
}

has_free() { # MEGABYTES ID...
	local id
	for id in "${@:2}"; do
		[ "$(df -m --output=avail "$RAFT_CLUSTER_DIR/$id" | tail -n 1)" -ge "$1" ] ||
			return
	done
}

# The log finds no space here, and the oldest entry has to be copied.
@test "full disks: forgetting frees them, and the newest entry of a key stays" {
	start_full 80 old-key
	raft-forget --yes --keep=2MiB
	wait_for has_free 5 1 2 3
	repeat_after 6,7 raft-append --print=none after
	[ "$(raft-dump --raw --latest -k old-key)" = value ]
	# The idle group has lost no job, and knows that.
	raft-append --print=none -k old-key next
	[ "$(raft-each -k old-key -g idle --drain --no-newline -- cat)" = next ]
	# It can be done again.
	wait_for has_reserve 1 2 3
}

has_reserve() { # ID...
	local id
	for id; do
		[ "$(du -m "$RAFT_CLUSTER_DIR/$id/reserve" | cut -f 1)" -ge 24 ] || return
	done
}

# The log has room here, and the history has not: its lines are in memory.
@test "full disks: forgetting frees one whose history is not written" {
	local dir=$RAFT_CLUSTER_DIR/1
	MEMBERS=1 start_on_small_disks 200
	seq -f '%09999.0f' 1200 | raft-append --print=none
	wait_for has_reserve 1
	fill_up 1
	seq -f '%09999.0f' 100 | raft-append --print=none || true
	repeat_after "$NOT_YET" finds_full 1
	raft-cluster kill 1
	fill_up 1
	raft-cluster up
	raft-forget --yes --keep=1MiB
	wait_for takes_less_than 4 "$dir/history"
	repeat_after 7 raft-append --print=none after
	raft-cluster kill 1
	raft-dump --check "$dir"
	raft-cluster up
	[ "$(raft-dump --raw -n 1)" = after ]
}

@test "full disks: raft-forget says what it waits for" {
	local dir=$RAFT_CLUSTER_DIR/1 key
	MEMBERS=1 start_on_small_disks 200
	seq -f '%09999.0f' 1200 | raft-append --print=none
	key=$(seq 150000 | raft-append -1 -k large --print=index)
	raft-append --print=none one two
	wait_for has_reserve 1
	# As on a disk that was full before there was a reserve. The member may be about to enlarge
	# the reserve, and cannot create it anew through this link.
	ln -sfT missing/reserve "$dir/reserve"
	fill_up 1
	seq -f '%09999.0f' 100 | raft-append --print=none || true
	repeat_after "$NOT_YET" finds_full 1
	fill_up 1
	run -7 --separate-stderr raft-forget --yes --before=$((key + 1))
	[[ $stderr = *'member 1: disk full: no room to copy the newest entries'* ]]
	[[ $stderr = *"first forget only those before entry $key,"* ]]
	run -0 --separate-stderr raft-forget --yes --before="$key"
	[[ $stderr = *'member 1 has not freed the space yet: it waits for '* ]]
	wait_for waits_for_space 1
	rm "$dir"/filler*
	wait_for takes_less_than 4 "$dir/history"
}

waits_for_space() { # ID
	[ "$(field_of "$1" freeing)" = 'free space for a snapshot' ]
}

has_less_free() { # ID MEGABYTES
	curl -sS "$(url_of "$1")/metrics" | awk -v most="$2" '
		$1 == "raftkit_disk_free_bytes" { is_low = $2 < most * 2 ^ 20 }
		END { exit !is_low }'
}

@test "full disks: a member says in time that its disk will be full" {
	local trace=$RAFT_CLUSTER_DIR/1.trace
	start_on_small_disks 500
	wait_for has_looked 1
	wait_for is_well
	fallocate -l 300M "$RAFT_CLUSTER_DIR/1/filler"
	wait_for warns_of 1
	wait_for has_less_free 1 200
	[ "$(field_of 1 disk)" = ok ]
	fails grep 'the disk is full' "$trace"
	[ "$(grep -c 'disk almost full' "$trace")" -eq 1 ]
	rm "$RAFT_CLUSTER_DIR/1/filler"
	wait_for grep -q 'the disk has enough free space again' "$trace"
	wait_for is_well
	fill_up 1
	repeat_after "$NOT_YET" finds_full 1
}

# SIZE: the log finds no space, or what is applied.
members_restart_on_full_disks() { # MEGABYTES
	local id
	start_full "$1"
	for _ in $(seq "$(rounds 3 1)"); do
		id=$(leader_id)
		raft-cluster kill "$id"
		reads_all
		fill_up "$id"
		raft-cluster up
		repeat_after "$NOT_YET" all_say_full
	done
	raft-cluster kill all
	for id in 1 2 3; do
		fill_up "$id"
	done
	raft-cluster up
	repeat_after "$NOT_YET" all_say_full
	reports_problem 1 disk-full
	reads_all
	for id in 1 2 3; do
		rm "$RAFT_CLUSTER_DIR/$id"/filler*
		make_larger 600 "$RAFT_CLUSTER_DIR/$id"
	done
	raft-status --wait=healthy
	raft-append --print=none last
	reads_all
	[ "$(raft-dump --raw -n 1)" = last ]
}

@test "full disks: without space for the log members restart and elect" {
	members_restart_on_full_disks 60
}

@test "full disks: without space to apply members restart and elect" {
	members_restart_on_full_disks 160
}

# It writes used blocks to a new place, unless it is told not to.
@test "full disks: on btrfs members restart and elect" {
	DISKS=btrfs
	members_restart_on_full_disks 256
	lsattr "$RAFT_CLUSTER_DIR/1/log" | tail -n 1 | grep -q '^[^ ]*C'
}

# There is room for what is usual, and less than for this.
@test "full disks: large requests are refused, and votes go on" {
	local id
	start_on_small_disks 60 "$STEADY"
	raft-status --wait=healthy
	for id in 1 2 3; do
		fill_up "$id"
		truncate -s -1M "$RAFT_CLUSTER_DIR/$id"/filler*
	done
	seq -f '%0999999.0f' 12 >"$BATS_TEST_TMPDIR/in"
	for _ in 1 2 3 4 5 6; do
		[ "$(curl -sS -m 120 --data-binary "@$BATS_TEST_TMPDIR/in" \
			"$(raft-status --leader)/v1/log?split=lines" |
			jq -c '[.status,.outcome]')" = '[507,"none"]' ]
	done
	id=$(leader_id)
	raft-cluster kill "$id"
	wait_for raft-status --wait=leader
	raft-cluster up
	raft-cluster kill $((id % 3 + 1))
	wait_for raft-status --wait=leader
}

# What a leader sends at once, before the member has written anything, must not
# take the room of its votes.
@test "full disks: a member that restarts on one votes" {
	local id leader dir
	cluster_start 3
	raft-append --print=none one
	leader=$(leader_id)
	id=$((leader % 3 + 1))
	dir=$RAFT_CLUSTER_DIR/$id
	raft-cluster kill "$id"
	mv "$dir" "$BATS_TEST_TMPDIR/$id"
	mkdir "$dir"
	mount -t tmpfs -o size=60m full "$dir" ||
		skip 'no file system can be mounted here'
	cp -a "$BATS_TEST_TMPDIR/$id/." "$dir"
	raft-cluster up
	head -c 60000000 "$BATS_FILE_TMPDIR/in" | raft-append --print=none
	fill_up "$id"
	for _ in $(seq "$(rounds 3 2)"); do
		raft-cluster kill "$id"
		fill_up "$id"
		raft-cluster up
		wait_for says_full "$id"
		sleep 1
	done
	raft-cluster kill "$leader"
	wait_for raft-status --leader
}

# However much its leader may have under way.
@test "full disks: a member that catches up on one votes" {
	local id leader
	start_on_small_disks 300 --max-payload-entries=65536 \
		--max-payload-bytes=16MiB --max-inflight-bytes=64MiB
	leader=$(leader_id)
	id=$((leader % 3 + 1))
	raft-cluster kill "$id"
	head -n "$(rounds 60000 36000)" "$BATS_FILE_TMPDIR/in" | raft-append --print=none
	fill_up "$id"
	truncate -s -3M "$RAFT_CLUSTER_DIR/$id"/filler*
	raft-cluster up
	wait_for says_full "$id"
	sleep 1
	raft-cluster kill "$leader"
	wait_for raft-status --leader
}

# Each of its bytes takes six in the log.
@test "full disks: a member that gets the largest entry votes" {
	local id leader
	start_on_small_disks 300 --max-entry-bytes=3MiB "$STEADY"
	raft-status --wait=healthy
	leader=$(leader_id)
	id=$((leader % 3 + 1))
	fill_up "$id"
	head -c 3M /dev/zero | tr '\0' '\1' | raft-append -0 --print=none
	wait_for says_full "$id"
	raft-cluster kill "$leader"
	wait_for raft-status --leader
}

@test "full disks: a snapshot that does not fit is refused, and the member says what it needs" {
	local dir=$RAFT_CLUSTER_DIR/2 free last lacks
	WITNESSED=1 start_on_small_disks 300 --trailing-entries=0
	lead_by 1
	raft-append --print=none old
	wait_for grep -rq old "$dir/history" "$dir/machine"
	raft-cluster kill 2
	last=$(head -n 12000 "$BATS_FILE_TMPDIR/in" | raft-append | tail -n 1)
	repeat_after 7 raft-forget --yes --before=2000
	repeat_after "22,$NOT_YET" compacts 1 "$last"
	fill_up 2
	truncate -s -6M "$dir"/filler*
	free=$(stat -f -c '%a * %S' "$dir")
	raft-cluster up
	wait_for says_lack
	lacks=${BASH_REMATCH[1]}
	reports_problem 2 disk-full
	[ $(($(stat -f -c '%a * %S' "$dir"))) -gt $((free - 2 ** 20)) ]
	[ "$(raft-dump --raw "$dir")" = old ]

	# The retries are silent, also those with a newer snapshot.
	wait_for grep 'snapshot to member 2: .* MiB more' "$RAFT_CLUSTER_DIR/1.trace"
	repeat_after "22,$NOT_YET" compacts 1 "$(raft-append new)"
	wait_for has_failed_transfers $(($(failed_transfers) + 3))
	[ "$(grep -c 'snapshot to member 2: .* MiB more' "$RAFT_CLUSTER_DIR/1.trace")" -eq 1 ]
	[ "$(sed -n '/MiB more/,$p' "$RAFT_CLUSTER_DIR"/1.trace | grep -c 'needs the snapshot')" -eq 0 ]
	[ "$(grep -c 'sends the snapshot' "$RAFT_CLUSTER_DIR/2.trace")" -eq 1 ]

	truncate -s "-${lacks}M" "$dir"/filler*
	wait_for applied_by 2 "$last"
}

compacts() { # ID INDEX
	curl -sSf -X POST "$(url_of "$1")/v1/snapshots" || return
	compacted_by "$1" "$2" || return "$NOT_YET"
}

says_lack() {
	[[ $(raft-status) =~ 'disk full: free '([0-9]+)' MiB more for a snapshot, or replace' ]]
}

failed_transfers() {
	status_at 1 | jq '.streams[] | select(.id == 2) | .errors'
}

has_failed_transfers() { # COUNT
	[ "$(failed_transfers)" -ge "$1" ]
}

says_full() { # ID
	raft-status | grep -q "^$1 .*disk full"
}
