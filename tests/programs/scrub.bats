#!/usr/bin/env bats
#
# scrub.bats - what a disk has lost is found and mended while the members go on.

load helpers

# Another byte than there was, at OFFSET of member ID's history.
damage() { # ID OFFSET
	local file=$RAFT_CLUSTER_DIR/$1/machine/history.ndjson
	[ "$(dd if="$file" bs=1 skip="$2" count=1 status=none)" != X ]
	printf X | dd of="$file" bs=1 seek="$2" conv=notrunc status=none
}

was_mended() { # ID TIMES
	[ "$(grep -c 'was damaged between .*, and is mended' \
		"$RAFT_CLUSTER_DIR/$1.trace")" -ge "$2" ]
}

are_alike() {
	cmp "$RAFT_CLUSTER_DIR/1/machine/history.ndjson" \
		"$RAFT_CLUSTER_DIR/2/machine/history.ndjson" &&
		cmp "$RAFT_CLUSTER_DIR/1/machine/history.ndjson" \
			"$RAFT_CLUSTER_DIR/3/machine/history.ndjson"
}

@test "F12: three members with damage at different places mend one another" {
	local id pids
	cluster_start 3 --scrub=2s --snapshot-logs-since-last=5000 "$STEADY"
	# Four MiB, with lines of all lengths and a repeat.
	awk 'BEGIN { for (i = 1; i <= 8000; i++)
		printf "%d %0" i % 900 + 1 "d\n", i, i }' \
		>"$BATS_TEST_TMPDIR/lines"
	raft-append --print=none -t 60s <"$BATS_TEST_TMPDIR/lines"
	wait_for grep -q '"data":"8000 ' "$RAFT_CLUSTER_DIR/1/machine/history.ndjson"
	wait_for are_alike
	cp "$RAFT_CLUSTER_DIR/1/machine/history.ndjson" "$BATS_TEST_TMPDIR/was"
	pids=$(cat "$RAFT_CLUSTER_DIR"/?.pid)
	# In the same MiB of two of them: only what the third sends is right.
	damage 1 100
	damage 2 100
	damage 1 2100000
	damage 2 1048576
	damage 3 3145727
	damage 3 "$(($(stat -c %s "$BATS_TEST_TMPDIR/was") - 5))"
	wait_for was_mended 1 2
	wait_for was_mended 2 2
	wait_for was_mended 3 2
	for id in 1 2 3; do
		cmp "$RAFT_CLUSTER_DIR/$id/machine/history.ndjson" \
			"$BATS_TEST_TMPDIR/was"
	done
	# Nobody was stopped for that.
	[ "$pids" = "$(cat "$RAFT_CLUSTER_DIR"/?.pid)" ]
	raft-status --wait=healthy -t 30s
	raft-cluster down
	members_hold "$BATS_TEST_TMPDIR/lines"
}

# The same in a history of several files: OFFSET counts what is forgotten, too.
damage_file() { # ID OFFSET
	local path from file='' start=0
	for path in "$RAFT_CLUSTER_DIR/$1"/history/*.ndjson; do
		from=${path##*-}
		from=${from%.ndjson}
		[ "$from" -gt "$2" ] || file=$path start=$from
	done
	[ "$(dd if="$file" bs=1 skip=$(($2 - start)) count=1 status=none)" != X ]
	printf X | dd of="$file" bs=1 seek=$(($2 - start)) conv=notrunc status=none
}

# The lines of member ID from entry INDEX on, as its files have them.
lines_of() { # ID INDEX
	cat "$RAFT_CLUSTER_DIR/$1"/history/*.ndjson |
		sed -n "/^{\"index\":$2,/,\$p"
}

# Where the last file of member ID begins that has lines; fails if it is the only
# one. After a snapshot there is one for the lines to come.
last_border() { # ID
	local path count=0 last
	for path in "$RAFT_CLUSTER_DIR/$1"/history/*.ndjson; do
		[ ! -s "$path" ] || last=$path count=$((count + 1))
	done
	[ "$count" -gt 1 ] || return
	basename "${last##*-}" .ndjson
}

have_forgotten() { # INDEX
	local id
	for id in 1 2 3; do
		last_border "$id" && lines_of "$id" "$1" |
			cmp - <(raft-dump -J --all) || return
	done
}

is_as_it_was() { # ID INDEX
	lines_of "$1" "$2" | cmp - "$BATS_TEST_TMPDIR/was"
}

@test "F12: members that have forgotten entries mend one another" {
	local id pids first
	cluster_start 3 --scrub=2s --snapshot-logs-since-last=1000 "$STEADY"
	awk 'BEGIN { for (i = 1; i <= 8000; i++)
		printf "%d %0" i % 900 + 1 "d\n", i, i }' \
		>"$BATS_TEST_TMPDIR/lines"
	head -n 4000 "$BATS_TEST_TMPDIR/lines" | raft-append --print=none -t 60s
	raft-forget --yes --before=1000
	for id in 1 2 3; do
		wait_for test -e "$RAFT_CLUSTER_DIR/$id/history"
	done
	tail -n +4001 "$BATS_TEST_TMPDIR/lines" | raft-append --print=none -t 60s
	wait_for have_forgotten 1000
	raft-dump -J --all >"$BATS_TEST_TMPDIR/was"
	pids=$(cat "$RAFT_CLUSTER_DIR"/?.pid)
	# The first line that is kept, the first byte of a file and the last one
	# before it, and one in the same MiB of two members.
	first=$(cat "$RAFT_CLUSTER_DIR"/1/history/*1-0.ndjson |
		sed '/^{"index":1000,/Q' | wc -c)
	damage_file 1 $((first + 20))
	damage_file 2 "$(last_border 2)"
	damage_file 3 $(($(last_border 3) - 1))
	damage_file 1 1500000
	damage_file 3 1600000
	for id in 1 2 3; do
		wait_for was_mended "$id" 1
		wait_for is_as_it_was "$id" 1000
	done
	[ "$pids" = "$(cat "$RAFT_CLUSTER_DIR"/?.pid)" ]
	raft-status --wait=healthy -t 30s
	raft-cluster down
	for id in 1 2 3; do
		raft-dump --check "$RAFT_CLUSTER_DIR/$id"
		raft-dump -J --all "$RAFT_CLUSTER_DIR/$id" |
			cmp -n "$(stat -c %s "$BATS_TEST_TMPDIR/was")" - \
				"$BATS_TEST_TMPDIR/was"
	done
}

is_said_to_be_damaged() {
	raft-status | grep -q 'damaged between bytes 0 and .* (entries 1 to 10[0-9])'
}

@test "F12: a member alone says what its disk has lost, and goes on" {
	local file=$RAFT_CLUSTER_DIR/1/machine/history.ndjson
	cluster_start 1 --scrub=1s --trailing-entries=0
	seq 100 | raft-append --print=none
	raft-snapshot take
	wait_for compacted_by 1 100
	wait_for grep -q '"data":"100"' "$file"
	cp "$file" "$BATS_TEST_TMPDIR/was"
	damage 1 100
	wait_for is_said_to_be_damaged
	reports_problem 1 history-damaged
	raft-append --print=none more
	# Somebody puts the file right.
	dd if="$BATS_TEST_TMPDIR/was" of="$file" conv=notrunc status=none
	raft-status --wait=healthy -t 60s
	run ! is_said_to_be_damaged
}

begins_behind() { # ID INDEX
	grep -q "\"begin\":{\"index\":$2," "$RAFT_CLUSTER_DIR/$1"/snapshot/*.json
}

@test "F12: a member alone has the last lines once more in its log" {
	local file=$RAFT_CLUSTER_DIR/1/history/00000000000000000001-0.ndjson
	cluster_start 1 --trailing-entries=5
	seq 1000 | raft-append --print=none
	raft-forget --yes --before=500
	wait_for begins_behind 1 500
	raft-cluster kill 1
	damage_file 1 "$(grep -abo '"data":"990"' "$file" | cut -d: -f1)"
	raft-cluster restart 1
	wait_for was_mended 1 1
	[ "$(raft-dump --raw)" = "$(seq 499 1000)" ]
}

are_kept_from() { # ID INDEX
	[ "$(field_of "$1" kept)" = "$2" ]
}

# The others forget the lines before it at once, and cannot give them.
@test "F12: damage on both sides of the cut is no reason to keep lines" {
	local id file line
	cluster_start 3 "$STEADY" --scrub=0
	seq 500 | raft-append --print=none
	id=$(($(leader_id) % 3 + 1))
	file=$RAFT_CLUSTER_DIR/$id/machine/history.ndjson
	wait_for grep -q '"data":"500"' "$file"
	for line in 240 260; do
		damage "$id" "$(grep -abo "\"data\":\"$line\"" "$file" |
			cut -d: -f1)"
	done
	raft-forget --yes --before=250
	wait_for are_kept_from "$id" 250
	wait_for was_mended "$id" 1
	raft-status --wait=healthy -t 60s
	raft-dump --raw -e "$(url_of "$id")" | cmp - <(seq 249 500)
}

# Entries that only the history has: erasing makes the log begin anew.
append_old_lines() { # MEMBERS
	local id
	seq -f "%06.0f $(printf %0490d 0)" 5000 >"$BATS_TEST_TMPDIR/lines"
	raft-append --print=none -t 60s <"$BATS_TEST_TMPDIR/lines"
	raft-forget --yes --erase "$(raft-append secret)"
	for id in $(seq "$1"); do
		wait_for grep -q 'no file has the erased data' \
			"$RAFT_CLUSTER_DIR/$id.trace"
	done
}

gives_old_lines() { # ID
	raft-dump --raw --stale -e "$(url_of "$1")" | head -n 5000 |
		cmp - "$BATS_TEST_TMPDIR/lines"
}

@test "F12: members start with one block damaged on all, and mend one another" {
	local id
	cluster_start 3 --scrub=0
	append_old_lines 3
	raft-cluster kill all
	damage 1 1000
	damage 2 2000
	dd if=/dev/zero of="$RAFT_CLUSTER_DIR/3/machine/history.ndjson" \
		bs=4096 seek=1 count=1 conv=notrunc status=none
	truncate -s 1500000 "$RAFT_CLUSTER_DIR/1/machine/history.ndjson"
	raft-cluster restart all
	for id in 1 2 3; do
		wait_for was_mended "$id" 1
		wait_for gives_old_lines "$id"
		wait_for raft-dump --check "$RAFT_CLUSTER_DIR/$id"
	done
	raft-status --wait=healthy -t 60s
}

@test "F12: files of the history that are missing are made again" {
	cluster_start 3 --scrub=0
	append_old_lines 3
	raft-cluster kill 2
	rm "$RAFT_CLUSTER_DIR"/2/{machine/*,snapshot/*.data}
	raft-cluster restart 2
	wait_for gives_old_lines 2
	raft-forget --yes --before=2
	wait_for begins_behind 2 2
	raft-cluster kill 2
	rm -r "$RAFT_CLUSTER_DIR/2/history"
	raft-cluster restart 2
	wait_for gives_old_lines 2
	wait_for raft-dump --check "$RAFT_CLUSTER_DIR/2"
	run -1 grep -q 'took over its snapshot' "$RAFT_CLUSTER_DIR/2.trace"
}

@test "F12: a member alone starts with a damaged header, and names lost entries" {
	local header
	cluster_start 1 --scrub=0
	append_old_lines 1
	raft-cluster kill 1
	for header in "$RAFT_CLUSTER_DIR"/1/snapshot/*.json; do
		printf X | dd of="$header" bs=1 seek=100 conv=notrunc status=none
	done
	damage 1 100
	raft-cluster restart 1
	raft-append --print=none more
	wait_for grep -q 'damaged between bytes 0 and 1048576 (entries 1 to 1[67]..)' \
		"$RAFT_CLUSTER_DIR/1.trace"
	run ! raft-dump -t 1s --raw -i 2
	[ "$(raft-dump --raw -i 5001)" = "$(tail -n 1 "$BATS_TEST_TMPDIR/lines")" ]
}

# The copy of the key's entry has a mark that the log lacks.
@test "F12: a member alone makes a lost history again from its log" {
	cluster_start 1 --scrub=0
	raft-append --print=none -k key value
	seq 100 | raft-append --print=none
	raft-forget --yes --before=50
	wait_for begins_behind 1 50
	raft-dump -J --all >"$BATS_TEST_TMPDIR/was"
	grep -q '"repeat":' "$BATS_TEST_TMPDIR/was"
	raft-cluster kill 1
	rm "$RAFT_CLUSTER_DIR"/1/history/*
	raft-cluster restart 1
	wait_for was_mended 1 1
	raft-dump -J --all |
		cmp -n "$(stat -c %s "$BATS_TEST_TMPDIR/was")" "$BATS_TEST_TMPDIR/was"
}
