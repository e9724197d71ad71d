#!/usr/bin/env bats

# Streams and members under stress: a follower that is stuck or gone, a disk
# that hangs or is full, more than a quorum can take.

load helpers
load disks

teardown() {
	cluster_stop
	[ -z "${TRACER:-}" ] || mend_disk
	if mountpoint -q "$BATS_TEST_TMPDIR/small"; then
		umount -l "$BATS_TEST_TMPDIR/small"
	fi
}

leads_no_more() { # ID
	local now
	now=$(leader_id) && [ -n "$now" ] && [ "$now" != "$1" ]
}

# COUNT lines of 1000 bytes.
lines() { # COUNT
	yes "$(printf '%0999d' 0)" | head -n "$1"
}

resident_kib() { # ID
	awk '$1 == "VmRSS:" { print $2 }' \
		"/proc/$(cat "$RAFT_CLUSTER_DIR/$1.pid")/status"
}

# A number of ID's metrics, added up over its labels.
metric() { # ID NAME
	curl -sS "$(url_of "$1")/metrics" |
		awk -v name="$2" 'index($1, name) == 1 { n += $2 }
			END { print n + 0 }'
}

# Append more than the leader may grow by, while a member does not take part.
grows_little() { # HOW
	local leader before after
	# A sanitizer would keep what is freed.
	export ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}quarantine_size_mb=8
	cluster_start 3 "$STEADY"
	leader=$(leader_id)
	# What is kept of the newest lines, whoever is up, comes first.
	lines "$(rounds 20000 10000)" | raft-append --print=none
	before=$(resident_kib "$leader")
	raft-cluster "$1" "$(follower_id)"
	lines "$(rounds 70000 45000)" | raft-append --print=none
	after=$(resident_kib "$leader")
	echo "leader: $before KiB before, $after KiB after"
	[ "$(leader_id)" -eq "$leader" ]
	[ $((after - before)) -lt 32768 ]
	raft-cluster resume all
	raft-cluster up
	raft-status --wait=healthy
}

@test "stress: a leader stays small while a follower is stopped" {
	grows_little pause
}

@test "stress: a leader stays small while a follower is down" {
	grows_little kill
}

both_have() { # INDEX
	[ "$(metric "$leader" raftkit_stream_match_index)" -ge $(($1 * 2)) ]
}

@test "stress: appends that overtake one another are not refused" {
	cluster_start 3 --max-payload-bytes 64KiB "$STEADY"
	leader=$(leader_id)
	raft-append --print=none first
	before=$(metric "$leader" raftkit_stream_rejections_total)
	count=$(rounds 20000 10000)
	lines "$count" | raft-append --print=none
	wait_for both_have "$count"
	after=$(metric "$leader" raftkit_stream_rejections_total)
	echo "rejected: $((after - before))"
	# Each one has the stream begin again behind what is proven.
	[ $((after - before)) -le 5 ]
}

uncommitted_above() { # ID BYTES
	[ "$(field_of "$1" uncommitted_bytes)" -gt "$2" ]
}

@test "stress: more than may wait for a quorum is told to come later" {
	cluster_start 3 --max-uncommitted-bytes 64KiB \
		--election-timeout-min 30s --election-timeout-max 33s
	raft-status --wait=healthy
	leader=$(leader_id)
	for id in 1 2 3; do
		[ "$id" -eq "$leader" ] || raft-cluster pause "$id"
	done
	# Nobody confirms these two, so their senders wait.
	for i in 1 2; do
		lines 50 | curl -sS -o "$BATS_TEST_TMPDIR/waits$i" \
			--data-binary @- "$(url_of "$leader")/v1/log" 3>&- &
	done
	wait_for uncommitted_above "$leader" 50000
	lines 50 | curl -sS -D "$BATS_TEST_TMPDIR/head" --data-binary @- \
		"$(url_of "$leader")/v1/log" >"$BATS_TEST_TMPDIR/body"
	grep -q '^HTTP/1.1 429' "$BATS_TEST_TMPDIR/head"
	grep -qi '^Retry-After: [1-9]' "$BATS_TEST_TMPDIR/head"
	[ "$(jq -r .outcome "$BATS_TEST_TMPDIR/body")" = none ]
	# raft-append waits it out.
	lines 50 | raft-append -1 --print=index \
		>"$BATS_TEST_TMPDIR/out" 3>&- &
	append=$!
	sleep 1
	raft-cluster resume all
	wait "$append"
	[ -s "$BATS_TEST_TMPDIR/out" ]
}

@test "stress: what was forwarded to a leader that hangs is given up soon" {
	# Long enough to ask before another leads.
	cluster_start 3 --election-timeout-min 8s --election-timeout-max 9s
	raft-append --print=none one
	url=$(url_of "$(follower_id)")/v1/log
	raft-cluster pause leader
	# It still takes the old one for the leader.
	curl -sS -m 120 -H 'Idempotency-Key: s/1' -d two -D - "$url" \
		>"$BATS_TEST_TMPDIR/reply"
	cat "$BATS_TEST_TMPDIR/reply"
	grep -q '^HTTP/1.1 504' "$BATS_TEST_TMPDIR/reply"
	grep -q '"outcome": *"unknown"' "$BATS_TEST_TMPDIR/reply"
	curl -sSf -m 120 -H 'Idempotency-Key: s/1' -d two "$url"
	raft-cluster resume all
	raft-status --wait=healthy
	[ "$(raft-dump --raw)" = $'one\ntwo' ]
}

@test "stress: only so many bytes wait for a leader" {
	cluster_start 3 "$STEADY"
	raft-append --print=none one
	id=$(follower_id)
	for other in 1 2 3; do
		[ "$other" -eq "$id" ] || raft-cluster kill "$other"
	done
	lines 15000 >"$BATS_TEST_TMPDIR/body"
	for i in 1 2 3 4 5 6 7 8; do
		[ "$i" -eq 1 ] || echo next
		printf 'url = %s/v1/log?split=lines\n' "$(url_of "$id")"
		printf 'data-binary = @%s/body\noutput = /dev/null\n' \
			"$BATS_TEST_TMPDIR"
		printf 'write-out = "%%{http_code}\\n"\n'
	done >"$BATS_TEST_TMPDIR/requests"
	curl -sS -Z --parallel-immediate -K "$BATS_TEST_TMPDIR/requests" \
		>"$BATS_TEST_TMPDIR/codes"
	sort "$BATS_TEST_TMPDIR/codes" | uniq -c
	grep -q 429 "$BATS_TEST_TMPDIR/codes"
	grep -q 503 "$BATS_TEST_TMPDIR/codes"
	[ "$(resident_kib "$id")" -lt 300000 ]
}

@test "stress: a leader whose disk hangs gives way to another" {
	cluster_start 3 --disk-timeout=1s
	raft-append --print=none one
	leader=$(leader_id)
	break_disk "$leader" delay_enter=600000000
	# This gives the disk something to do.
	raft-append --print=none two
	wait_for leads_no_more "$leader"
	raft-append --print=none three
	[ "$(raft-dump --raw)" = $'one\ntwo\nthree' ]
	mend_disk
	raft-status --wait=healthy
	printf '%s\n' one two three >"$BATS_TEST_TMPDIR/in"
	down_with "$BATS_TEST_TMPDIR/in"
}

@test "stress: d9 members whose disks are all slow elect another leader" {
	cluster_start 3 --election-timeout-min=1500ms --election-timeout-max=3s
	raft-append --print=none one
	term=$(field_of "$(leader_id)" term)
	break_disk '1 2 3' delay_enter=2100000
	raft-cluster kill leader
	raft-append --print=none two
	[ "$(raft-dump --raw)" = $'one\ntwo' ]
	# One for each leader, and more if the vote was split; not one a second.
	[ "$(field_of "$(raft-status --leader)" term)" -le $((term + 3)) ]
}

more_waits_than() { # COUNT
	status_at 1 | holds ".last - .commit > $1"
}

# When it is found to be full, what is more would stand in the way of votes.
@test "stress: no more waits for a leader's disk than that has room for" {
	local status
	cluster_start 1 --disk-timeout=60s
	raft-append --print=none one
	break_disk 1 delay_enter=15000000
	lines 1000 >"$BATS_TEST_TMPDIR/body"
	for i in {1..24}; do
		[ "$i" -eq 1 ] || echo next
		printf 'url = %s/v1/log?split=lines\n' "$(url_of 1)"
		printf 'data-binary = @%s/body\noutput = /dev/null\n' \
			"$BATS_TEST_TMPDIR"
	done >"$BATS_TEST_TMPDIR/requests"
	curl -sS -Z --parallel-immediate --parallel-max 24 \
		-K "$BATS_TEST_TMPDIR/requests" 3>&- &
	wait_for more_waits_than 1000
	sleep 1 # The rest would have come by then.
	status=$(status_at 1)
	mend_disk
	wait $!
	jq -c '[.last, .commit]' <<<"$status"
	holds '.last - .commit | . > 1000 and . < 8000' <<<"$status"
	[ "$(raft-dump --raw | wc -l)" -eq 24001 ]
}

@test "stress: a member whose disk hangs ends at the second signal" {
	cluster_start 3
	raft-append --print=none one
	id=$(follower_id)
	pid=$(cat "$RAFT_CLUSTER_DIR/$id.pid")
	break_disk "$id" delay_enter=600000000
	raft-append --print=none two
	kill -TERM "$pid"
	wait_for grep -q stopped "$RAFT_CLUSTER_DIR/$id.trace"
	run -1 grep zombie "/proc/$pid/status"
	kill -TERM "$pid"
	# But for the thread that the tracer holds.
	wait_for grep zombie "/proc/$pid/status"
	kill -KILL "$TRACER"
	TRACER=
}

@test "stress: a follower whose disk hangs delays nobody" {
	cluster_start 3 "$STEADY"
	raft-append --print=none one
	leader=$(leader_id)
	break_disk "$(follower_id)" delay_enter=600000000
	lines 10000 | raft-append --print=none
	sleep 1.5
	[ "$(leader_id)" -eq "$leader" ]
	raft-append --print=none two
	mend_disk
	raft-status --wait=healthy
	[ "$(leader_id)" -eq "$leader" ]
}

@test "stress: a leader whose disk fails once ends, and another leads" {
	cluster_start 3
	raft-append --print=none one
	leader=$(leader_id)
	break_disk "$leader" error=EIO:when=1
	raft-append --print=none two
	wait_for flock -n "$RAFT_CLUSTER_DIR/$leader.lock" true
	grep -q 'Input/output error' "$RAFT_CLUSTER_DIR/$leader.trace"
	raft-append --print=none three
	TRACER=
	# What it took for written is not believed, but read again.
	raft-cluster up
	raft-status --wait=healthy
	printf '%s\n' one two three >"$BATS_TEST_TMPDIR/in"
	down_with "$BATS_TEST_TMPDIR/in"
}

@test "stress: fault_l17: a leader that cannot read its log gives way" {
	local at segment follower
	# It leads until it gives way, however busy the machine is.
	cluster_start 3 "$STEADY"
	raft-append --print=none one
	leader=$(leader_id)
	follower=$(follower_id)
	raft-cluster kill "$follower"
	# More than is kept in memory, so that it is read from the disk.
	lines "$(rounds 40000 30000)" >"$BATS_TEST_TMPDIR/in"
	raft-append --print=none <"$BATS_TEST_TMPDIR/in"
	segment=$(find "$RAFT_CLUSTER_DIR/$leader/log" -name '*.seg' |
		sort | head -n 1)
	# In the middle: the newest lines are in memory, and so may be the
	# first ones that the follower lacks, from when it was last tried.
	at=20000000
	printf '\377' | dd of="$segment" bs=1 conv=notrunc status=none seek=$at
	raft-cluster restart "$follower"
	wait_for grep -q 'the log is repaired' "$RAFT_CLUSTER_DIR/$leader.trace"
	# It has said why, and let another lead before it started again.
	grep -q "${segment##*/}.*index" "$RAFT_CLUSTER_DIR/$leader.trace"
	sed -n '/handing leadership over/,/starting again/p' \
		"$RAFT_CLUSTER_DIR/$leader.trace" | grep -q 'leader is [123]'
	raft-append --print=none two
	raft-status --wait=healthy
	# The one that lagged has all of it, from the new leader.
	sed -i '1i one' "$BATS_TEST_TMPDIR/in"
	echo two >>"$BATS_TEST_TMPDIR/in"
	raft-dump --raw | cmp - "$BATS_TEST_TMPDIR/in"
}

# Give member ID's data, or just PART of it, a small disk; start it anew. All
# that a test writes fits, with segments made ahead: only fill_up() fills it.
move_to_small_disk() { # ID [PART]
	local dir=$RAFT_CLUSTER_DIR/$1${2:+/$2}
	raft-cluster kill "$1"
	mkdir "$BATS_TEST_TMPDIR/small"
	mount -t tmpfs -o size=400m small "$BATS_TEST_TMPDIR/small" ||
		skip 'no file system can be mounted here'
	cp -a "$dir" "$BATS_TEST_TMPDIR/small/data"
	mv "$dir" "$BATS_TEST_TMPDIR/before"
	ln -s "$BATS_TEST_TMPDIR/small/data" "$dir"
	raft-cluster up
	raft-status --wait=healthy
}

# Use up what the small disk has left.
fill_up() {
	local small=$BATS_TEST_TMPDIR/small
	# To allocate most of it is quicker than to write it.
	fallocate -l $(($(stat -f -c '%a * %S' "$small") - 2 ** 21)) "$small/filler" || true
	dd if=/dev/zero of="$small/filler" bs=64k oflag=append conv=notrunc \
		2>"$BATS_TEST_TMPDIR/dd" || true
}

disk_is() { # ID STATE
	[ "$(field_of "$1" disk)" = "$2" ]
}

@test "stress: a follower whose disk is full stalls nobody, and recovers" {
	cluster_start 3
	raft-append --print=none one
	id=$(follower_id)
	move_to_small_disk "$id"
	fill_up
	lines 20000 | raft-append --print=none
	wait_for disk_is "$id" full
	# It still tells what it has.
	[ "$(curl -sS "$(url_of "$id")/v1/log?level=stale&raw&limit=1")" = one ]
	rm "$BATS_TEST_TMPDIR/small/filler"
	raft-status --wait=healthy
	disk_is "$id" ok
}

# What comes before another leads may be refused, but nothing after that.
full_leader_gives_way() { # [PART]
	local leader rc=0
	cluster_start 3 "$STEADY"
	raft-append --print=none one
	leader=$(leader_id)
	move_to_small_disk "$leader" "$@"
	lead_by "$leader"
	fill_up
	lines 20000 | raft-append --print=none \
		2>"$BATS_TEST_TMPDIR/err" || rc=$?
	echo "raft-append: $rc $(head -n 1 "$BATS_TEST_TMPDIR/err")"
	if [ "$rc" -ne 0 ]; then
		[ "$rc" -eq 7 ]
		grep -q full "$BATS_TEST_TMPDIR/err"
	fi
	wait_for leads_no_more "$leader"
	wait_for disk_is "$leader" full
	lines 10000 | raft-append --print=none
	rm "$BATS_TEST_TMPDIR/small/filler"
	raft-status --wait=healthy
	disk_is "$leader" ok
	raft-append --print=none last
	[ "$(raft-dump --raw -n 1)" = last ]
}

@test "stress: a leader without space for its log gives way, and recovers" {
	full_leader_gives_way
}

@test "stress: a leader without space to apply gives way, and recovers" {
	full_leader_gives_way machine
}
