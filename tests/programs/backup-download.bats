#!/usr/bin/env bats
# A backup beside forgetting, erasing and damage: it is whole, or it fails.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	local pid
	touch "$BATS_TEST_TMPDIR/stop"
	for pid in ${BUSY-} ${MEMBER-} ${SAVER-}; do
		kill -9 "$pid" 2>/dev/null || true
	done
	cluster_stop
}

# Append more than the buffers of a connection hold: 25 MB.
fill() {
	seq -f "%g $(printf %010000d 0)" 2500 | raft-append --print=none
}

# Save to a pipe, and run COMMAND while the pipe is full. Sets $status.
save_slowly() { # COMMAND [ARG...]
	raft-snapshot save -t "${SAVE_TIMEOUT:-$RAFT_TIMEOUT}" -o - 2>said | {
		head -c 100000
		if "$@" >&2; then
			touch ran
		fi
		cat
	} >backup.snap
	status=${PIPESTATUS[0]}
	[ -e ran ]
}

has_snapshot_from() { # INDEX
	curl -sf "$(url_of 1)/v1/snapshots/latest" | head -n 1 | holds ".begin.index >= $1"
}

forget_before() { # INDEX
	raft-forget --yes --before="$1" && wait_for has_snapshot_from "$1"
}

# Make --keep=26MiB forget most of the first fill.
overtake() {
	fill && wait_for has_snapshot_from 2000
}

erase() { # INDEX
	raft-forget --yes --erase "$1" &&
		wait_for grep -q 'no file has the erased data' "$RAFT_CLUSTER_DIR/1.trace"
}

rot() { # ID OFFSET
	printf X | dd of="$RAFT_CLUSTER_DIR/$1/machine/history.ndjson" bs=1 seek="$2" \
		conv=notrunc status=none
}

etag_of() { # ID
	curl -sSfI "$(url_of 1)/v1/snapshots/$1" | sed -n 's/^ETag: "\(.*\)"\r/\1/p'
}

status_of() { # ID [CURL_OPTION...]
	curl -s -o reply -w '%{http_code}' "${@:2}" "$(url_of 1)/v1/snapshots/$1"
}

# Entries that forgetting must spare; the cluster needs --keep=audit=forever.
append_lasting() {
	raft-append -k app.conf v1
	raft-append --in=7d -k mail reminder
	raft-append -k audit a b c
}

data() { # OPTION...
	raft-dump -q -J "$@" | jq -r .data
}

print_lasting() {
	{
		raft-dump -q -J --latest -k app.conf
		raft-dump -q -J --latest -k '@later/*'
		raft-dump -q -J -k audit
	} | jq -r .data
}

@test "backup: a slow save is whole though entries are forgotten, which then free their space" {
	cluster_start 1
	fill
	raft-dump >before
	save_slowly forget_before 2400
	[ "$status" -eq 0 ]
	raft-snapshot inspect --verify backup.snap
	raft-dump backup.snap | cmp - before
	wait_for takes_less_than 5 "$RAFT_CLUSTER_DIR/1/history"
}

@test "backup: a slow save is whole though --keep has removed its files" {
	cluster_start 1 --keep=26MiB
	fill
	forget_before 10
	raft-dump >before
	save_slowly overtake
	[ "$status" -eq 0 ]
	raft-snapshot inspect --verify backup.snap
	raft-dump backup.snap | cmp - before
}

@test "backup: an erasure does not wait for a save, and a save to a pipe then fails" {
	cluster_start 1
	fill
	secret=$(raft-append secret)
	save_slowly erase "$secret"
	[ "$status" -eq 1 ]
	grep -q 'cut off after' said
	fails grep -q 'secret\|trailer' backup.snap
}

# Erase the copy of entry INDEX, which a save holds, and restart before the save ends.
erase_forgotten() { # INDEX
	local snapshots
	forget_before $(($1 + 1)) && raft-forget --yes --erase "$1" || return
	# The last step but one. Each snapshot gives the member the time for another.
	wait_for fails grep -rq secret "$RAFT_CLUSTER_DIR/1/log" || return
	for snapshots in 1 2 3 4 5; do
		raft-append "$snapshots" && raft-snapshot take || return
	done
	raft-cluster kill 1
}

@test "backup: an erasure is not over while a save holds the forgotten original" {
	cluster_start 1
	fill
	secret=$(raft-append -k name secret)
	raft-append later
	SAVE_TIMEOUT=10s save_slowly erase_forgotten "$secret"
	fails grep 'no file has the erased data' "$RAFT_CLUSTER_DIR/1.trace"
	raft-cluster restart 1
	wait_for grep 'no file has the erased data' "$RAFT_CLUSTER_DIR/1.trace"
	fails grep -rq secret "$RAFT_CLUSTER_DIR/1"
}

@test "backup: a save to a file starts again after an erasure" {
	needs_strace
	cluster_start 1
	fill
	secret=$(raft-append secret)
	strace -o stopped -e trace=write -e inject=write:signal=STOP:when=2 \
		sh -c 'exec raft-snapshot save -o backup.snap' 2>said 3>&- &
	wait_for grep -q 'stopped by SIGSTOP' stopped
	SAVER=$(echo backup.snap.*.part | tr -dc 0-9)
	erase "$secret"
	kill -CONT "$SAVER"
	wait $!
	SAVER=
	grep -q 'saving again' said
	raft-snapshot inspect --verify backup.snap
	fails grep -q secret backup.snap
}

@test "backup: a compressed save starts again after an erasure" {
	needs_strace
	cluster_start 1
	fill
	secret=$(raft-append secret)
	RAFT_SAVE_COMPRESSED=yes strace -o stopped -e trace=write -e inject=write:signal=STOP:when=1 \
		sh -c 'exec raft-snapshot save -o backup.zst' 2>said 3>&- &
	wait_for grep -q 'stopped by SIGSTOP' stopped
	SAVER=$(echo backup.zst.*.part | tr -dc 0-9)
	erase "$secret"
	kill -CONT "$SAVER"
	wait $!
	SAVER=
	grep -q 'saving again' said
	zstd -qd backup.zst
	raft-snapshot inspect --verify backup
	fails grep -q secret backup
}

@test "backup: the ETag gets the same bytes or none" {
	cluster_start 1
	fill
	secret=$(raft-append secret)
	id=$(raft-snapshot take)
	tag=$(etag_of "$id")
	curl -sSf -o whole "$(url_of 1)/v1/snapshots/$id"
	size=$(wc -c <whole)
	for from in 1 2000 $((size - 1500000)) $((size - 100)) $((size - 1)); do
		[ "$(status_of "$tag" -r "$from-")" = 206 ]
		tail -c +$((from + 1)) whole | cmp - reply
	done
	[ "$(status_of "$id-00000000" -r 2000-)" = 404 ]
	grep -q 'has changed' reply
	erase "$secret"
	[ "$(status_of "$tag" -r 2000-)" = 404 ]
}

@test "backup: a damaged block is repaired before it is sent" {
	# shellcheck disable=SC2086 # Several options.
	cluster_start 3 $STEADY
	seq -f "%g $(printf %010000d 0)" 300 | raft-append --print=none
	export RAFT_ENDPOINTS
	RAFT_ENDPOINTS=$(url_of 1)
	raft-snapshot save -o - >whole
	rot 1 1500000
	# curl does not resume.
	curl -sSf "$(url_of 1)/v1/snapshots/latest" | cmp - whole
	rot 1 2500000
	raft-snapshot save -o - | cmp - whole
}

@test "backup: damage that nobody can repair is not sent, and the save says why" {
	cluster_start 1
	seq -f "%g $(printf %010000d 0)" 300 | raft-append --print=none
	# An erasure removes the log, from which the block could be repaired.
	erase "$(raft-append secret)"
	rot 1 1500000
	run -1 --separate-stderr sh -c 'raft-snapshot save -o - >backup.snap'
	[[ $stderr == *history.ndjson* ]]
	fails grep -q 'X\|trailer' backup.snap
	mkdir backups
	run -1 raft-backup backups
	prints_nothing ls backups
}

# Damage the follower $id so that it cannot locate entry 200. Sets $leader, too.
rot_around_200() {
	# shellcheck disable=SC2086 # Several options.
	cluster_start 3 $STEADY
	seq -f "%g $(printf %01000d 0)" 300 | raft-append --print=none
	leader=$(leader_id)
	id=$(follower_id)
	# An erasure removes the log, from which the block could be repaired.
	raft-forget --yes --erase "$(raft-append secret)"
	wait_for grep -q 'no file has the erased data' "$RAFT_CLUSTER_DIR/$id.trace"
	rot "$id" 50000
	rot "$id" 280000
}

begin_delayed_forgetting() {
	raft-forget -e "$(url_of "$leader")" --yes --before=200 3>&- &
	BUSY=$!
	wait_for grep -q 'are not forgotten yet' "$RAFT_CLUSTER_DIR/$id.trace"
}

saves_like_leader() {
	raft-snapshot save -e "$(url_of "$id")" -o - >backup.snap
	wait "$BUSY"
	BUSY=
	raft-snapshot save -e "$(url_of "$leader")" -o - | cmp - backup.snap
}

@test "backup: a member takes no snapshot while damage delays forgetting" {
	rot_around_200
	# The repair waits for this member.
	raft-cluster pause $((6 - leader - id))
	begin_delayed_forgetting
	[ "$(curl -s -o reply -w '%{http_code}' -X POST "$(url_of "$id")/v1/snapshots?level=stale")" = 503 ]
	grep -q 'repairing its damaged history' reply
	raft-cluster resume $((6 - leader - id))
	saves_like_leader
}

@test "backup: a block is repaired first if only its forgotten entries are lost" {
	rot_around_200
	begin_delayed_forgetting
	saves_like_leader
}

@test "backup: a snapshot that forgetting has made incomplete is not listed, sent or restored" {
	cluster_start 1 --keep=audit=forever
	append_lasting
	seq 1000 | raft-append --print=none
	id=$(raft-snapshot take)
	raft-append next
	forget_before 500
	[ "$(status_of "$id")" = 404 ]
	grep -q incomplete reply
	raft-snapshot list -J | holds -s "length == 1 and .[0].id != \"$id\""
	raft-cluster down

	# What released members send: its header, its lines and a trailer.
	python3 - "$RAFT_CLUSTER_DIR/1/snapshot/$id.json" "$RAFT_CLUSTER_DIR"/1/history/* \
		>old.snap <<-'end'
			import json, sys
			head = open(sys.argv[1], "rb").read()
			h = json.loads(head)
			text = head + open(sys.argv[2], "rb").read()[h["begin"]["offset"]:][:h["size"]]
			crc = 0xFFFFFFFF
			for byte in text:
			    crc ^= byte
			    for _ in range(8):
			        crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
			sys.stdout.buffer.write(text + b'{"trailer":{"crc32c":%d}}\n' % (crc ^ 0xFFFFFFFF))
		end
	run -9 raft-snapshot inspect --verify old.snap
	[[ $output == *'is incomplete'* ]]
	run -9 raft-snapshot restore old.snap -D new --id=1 --members=1=127.0.0.1:7401
	[[ $output == *'is incomplete'* ]]
	[ ! -e new ]
	run -9 --separate-stderr raft-dump --raw old.snap
	[[ ${lines[-1]} == 1000 && $stderr == *'is incomplete'* ]]

	# A directory needs the log behind such a snapshot.
	find "$RAFT_CLUSTER_DIR/1/snapshot" -type f ! -name "$id.json" -delete
	raft-snapshot restore "$RAFT_CLUSTER_DIR/1" -D new --id=1 --members=1=127.0.0.1:7401
	rm -r "$RAFT_CLUSTER_DIR"/1/log/* "$RAFT_CLUSTER_DIR"/1/log.begun*
	# Or the history, which has the same entries.
	truncate -s "$(jq '.begin.offset + .size' "$RAFT_CLUSTER_DIR/1/snapshot/$id.json")" \
		"$RAFT_CLUSTER_DIR"/1/history/*
	run -9 raft-snapshot restore "$RAFT_CLUSTER_DIR/1" -D other --id=1 \
		--members=1=127.0.0.1:7401
	[[ $output == *'is incomplete'* ]]
}

# Write the keys `count` and `rare`, whose data are their number, and forget.
keep_busy() {
	local i=0
	until [ -e stop ]; do
		i=$((i + 1))
		echo "count $(raft-append -k count "$i") $i" >>written
		[ $((i % 10)) -ne 1 ] || echo "rare $(raft-append -k rare "$i") $i" >>written
		seq 100 | raft-append --print=none
		tolerate 5,6,7 raft-forget -q --yes --keep=16KiB >>forgot
	done
}

# The data of KEY when the log ended at INDEX.
written_by() { # KEY INDEX
	awk -v key="$1" -v last="$2" '$1 == key && $2 <= last { data = $3 } END { print data }' written
}

# SAVES=500 in the environment makes it a long test.
@test "backup: saves beside continuous forgetting restore to states that the cluster had" {
	local n last address
	cluster_start 3 --keep=audit=forever
	append_lasting
	print_lasting >lasting
	[ "$(xargs <lasting)" = 'v1 reminder a b c' ]
	keep_busy 3>&- &
	BUSY=$!
	wait_for has_snapshot_from 10
	for n in $(seq "${SAVES:-4}"); do
		seq 200 | raft-append --print=none # More to forget.
		if [ $((n % 2)) -eq 0 ]; then
			raft-snapshot save -o "$n.snap"
		else
			raft-snapshot save -o - >"$n.snap"
		fi
	done
	touch stop
	wait "$BUSY"
	BUSY=
	raft-cluster kill all
	address=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS=$address
	for n in $(seq "${SAVES:-4}"); do
		raft-snapshot restore -q "$n.snap" -D new --id=1 --members="1=$address" >/dev/null
		raft-node serve -D new --id=1 --members="1=$address" 2>new.trace 3>&- &
		MEMBER=$!
		last=$(head -n 1 "$n.snap" | jq .index)
		print_lasting | cmp - lasting
		[ "$(data --latest -k count)" = "$(written_by count "$last")" ]
		[ "$(data --latest -k rare)" = "$(written_by rare "$last")" ]
		raft-dump -q --all -J -i ":$last" | cmp - <(raft-dump -q --all -J "$n.snap")
		kill -9 "$MEMBER"
		wait "$MEMBER" || true
		MEMBER=
		rm -r new
	done
	echo "# ${SAVES:-4} saves, with $(head -qn 1 ./*.snap | jq .begin.index | sort -u |
		wc -l) different beginnings" >&3
}
