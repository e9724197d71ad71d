#!/usr/bin/env bats
# What a member does that needs entries which the others no longer have.

load helpers

# Append the numbers FROM to TO, each an entry. A slow machine may have its
# elections meanwhile.
append_numbers() { # FROM TO
	seq "$1" "$2" | raft-append --print=none
}

received_part() { # ID
	find "$RAFT_CLUSTER_DIR/$1/snapshot" -name '*.part' -size +200k |
		grep -q .
}

@test "snapshot: a member that missed compacted entries catches up by one" {
	local i count
	count=$(rounds 80000 20000)
	cluster_start 3 --snapshot-logs-since-last=5000 --trailing-entries=100 \
		"$STEADY"
	raft-cluster kill 3
	for ((i = 0; i < count; i += 20000)); do
		append_numbers $((i + 1)) $((i + 20000))
	done
	wait_for compacted_by 1 1000
	wait_for compacted_by 2 1000 # One of them leads.
	raft-cluster restart 3
	wait_for applied_by 3 "$count"
	append_numbers $((count + 1)) $((count + 10))
	wait_for applied_by 3 $((count + 10))
	grep -q 'installed the snapshot' "$RAFT_CLUSTER_DIR/3.trace"
	seq $((count + 10)) >"$BATS_TEST_TMPDIR/numbers"
	down_with "$BATS_TEST_TMPDIR/numbers"
}

@test "snapshot: one that was cut off by kill -9 goes on where it was" {
	local i
	cluster_start 3 --snapshot-logs-since-last=5000 --trailing-entries=100 \
		--snapshot-rate=512KiB --snapshot-max-chunk-size=64KiB "$STEADY"
	raft-cluster kill 3
	for i in 0 1; do
		append_numbers $((i * 20000 + 1)) $((i * 20000 + 20000))
	done
	wait_for compacted_by 1 1000
	wait_for compacted_by 2 1000 # One of them leads.
	raft-cluster restart 3
	wait_for received_part 3
	raft-cluster kill 3
	raft-cluster restart 3
	wait_for applied_by 3 40000
	grep -q 'bytes; [1-9][0-9]* are here' "$RAFT_CLUSTER_DIR/3.trace"
	seq 40000 >"$BATS_TEST_TMPDIR/numbers"
	down_with "$BATS_TEST_TMPDIR/numbers"
}

@test "snapshot: taken by POST it is listed, fetched, and resumed by range" {
	local url
	cluster_start 1
	url=$(url_of 1)/v1/snapshots
	append_numbers 1 100
	id=$(curl -sS -d '' "$url" | jq -r .id)
	[ "$(curl -sS "$url" | jq -r '.snapshots[0].id')" = "$id" ]
	cd "$BATS_TEST_TMPDIR"
	curl -sS -o whole "$url/latest"
	head -n 1 whole | holds ".size > 0"
	tail -n 1 whole | holds .trailer.crc32c
	[ "$(curl -sS -o rest -w '%{http_code}' -H 'Range: bytes=1000-' \
		"$url/$id")" = 206 ]
	tail -c +1001 whole | cmp - rest
	[ "$(curl -sS -o none -w '%{http_code}' -H 'Range: bytes=999999-' \
		"$url/$id")" = 416 ]
	[ "$(curl -sS -o none -w '%{http_code}' "$url/999-9")" = 404 ]
}

@test "snapshot: a member that is cut off takes one only with level=stale" {
	local url last
	cluster_start 3
	cd "$BATS_TEST_TMPDIR"
	url=$(url_of 3)/v1/snapshots
	last=$(raft-append first)
	repeat_after 22 curl -fsS -o taken -D headers -X POST "$url"
	holds ".index >= $last" <taken
	grep -i '^raft-level: linearizable' headers
	raft-cluster kill 1
	raft-cluster kill 2
	[ "$(curl -sS -o answer -w '%{http_code}' -X POST "$url")" = 503 ]
	holds '.hint | contains("level=stale")' <answer
	[ "$(curl -sS -o answer -w '%{http_code}' -d '{"level":"stale"}' "$url")" = 400 ]
	curl -fsS -X POST "$url?level=stale" | holds ".index >= $last"
	raft-snapshot --stale -e "$(url_of 3)" take
}

# Damage what is at OFFSET of a snapshot of member 1, which is down.
damage_snapshot() { # ID OFFSET
	printf '\377' | dd of="$RAFT_CLUSTER_DIR/1/snapshot/$1.data" bs=1 \
		conv=notrunc status=none seek="$2"
}

@test "F12: a damaged snapshot without checksums is passed over for the one before" {
	local id size
	cluster_start 1
	append_numbers 1 500
	raft-snapshot take
	append_numbers 501 1000
	id=$(raft-snapshot take)
	append_numbers 1001 1100
	raft-cluster kill 1
	size=$(jq .size "$RAFT_CLUSTER_DIR/1/snapshot/$id.json")
	damage_snapshot "$id" $((size - 20)) # The older one lacks this.
	rm "$RAFT_CLUSTER_DIR/1/snapshot/checksums"
	raft-cluster restart 1
	grep -q 'damaged snapshots passed over' "$RAFT_CLUSTER_DIR/1.trace"
	append_numbers 1101 1200
	raft-cluster kill 1
	damage_snapshot "$id" 10 # They are one file: this is in both.
	rm "$RAFT_CLUSTER_DIR/1/snapshot/checksums"
	raft-cluster restart 1
	grep -q 'bad checksum' "$RAFT_CLUSTER_DIR/1.trace"
	append_numbers 1201 1300
	seq 1300 >"$BATS_TEST_TMPDIR/numbers"
	down_with "$BATS_TEST_TMPDIR/numbers"
}

@test "a start removes an older snapshot whose header is damaged" {
	local dir older newest
	cluster_start 1
	dir=$RAFT_CLUSTER_DIR/1
	append_numbers 1 500
	older=$(raft-snapshot take)
	append_numbers 501 1000
	newest=$(raft-snapshot take)
	raft-cluster kill 1
	printf '\377' | dd of="$dir/snapshot/$older.json" bs=1 seek=30 \
		conv=notrunc status=none
	run -9 raft-dump --check "$dir"
	raft-cluster restart 1
	raft-dump --check "$dir"
	grep -q 'an older snapshot had a damaged header' "$dir.trace"
	[ ! -e "$dir/snapshot/$older.json" ]
	[ -e "$dir/snapshot/$older.data" ]
	[ -e "$dir/snapshot/$newest.json" ]
	seq 1000 >"$BATS_TEST_TMPDIR/numbers"
	down_with "$BATS_TEST_TMPDIR/numbers"
}

is_gone() { # FILE
	[ ! -e "$1" ]
}

@test "F12: a large snapshot is read behind the start, and mended if damaged" {
	local id size
	cluster_start 1
	seq -f '%0999.0f' 40000 >"$BATS_TEST_TMPDIR/lines"
	raft-append --print=none <"$BATS_TEST_TMPDIR/lines"
	raft-snapshot take
	seq -f '%0999.0f' 40001 43000 >"$BATS_TEST_TMPDIR/more"
	raft-append --print=none <"$BATS_TEST_TMPDIR/more"
	id=$(raft-snapshot take)
	raft-cluster kill 1
	size=$(jq .size "$RAFT_CLUSTER_DIR/1/snapshot/$id.json")
	damage_snapshot "$id" $((size - 2000000)) # The older one lacks this.
	raft-cluster restart 1
	wait_for grep -q 'was damaged between .*, and is mended' \
		"$RAFT_CLUSTER_DIR/1.trace"
	run -1 grep -q 'passed over' "$RAFT_CLUSTER_DIR/1.trace"
	raft-append --print=none last
	echo last | cat "$BATS_TEST_TMPDIR/lines" "$BATS_TEST_TMPDIR/more" - \
		>"$BATS_TEST_TMPDIR/all"
	down_with "$BATS_TEST_TMPDIR/all"
}

@test "F12: who has no snapshot that reaches its log is given one" {
	local id secret last
	cluster_start 3 --snapshot-logs-since-last=0 --trailing-entries=50 \
		"$STEADY"
	# More than a segment, so that there is one to remove.
	seq -f '%0999.0f' "$(rounds 75000 68000)" >"$BATS_TEST_TMPDIR/lines"
	raft-append --print=none <"$BATS_TEST_TMPDIR/lines"
	raft-snapshot take -e "$(url_of 1)"
	wait_for is_gone "$RAFT_CLUSTER_DIR/1/log/00000000000000000001.seg"
	raft-cluster kill 1
	raft-append --print=none meanwhile
	secret=$(raft-append secret)
	raft-forget --yes --erase "$secret"
	for id in "$RAFT_CLUSTER_DIR"/1/snapshot/*.data; do
		printf '\377' | dd of="$id" bs=1 conv=notrunc status=none seek=10
	done
	rm "$RAFT_CLUSTER_DIR/1/snapshot/checksums"
	raft-cluster restart 1
	grep -q 'took over its snapshot at' "$RAFT_CLUSTER_DIR/1.trace"
	grep -q 'missing between the snapshot and the log; asking the other' \
		"$RAFT_CLUSTER_DIR/1.trace"
	# Removed only behind that line.
	wait_for is_gone "$RAFT_CLUSTER_DIR/1/refill.part"
	# It is who it was: no new directory, and a vote.
	raft-status --wait=healthy
	raft-cluster kill 2
	last=$(raft-append 'with its vote')
	raft-cluster up
	raft-status --wait=healthy
	# Its own snapshots go on with the list of what is erased.
	id=$(raft-snapshot take -e "$(url_of 1)")
	holds '.erased | length == 1' "$RAFT_CLUSTER_DIR/1/snapshot/$id.json"
	printf '%s\n' meanwhile 'with its vote' >>"$BATS_TEST_TMPDIR/lines"
	for id in 1 2 3; do
		wait_for applied_by "$id" "$last"
	done
	raft-cluster down
	members_hold "$BATS_TEST_TMPDIR/lines"
	for id in "$RAFT_CLUSTER_DIR"/1/snapshot/*.data; do
		printf '\377' | dd of="$id" bs=1 conv=notrunc status=none seek=10
	done
	rm "$RAFT_CLUSTER_DIR/1/snapshot/checksums"
	# With nobody to ask it says what can be done.
	run -9 timeout 300 raft-node serve -D "$RAFT_CLUSTER_DIR/1" --id=1 \
		--cluster="$(tr ' ' = <"$RAFT_CLUSTER_DIR/members" | paste -sd ,)"
	[[ $output == *"no other member gave a snapshot"* ]]
	[[ $output == *"remove the member, empty its directory"* ]]
}

@test "snapshot: a member that repairs itself gets a new one without a majority" {
	cluster_start 3 --snapshot-logs-since-last=0 --trailing-entries=50 "$STEADY"
	# More than a segment, so that there is one to remove.
	seq -f '%0999.0f' 68000 | raft-append --print=none
	raft-snapshot take -e "$(url_of 1)"
	wait_for is_gone "$RAFT_CLUSTER_DIR/1/log/00000000000000000001.seg"
	raft-dump -n 1 -e "$(url_of 2)" >/dev/null
	raft-cluster kill 1
	raft-cluster kill 3
	rm "$RAFT_CLUSTER_DIR"/1/snapshot/*
	raft-cluster restart 1
	grep 'took over its snapshot at' "$RAFT_CLUSTER_DIR/1.trace"
	raft-append 'with its vote'
}

@test "F15: a snapshot of another cluster is refused" {
	cluster_start 1
	append_numbers 1 100
	raft-snapshot take
	raft-cluster kill 1
	mkdir "$BATS_TEST_TMPDIR/other"
	cp -r "$RAFT_CLUSTER_DIR/1/snapshot" "$BATS_TEST_TMPDIR/other"
	run -2 timeout 120 raft-node serve -D "$BATS_TEST_TMPDIR/other" --id=1 \
		-l 127.0.0.1:0
	[[ $output == *"belongs to cluster"* ]]
}
