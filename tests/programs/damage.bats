#!/usr/bin/env bats
#
# damage.bats - what a disk loses while the members run is given to nobody, and
# gets into no checksum.

load helpers
load disks

teardown() {
	cluster_stop
	[ -z "${TRACER:-}" ] || mend_disk
}

# Where TEXT is in the history of member ID, and the file.
find_text() { # ID TEXT
	file=$(grep -laF "$2" "$RAFT_CLUSTER_DIR/$1"/machine/*.ndjson \
		"$RAFT_CLUSTER_DIR/$1"/history/*.ndjson 2>/dev/null | head -n 1)
	at=$(grep -abomF 1 "$2" "$file" 2>/dev/null ||
		grep -abom 1 -F "$2" "$file")
	at=${at%%:*}
}

# Put CHARACTER in place of the one at OFFSET of TEXT in the history of ID, once it
# is there: lines are written some time after they were applied.
change() { # ID TEXT OFFSET CHARACTER
	local file at
	wait_for has_written "$1" "$2"
	find_text "$1" "$2"
	printf '%b' "$4" |
		dd of="$file" bs=1 seek=$((at + $3)) conv=notrunc status=none
}

has_written() { # ID TEXT
	local file at
	find_text "$1" "$2" && [ -n "$file" ]
}

all_have_written() { # TEXT
	local id
	for id in 1 2 3; do
		has_written "$id" "$1" || return
	done
}

was_mended() { # ID
	grep -q 'was damaged between .*, and is mended' \
		"$RAFT_CLUSTER_DIR/$1.trace"
}

pays_right() { # COMMAND...
	run -0 "$@"
	[[ $output == *'pay 5 euro'* ]]
	[[ $output != *'pay 8 euro'* ]]
}

@test "damage: readers of any kind get what was written, or wait for it" {
	local url id
	cluster_start 3 --scrub=0 "$STEADY"
	raft-append --print=none -k bill 'pay 5 euro'
	raft-cluster restart all
	raft-status --wait=healthy -t 60s
	wait_for all_have_written 'pay 5 euro'
	id=$(leader_id)
	url=$(url_of "$id")
	change "$id" 'pay 5 euro' 4 8
	pays_right raft-dump --raw -e "$url"
	wait_for was_mended "$id"
	# Each has to read it from the disk once more.
	for id in 1 2 3; do
		raft-cluster restart "$id"
		raft-status --wait=healthy -t 60s
		change "$id" 'pay 5 euro' 4 8
		url=$(url_of "$id")
		case $id in
		1) pays_right curl -fsS "$url/v1/keys/bill?level=stale" ;;
		2) pays_right curl -fsS "$url/v1/keys?level=stale" ;;
		3) pays_right raft-each -e "$url" -k bill -g work --drain --no-newline -- cat ;;
		esac
	done
}

@test "damage: a member alone gives an error, never other data" {
	cluster_start 1
	raft-append --print=none 'pay 5 euro'
	# The log begins anew.
	raft-forget --yes --erase "$(raft-append secret)"
	wait_for grep -q 'no file has the erased data' "$RAFT_CLUSTER_DIR/1.trace"
	raft-cluster restart 1
	raft-status --wait=healthy
	wait_for has_written 1 'pay 5 euro'
	change 1 'pay 5 euro' 4 8
	run ! raft-dump -t 1s --raw
	[[ $output != *'pay 8 euro'* ]]
	# Nor does it compute a checksum of that.
	raft-append --print=none more
	run ! raft-forget -t 5s --yes --before=3
	[[ $output == *'damaged between bytes 0 and'* ]]
	# Somebody puts it right.
	change 1 'pay 8 euro' 4 5
	repeat_after 1,7 raft-forget --yes --before=3
	[ "$(raft-dump --raw | tail -n 1)" = more ]
}

@test "damage: it is mended beside entries with keys, erased ones and deletions" {
	cluster_start 3 --scrub=2s "$STEADY"
	seq 1000 | raft-append --print=none
	raft-append --print=none -k a/b 'with a key'
	raft-append --print=none -k gone 'with another'
	curl -fsS -X DELETE "$(raft-status --leader)/v1/keys/gone" >/dev/null
	raft-forget --yes --erase "$(raft-append secret)"
	raft-append --print=none last
	wait_for all_have_written '"last"'
	change 2 '"data":"500"' 8 X
	wait_for was_mended 2
	[ "$(raft-dump --raw -e "$(url_of 2)" --stale | sed -n 500p)" = 500 ]
}

# Lines of 500 bytes, from number FROM to TO.
numbers() { # FROM TO
	seq -f "%06.0f $(printf %0490d 0)" "$1" "$2"
}

all_are_sound() {
	local id
	for id in 1 2 3; do
		raft-dump --check "$RAFT_CLUSTER_DIR/$id" || return
	done
}

have_snapshots_from() { # INDEX
	local id
	for id in 1 2 3; do
		grep -q "\"begin\":{\"index\":$1," \
			"$RAFT_CLUSTER_DIR/$id"/snapshot/*.json || return
	done
}

# Damage the leader's history before entry 3000, in the same MiB.
damage_before_the_cut() {
	cluster_start 3 --snapshot-logs-since-last=1000 --trailing-entries=100 \
		--scrub=0 "$STEADY"
	numbers 1 4000 | raft-append --print=none
	# The log begins anew.
	raft-forget --yes --erase "$(raft-append secret)"
	wait_for all_have_written 004000
	raft-cluster restart all
	raft-status --wait=healthy -t 60s
	change "$(leader_id)" 002995 3 X
}

@test "damage: a request to forget waits for a slow repair" {
	damage_before_the_cut
	break_disk "$(leader_id)" delay_enter=2000000:when=1 pwrite64
	raft-forget --yes --before=3000
	wait_for begins_at "$(leader_id)" 3000
}

@test "damage: to forget behind it makes no wrong checksums" {
	local id last
	damage_before_the_cut
	raft-forget --yes --before=3000
	numbers 4001 6000 | raft-append --print=none
	wait_for have_snapshots_from 3000
	wait_for all_are_sound
	for id in 1 2 3; do
		raft-cluster restart "$id"
	done
	last=$(raft-append after)
	for id in 1 2 3; do
		wait_for applied_by "$id" "$last"
		raft-dump --raw --stale -e "$(url_of "$id")" | head -n 3000 |
			cmp - <(numbers 2999 6000 | head -n 3000)
	done
}

begins_at() { # ID INDEX
	[ "$(field_of "$1" kept)" = "$2" ]
}

@test "damage: a byte that becomes a newline does not move the cut" {
	local id
	cluster_start 3 --scrub=0 "$STEADY"
	seq -f 'line %07g of many' 5000 | raft-append --print=none
	wait_for all_have_written 'line 0005000'
	change "$(leader_id)" 'line 0002995' 4 '\n'
	raft-forget --yes --before=3000
	for id in 1 2 3; do
		wait_for begins_at "$id" 3000
		[ "$(raft-dump --raw --stale -e "$(url_of "$id")" | head -n 1)" = \
			'line 0002999 of many' ]
	done
}

two_snapshots() {
	[ "$(find "$RAFT_CLUSTER_DIR/1/snapshot" -name '*.json' | wc -l)" -eq 2 ]
}

@test "damage: after forgetting, the snapshot before the newest can be used" {
	local newest
	cluster_start 1 --snapshot-logs-since-last=1000 --trailing-entries=1000
	numbers 1 4000 | raft-append --print=none
	raft-forget --yes --erase "$(raft-append secret)"
	numbers 4001 5500 | raft-append --print=none
	raft-forget --yes --before=1000
	wait_for have_snapshot_from 1000
	numbers 5501 5600 | raft-append --print=none
	raft-forget --yes --before=2000
	wait_for have_snapshot_from 2000
	wait_for two_snapshots
	raft-cluster kill 1
	newest=$(find "$RAFT_CLUSTER_DIR/1/snapshot" -name '*.json' |
		sort -V | tail -n 1)
	printf X | dd of="$newest" bs=1 seek=100 conv=notrunc status=none
	raft-cluster restart 1
	raft-append --print=none after
	[ "$(raft-dump --raw | sed -n 2p)" = "$(numbers 2000 2000)" ]
}

have_snapshot_from() { # INDEX
	grep -q "\"begin\":{\"index\":$1," "$RAFT_CLUSTER_DIR/1"/snapshot/*.json
}

has_installed() { # ID
	grep -q 'installed the snapshot at' "$RAFT_CLUSTER_DIR/$1.trace"
}

@test "damage: a member that lags gets a snapshot from a damaged leader" {
	local lags id
	cluster_start 3 --scrub=0 --snapshot-logs-since-last=1000 \
		--trailing-entries=100 "$STEADY"
	numbers 1 1000 | raft-append --print=none
	id=$(leader_id)
	lags=$((id % 3 + 1))
	raft-cluster kill "$lags"
	rm -rf "${RAFT_CLUSTER_DIR:?}/$lags"/{machine,snapshot}
	numbers 1001 4000 | raft-append --print=none
	raft-forget --yes --erase "$(raft-append secret)"
	wait_for has_written "$id" 004000
	wait_for compacted_by "$id" 2000
	change "$id" 001500 3 '\0'
	change "$id" 002995 3 X
	raft-cluster restart "$lags"
	wait_for has_installed "$lags"
	wait_for was_mended "$id"
	wait_for applied_by "$lags" 4001
	raft-dump --raw --stale -e "$(url_of "$lags")" | head -n 4000 |
		cmp - <(numbers 1 4000)
}

@test "damage: a client that asks for unchecked bytes gets none" {
	local url
	SAFE=1 cluster_start 3 --scrub=0
	raft-append --print=none 'pay 5 euro'
	raft-cert client -q --scope=admin "$RAFT_TLS" bob
	url=https$(url_of 1 | sed 's/^http//')
	change 1 'pay 5 euro' 4 8
	run -0 curl -sS -o /dev/null -w '%{http_code}' --cacert "$RAFT_TLS/ca.pem" \
		--cert "$RAFT_TLS/bob/cert.pem" --key "$RAFT_TLS/bob/key.pem" \
		"$url/v1/peer/history?from=0&to=4096"
	[ "$output" = 403 ]
	pays_right raft-dump --raw --stale -e "$url"
	wait_for was_mended 1
}

@test "damage: members ask one another for at most a block" {
	local range
	cluster_start 1
	for range in '' from=0 'from=5&to=5' 'from=0&to=1048577' 'from=x&to=9'; do
		[ "$(curl -sS -o /dev/null -w '%{http_code}' \
			"$(url_of 1)/v1/peer/history?$range")" = 400 ]
	done
	raft-append --print=none one
	[ "$(curl -fsS "$(url_of 1)/v1/peer/history?from=0&to=10")" = '{"index":1' ]
	curl -fsS "$(url_of 1)/v1/peer/history?from=9000000&to=9000010" |
		cmp - <(head -c 10 /dev/zero)
}
