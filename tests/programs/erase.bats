#!/usr/bin/env bats
# raft-forget --erase: no member keeps the data of an erased entry in any file.

load helpers

SECRET='Jane Roe, born 1970-01-01'

teardown() {
	[ -z "${SECOND-}" ] || end_second
	cluster_stop
}

# Append entries, one of them with the secret, and set INDEX to its index.
append_secret() {
	seq "${1:-1000}" | raft-append --print=none
	INDEX=$(raft-append "$SECRET")
	seq "${1:-1000}" | raft-append --print=none
}

# Whether no file of the members ID... has the secret.
is_erased_by() { # ID...
	local id
	for id in "$@"; do
		! grep -rqF "$SECRET" "$RAFT_CLUSTER_DIR/$id" || return
		[ ! -e "$RAFT_CLUSTER_DIR/$id/erasing" ] || return
	done
}

# The lines of all applied entries in the files of member ID.
lines_of() { # ID
	cat "$RAFT_CLUSTER_DIR/$1"/machine/history.ndjson \
		"$RAFT_CLUSTER_DIR/$1"/history/*.ndjson 2>/dev/null
}

are_equal() { # ID...
	local id
	for id in "${@:2}"; do
		cmp <(lines_of "$1") <(lines_of "$id") || return
	done
}

# Whether all members are sound, and have the same lines without the secret.
all_have_erased() {
	wait_for is_erased_by 1 2 3
	wait_for are_equal 1 2 3
	wait_for is_erased_by 1 2 3 # One that lagged had not begun before.
	[ "$(lines_of 1 | grep -c '"type":"gone"')" = "${1:-1}" ]
	raft-cluster down
	is_erased_by 1 2 3
	for id in 1 2 3; do
		raft-dump --check "$RAFT_CLUSTER_DIR/$id"
	done
}

# How many bytes of snapshots the leader has sent to member ID.
sent_to() { # ID
	curl -sS "$(raft-status --leader)/metrics" |
		sed -n "s/^raftkit_peer_sent_bytes_total{peer=\"$1\",kind=\"snapshot\"} //p"
}

# Print how erasing the secret changes the CRC-32C of its line in the directory DIR.
change_of_checksum() { # DIR
	grep -F "$SECRET" "$1/machine/history.ndjson" | python3 -c 'if True:
		import sys
		secret = sys.argv[1].encode()
		line = sys.stdin.buffer.read().partition(secret)[0] + secret
		gone = line.replace(b":\"data\"", b":\"gone\"").replace(secret, b"-" * len(secret))
		crc = 0
		for old, new in zip(line, gone):
			crc ^= old ^ new
			for _ in range(8):
				crc = crc >> 1 ^ (crc & 1) * 0x82F63B78
		print(crc)' "$SECRET"
}

# Print the sizes of the history whose checksums are in the file log.begun of member ID.
checkpoints_of() { # ID
	od -An -v -j 64 -N 128 -t u8 -w16 "$RAFT_CLUSTER_DIR/$1/log.begun" | awk '$1 { print $1 }'
}

has_checkpoint_after() { # ID BYTES
	checkpoints_of "$1" | awk -v bytes="$2" '$1 > bytes { found = 1 } END { exit !found }'
}

@test "erase: no file and no backup has a checksum of the data" {
	local change before
	cluster_start 3
	append_secret 50
	wait_for are_equal 1 2 3
	wait_for grep -qF "$SECRET" "$RAFT_CLUSTER_DIR/1/machine/history.ndjson"
	change=$(change_of_checksum "$RAFT_CLUSTER_DIR/1")
	before=$(lines_of 1 | wc -c)
	wait_for has_checkpoint_after 1 $((before - 1))
	# Members use another place in that file every 30 s.
	dd if="$RAFT_CLUSTER_DIR/1/log.begun" bs=16 skip=4 count=8 status=none |
		python3 -c 'import sys; sys.stdout.buffer.write(
			8 * max(iter(lambda: sys.stdin.buffer.read(16), b""), key=lambda s: s[7::-1]))' |
		dd of="$RAFT_CLUSTER_DIR/1/log.begun" bs=16 seek=4 conv=notrunc status=none
	run -0 --separate-stderr raft-forget --yes --erase "$INDEX"
	[[ $stderr != *hash* ]]
	raft-snapshot save -q -o "$BATS_TEST_TMPDIR/backup"
	all_have_erased
	run -1 grep -raw "$change" "$RAFT_CLUSTER_DIR" "$BATS_TEST_TMPDIR/backup"
	head -n 1 "$BATS_TEST_TMPDIR/backup" | holds '.format == 4 and .erased[0][6] == null'
	checkpoints_of 1 | awk -v before="$before" '$1 <= before { exit 1 }'
}

@test "erase: entries that are only in the log of a quiet cluster" {
	cluster_start 3 --snapshot-logs-since-last=0 "$STEADY"
	append_secret
	run -0 raft-forget --dry-run --erase "$INDEX"
	[ "$output" = "would erase the data of 1 entry, 25 bytes" ]
	[ "$(raft-dump --raw -i "$INDEX")" = "$SECRET" ]
	run -0 raft-forget --erase "$INDEX"
	[ "$output" = "erased the data of 1 entry, 25 bytes" ]
	all_have_erased
}

@test "erase: reading says so, and shows the entry only on request" {
	cluster_start 1
	append_secret 10
	raft-forget --erase "$INDEX"
	run -3 --separate-stderr raft-dump -i "$INDEX"
	[[ $stderr == "raft-dump: the data of entry $INDEX were erased"* ]]
	run -3 --separate-stderr raft-dump -i "$INDEX" "$RAFT_CLUSTER_DIR/1"
	[[ $stderr == "raft-dump: the data of entry $INDEX were erased"* ]]
	curl -sS "$(url_of 1)/v1/log/$INDEX" |
		holds '.status == 410 and .type == "/v1/problems/erased"'
	raft-dump --raw | cmp - <(seq 10 && seq 10)
	for query in '' all type=all type=data,noop; do
		run -0 curl -fsS "$(url_of 1)/v1/log?$query"
		[[ $output == *'"index":'* && $output != *gone* ]]
	done
	for query in 'all&gone=1' type=gone 'type=noop&gone'; do
		curl -sS "$(url_of 1)/v1/log?$query" | grep '"type":"gone"'
	done
	for source in "$(url_of 1)" "$RAFT_CLUSTER_DIR/1"; do
		[ "$(raft-dump -y gone --format='%i %y %s %d.' "$source")" = \
			"$INDEX gone 0 ." ]
		raft-dump --all -J "$source" | grep '"type":"gone"'
		[ "$(raft-dump --stats -J "$source" | jq .gone)" = 1 ]
	done
}

# Read the entries FROM to TO, many at once, and compare them with the log.
entries_match_the_log() { # FROM TO LEVEL
	mkdir -p "$BATS_TEST_TMPDIR/$3"
	cd "$BATS_TEST_TMPDIR/$3" || return
	curl -fsS --no-progress-meter --parallel -o '#1' "$(url_of 1)/v1/log/[$1-$2]?level=$3"
	seq "$1" "$2" | xargs awk 1 | cmp - <(raft-dump --raw -i "$1:$2")
}

@test "erase: entries that are read often do not stay in memory" {
	cluster_start 1
	append_secret
	seq -f '%0100g' 10000 | raft-append --print=none
	raft-bench -N 5000 --read --any -c 8 >/dev/null
	entries_match_the_log $((INDEX - 200)) $((INDEX + 200)) linearizable
	entries_match_the_log $((INDEX - 200)) $((INDEX + 200)) stale
	raft-forget --erase "$INDEX"
	[ "$(curl -sS "$(url_of 1)/v1/log/$INDEX" | jq -r .type)" = /v1/problems/erased ]
	raft-bench -N 5000 --read --any -c 8 >/dev/null || :
	raft-forget --before="$INDEX"
	[ "$(curl -sS "$(url_of 1)/v1/log/$((INDEX - 1))" | jq -r .type)" = /v1/problems/forgotten ]
}

@test "erase: what cannot be erased is named, and what need not be counted" {
	cluster_start 1
	append_secret 10
	run -7 --separate-stderr raft-forget --erase 1 "$INDEX"
	[[ $stderr == *"entry 1 is not a client's"* ]]
	run -3 --separate-stderr raft-forget --erase "$INDEX" 1000
	[[ $stderr == *"there is no entry 1000; the last one is"* ]]
	[ "$(raft-dump --raw -i "$INDEX")" = "$SECRET" ]
	raft-forget --erase 7:9 "$INDEX"
	raft-forget --before=8
	run -0 raft-forget --erase 7 8:10
	[ "$output" = "erased the data of 1 entry, 1 byte; 1 is forgotten, 2 have no data any more" ]
	run -0 raft-forget --erase "$INDEX"
	[ "$output" = "nothing to erase: 1 has no data any more" ]
	[ "$(raft-forget -J --erase "$INDEX" | jq .changed)" = false ]
}

@test "erase: an entry that its client repeats was applied before" {
	local answer i
	cluster_start 1
	for i in 1 2; do
		answer=$(curl -sS -H 'Idempotency-Key: s/1' \
			--data-binary "$SECRET" "$(url_of 1)/v1/log")
		raft-forget --erase "$answer"
	done
	[ "$(raft-dump -J --all | grep -c '"session":"s"')" = 1 ]
}

@test "erase: after a snapshot, in a history of which the first part is forgotten" {
	cluster_start 3 --snapshot-logs-since-last=500 "$STEADY"
	append_secret
	raft-forget --before=100
	seq 1000 | raft-append --print=none
	raft-forget --erase "$INDEX" 150:159
	all_have_erased 11
}

@test "erase: a member that was down erases, and gets only what it lacks" {
	local away sent
	cluster_start 3 --snapshot-logs-since-last=5000 --trailing-entries=100 \
		--snapshot-max-chunk-size=64KiB "$STEADY"
	append_secret 20000
	away=$(follower_id)
	wait_for compacted_by "$away" "$INDEX"
	raft-cluster kill "$away"
	seq 1000 | raft-append --print=none
	raft-forget --erase "$INDEX"
	wait_for compacted_by "$(leader_id)" 40010
	raft-cluster restart "$away"
	wait_for is_erased_by "$away"
	sent=$(sent_to "$away")
	[ "$sent" -gt 0 ]
	[ "$sent" -lt 1000000 ] # Of five million.
	all_have_erased
}

received_part() { # ID
	find "$RAFT_CLUSTER_DIR/$1/snapshot" -name '*.part' -size +200k |
		grep -q .
}

@test "erase: a member that is receiving a snapshot meanwhile" {
	local away
	cluster_start 3 --snapshot-logs-since-last=5000 --trailing-entries=100 \
		--snapshot-rate=256KiB --snapshot-max-chunk-size=64KiB "$STEADY"
	away=$(follower_id)
	raft-cluster kill "$away"
	append_secret 10000
	wait_for compacted_by "$(leader_id)" 10010
	raft-cluster restart "$away"
	wait_for received_part "$away"
	raft-forget --erase "$INDEX"
	all_have_erased
}

@test "erase: members that are killed in that moment go on when they are back" {
	local i victim count
	count=$(rounds 6 3)
	cluster_start 3 --snapshot-logs-since-last=500
	for ((i = 0; i < count; i++)); do
		append_secret 300
		raft-forget --erase "$INDEX"
		sleep "0.$((i * 7 % 10))"
		victim=$((i % 3 + 1))
		raft-cluster kill "$victim"
		# Files that are half done are no damage.
		raft-dump --check "$RAFT_CLUSTER_DIR/$victim"
		raft-dump --diff "$RAFT_CLUSTER_DIR/$victim" \
			"$RAFT_CLUSTER_DIR/$((victim % 3 + 1))"
		raft-cluster restart "$victim"
	done
	all_have_erased "$count"
}

@test "erase: a whole cluster that is killed in that moment" {
	local i
	cluster_start 3
	for i in 0 1 2; do
		append_secret 300
		raft-forget --erase "$INDEX"
		sleep "0.$((i * 3))"
		raft-cluster kill all
		raft-cluster restart all
	done
	all_have_erased 3
}

was_mended() { # ID
	grep -q 'was damaged between .*, and is mended' "$RAFT_CLUSTER_DIR/$1.trace"
}

@test "erase: damage beside an erased entry is mended by the other members" {
	cluster_start 3 --scrub=2s
	append_secret
	raft-forget --erase "$INDEX"
	wait_for is_erased_by 1 2 3
	wait_for are_equal 1 2 3
	printf X | dd of="$RAFT_CLUSTER_DIR/2/machine/history.ndjson" bs=1 \
		seek=100 conv=notrunc status=none
	wait_for was_mended 2
	all_have_erased
}

# Member 2 is down while the secret is erased, and has TEXT damaged in its history. No log
# has that line any more, as an earlier erasure has made all logs begin anew.
erase_beside_damage() { # TEXT
	local history at
	cluster_start 3
	history=$RAFT_CLUSTER_DIR/2/machine/history.ndjson
	append_secret 50
	raft-forget --erase "$(raft-append earlier)"
	wait_for grep -q 'no file has the erased data' "$RAFT_CLUSTER_DIR/2.trace"
	raft-cluster kill 2
	raft-forget --erase "$INDEX"
	wait_for is_erased_by 1 3
	at=$(grep -abom 1 -F "$1" "$history")
	printf X | dd of="$history" bs=1 seek="${at%%:*}" conv=notrunc status=none
	raft-cluster restart 2
}

@test "erase: a member repairs the entries around the data first" {
	erase_beside_damage '"data":"25"'
	wait_for was_mended 2
	all_have_erased 2
}

@test "erase: a member whose only copy of the data is damaged gets the erased entry" {
	erase_beside_damage 1970-01-01
	all_have_erased 2
	run -1 grep -rF 'Jane Roe' "$RAFT_CLUSTER_DIR"
}

# Always at the same address: one of two members that moves while it lacks an entry can
# neither be reached by the other one nor be elected.
serve_second() { # OPTION...
	: "${SECOND_PORT:=$(free_port)}"
	raft-node serve -D "$BATS_TEST_TMPDIR/2" --id=2 -l "127.0.0.1:$SECOND_PORT" \
		"$@" >>"$BATS_TEST_TMPDIR/2.trace" 2>&1 3>&- 4>&- &
	SECOND=$!
	wait_for quorum_is "2 of 2, 2 up"
}

end_second() {
	kill "$SECOND"
	wait "$SECOND" || true
	SECOND=
}

# A stopped member alone that has the secret in a snapshot; and in the file NOTE,
# what DIR/erasing would say while the secret is being erased.
stop_before_erasing() { # NOTE
	local one=$RAFT_CLUSTER_DIR/1
	cluster_start 1 --trailing-entries=0
	append_secret 50
	raft-snapshot take
	raft-cluster kill 1
	cp -a "$one" "$BATS_TEST_TMPDIR/before"
	raft-cluster restart 1
	raft-forget --erase "$INDEX"
	wait_for is_erased_by 1
	raft-cluster kill 1
	jq -c --argjson change "$(change_of_checksum "$BATS_TEST_TMPDIR/before")" \
		'.erased | map(. + [$change])' "$one/snapshot/header" >"$1"
	holds 'length > 0' "$1"
	rm -r "$one"
	mv "$BATS_TEST_TMPDIR/before" "$one"
}

@test "erase: a start finishes it also in a snapshot whose header is damaged" {
	local one=$RAFT_CLUSTER_DIR/1
	stop_before_erasing "$BATS_TEST_TMPDIR/note"
	cp "$BATS_TEST_TMPDIR/note" "$one/erasing"
	rm "$one/snapshot/checksums" # As erasing does.
	echo damaged >"$(echo "$one"/snapshot/*.json)"
	raft-cluster restart 1
	grep -q 'restored from its copy' "$RAFT_CLUSTER_DIR/1.trace"
	run -1 grep -F "$SECRET" "$one/machine/history.ndjson"
	run -1 grep 'checksum\|damaged between' "$RAFT_CLUSTER_DIR/1.trace"
}

# That member lags behind: it still has the data, which are being erased here.
@test "erase: who has lost its snapshot can start with that of another member" {
	local note=$BATS_TEST_TMPDIR/note
	stop_before_erasing "$note"
	raft-cluster restart 1
	serve_second --join="$(url_of 1)"
	end_second
	cp "$note" "$BATS_TEST_TMPDIR/2/erasing"
	printf '\377' | dd of="$(echo "$BATS_TEST_TMPDIR"/2/snapshot/*.data)" \
		bs=1 conv=notrunc status=none seek=10
	rm "$BATS_TEST_TMPDIR/2/snapshot/checksums" # As erasing does.
	serve_second
	grep -q 'took over its snapshot' "$BATS_TEST_TMPDIR/2.trace"
	end_second
	run -1 grep -rqF "$SECRET" "$BATS_TEST_TMPDIR/2"
}
