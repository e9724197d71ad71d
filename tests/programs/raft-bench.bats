#!/usr/bin/env bats

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

@test "raft-bench: --help goes to standard output and shows examples" {
	run -0 --separate-stderr raft-bench --help
	[[ $output == *Examples:* ]]
	[ -z "$stderr" ]
}

@test "raft-bench: wrong usage exits 2" {
	run -2 --separate-stderr raft-bench --clints=3
	[[ ${stderr_lines[0]} == *"did you mean --clients?" ]]
	run -2 raft-bench -c 0
	run -2 raft-bench -d 0
	run -2 raft-bench -s 0
	run -2 raft-bench extra
	run -2 raft-bench --keys --batch=2
}

@test "raft-bench: nobody listening exits 4" {
	url=127.0.0.1:$(free_port)
	RAFT_TIMEOUT='' run -4 --separate-stderr raft-bench -e "$url"
	[ -z "$output" ]
	[ "${stderr_lines[0]}" = \
		"raft-bench: cannot reach $url: connection refused" ]
}

@test "raft-bench: it appends to no cluster that only the host's settings name" {
	local url
	cluster_start 1
	url=$(url_of 1)
	raft-append real
	echo "endpoints = $url" >client.conf
	run -2 env -u RAFT_ENDPOINTS RAFT_CONFIG=client.conf raft-bench -N 1
	[[ $output == *'raft-cluster run'*-e* ]]
	RAFT_CLUSTER_DIR=$PWD run -2 raft-bench -N 1
	RAFT_CLUSTER_DIR=$PWD run -2 raft-bench -N 1 --follow=1
	RAFT_CLUSTER_DIR=$PWD run -2 raft-bench -N 1 --read --beside=1
	RAFT_CLUSTER_DIR=$PWD raft-bench -N 1 --read
	[ "$(raft-dump --raw)" = real ]
	RAFT_CLUSTER_DIR=$PWD raft-bench -N 1 -e "$url"
}

@test "raft-bench: what it counts is in the log" {
	cluster_start 3 "$STEADY"
	run -0 --separate-stderr raft-bench -N 100 -c 7 -s '30 B' -J
	[ -z "$stderr" ]
	holds '.entries == 100 and .requests == 100 and .errors == 0 and
		.p50_ms <= .p99_ms and .p99_ms <= .max_ms and .rate > 0 and
		([.histogram[][1]] | add) == 100' <<<"$output"
	[ "$(raft-dump --raw | wc -l)" -eq 100 ]
	[ "$(raft-dump --raw | awk '{ print length($0) }' | uniq)" -eq 30 ]
	run -0 raft-bench -N 100 -c 2 --batch=30 -J
	holds '.entries == 120 and .requests == 4' <<<"$output"
	[ "$(raft-dump --raw | wc -l)" -eq 220 ]
}

@test "raft-bench: --keys writes each entry to another key" {
	cluster_start 1
	run -0 --separate-stderr raft-bench --keys -N 100 -c 7 -J
	[ "$(jq .errors <<<"$output")" = 0 ]
	[ "$(curl -sSf "$(url_of 1)/v1/keys" | jq -r .key | sort)" = \
		"$(seq -f 'bench/%06.0f' 100)" ]
}

@test "raft-bench: --read reads what is there and appends nothing" {
	cluster_start 3 "$STEADY"
	seq 1000 | raft-append --print=none
	for what in entry range newest; do
		run -0 --separate-stderr raft-bench --read=$what -N 200 -c 7 -J
		[ -z "$stderr" ]
		# shellcheck disable=SC2016 # They are jq's.
		holds --arg what "$what" '.errors == 0 and .entries == 200 and
			.read == $what and .level == "linearizable" and
			.requests == (if $what == "range" then 2 else 200 end)
			' <<<"$output"
	done
	run -0 raft-bench --read=range --batch=50 -N 1000 -J
	# Each has at least its index, term, type, time and data.
	holds '.requests == 20 and .reply_bytes > 50000' <<<"$output"
	[ "$(raft-dump --raw | wc -l)" -eq 1000 ]
	# So long a reply has no Content-Length.
	raft-bench -N 1000 -s 1K --batch=100 -q
	run -0 raft-bench --read=range --batch=1000 -N 5000 -J
	holds '.requests == 5 and .errors == 0 and .reply_bytes > 500000' \
		<<<"$output"
	run -3 --separate-stderr raft-bench --read=range --batch=5000
	[[ ${stderr_lines[0]} == *"the log has fewer than 5000 entries" ]]
	run -2 raft-bench --read=all
	run -2 raft-bench --read --batch=2
	run -2 raft-bench --level=stale
	run -2 raft-bench --read --level=new
}

@test "raft-bench: --read --any reads at the members of -e" {
	cluster_start 3 "$STEADY"
	last=$(seq 1000 | raft-append | tail -n 1)
	for id in 1 2 3; do
		wait_for applied_by "$id" "$last" # Or a stale read would fail.
	done
	raft-cluster kill follower
	run -0 raft-bench --read --any -e "$(url_of "$(leader_id)")" -N 100 -J
	holds '.errors == 0' <<<"$output"
	run -0 raft-bench --read --level=stale --any -d 1s -c 3 -J
	# A third of the clients begin at the member that is down.
	holds '.errors == 1 and .level == "stale"' <<<"$output"
}

@test "raft-bench: --beside appends while others read" {
	cluster_start 1
	seq 1000 | raft-append --print=none
	run -0 raft-bench --read --beside=2 -d 1s -c 4 -J
	holds '.errors == 0 and .requests > 0 and .beside.errors == 0' \
		<<<"$output"
	[ "$(jq .beside.entries <<<"$output")" -eq \
		"$(($(raft-dump --raw | wc -l) - 1000))" ]
	run -2 raft-bench --beside=2
}

@test "raft-bench: --follow counts what reaches each reader" {
	cluster_start 3 "$STEADY"
	run -0 --separate-stderr raft-bench --follow=5 --any -c 4 -r 500 -J \
		-d "$(rounds 2 1)s"
	[ -z "$stderr" ]
	holds '.entries * 5 == .followers.expected and
		.followers.entries == .followers.expected and
		.followers.errors == 0 and .followers.p50_ms < 1000 + .max_ms and
		.alone.entries > 0 and .ratio > 0' <<<"$output"
	[ "$(jq '.entries + .alone.entries' <<<"$output")" -eq \
		"$(raft-dump --raw | wc -l)" ]
	run -0 raft-bench --follow=2 -N 10
	[[ $output == *"followers 2, 20 entries arrived of 20"* ]]
	run -2 raft-bench --follow=2 --batch=2
	run -2 raft-bench --follow=2 --read
}

@test "raft-bench: --any appends at all members" {
	local id
	cluster_start 3 "$STEADY"
	run -0 raft-bench --any -c 6 -d 1s -J
	holds '.errors == 0 and .entries > 0' <<<"$output"
	[ "$(jq .entries <<<"$output")" -eq "$(raft-dump --raw | wc -l)" ]
	has_appended() { # ID
		curl -sSf "$(url_of "$1")/metrics" |
			grep 'requests_total{method="POST",path="/v1/log",status="200"} [1-9]'
	}
	for id in 1 2 3; do
		wait_for has_appended "$id"
	done
}

@test "raft-bench: as text, a line for each figure and a histogram" {
	cluster_start 1
	run -0 --separate-stderr raft-bench -N 500 -c 2
	[[ ${lines[0]} == "load 2 clients, entries of 100 bytes, 1 a request, "* ]]
	[[ ${lines[1]} == "entries "* ]]
	[[ ${lines[2]} == "rate "*" entries/s, "*" MB/s" ]]
	[[ ${lines[3]} == "latency p50 "*" p90 "*" p99 "*" p99.9 "*" max "*" ms" ]]
	[ "${lines[4]}" = "errors 0" ]
	[[ ${lines[5]} == *"BELOW MS"* ]]
}

@test "raft-bench: --rate holds the rate and times from when each was due" {
	cluster_start 1
	run -0 raft-bench -d 1s -r 200 -c 4 -J
	# All that was due is told, and no more; and done, but for one each 5 ms
	# that the machine stood still, which the latencies show.
	holds '.requests + .errors | . >= 199 and . <= 202' <<<"$output"
	holds '.rate < 210 and .errors * 5 <= .max_ms and
		(.rate > 150 or .errors > 0 or .max_ms > 300)' <<<"$output"
	# A pause is felt by all that was due in it, not by four requests.
	before=$(field_of 1 applied)
	raft-bench -d 5s -r 200 -c 4 -J >"$BATS_TEST_TMPDIR/json" &
	raft-status --wait=applied=$((before + 20)) >/dev/null
	raft-cluster pause 1
	sleep 2
	raft-cluster resume 1
	wait $!
	cat "$BATS_TEST_TMPDIR/json"
	holds ".p90_ms > 500" "$BATS_TEST_TMPDIR/json"
}

@test "raft-bench: refusals are counted by their kind, none done exits 1" {
	cluster_start 1 --max-entry-bytes=1K
	run -1 --separate-stderr raft-bench -N 200 -s 4K -J
	holds '.entries == 0 and .error_classes["too-large"] == .errors' \
		<<<"$output"
	[[ ${stderr_lines[0]} == *"no request succeeded: too-large"* ]]
}

@test "raft-bench: an interrupt prints what was measured" {
	cluster_start 1
	before=$(field_of 1 applied)
	raft-bench -d 600s -J >json 2>err &
	raft-status --wait=applied=$((before + 20))
	kill -INT "$!"
	wait "$!" || rc=$?
	[ "$rc" -eq 130 ]
	holds '.entries > 0' json
	grep -q interrupted err
}

@test "raft-bench: goes on with the next leader when one dies" {
	cluster_start 3
	raft-bench -d 10s -c 4 -J >"$BATS_TEST_TMPDIR/json" &
	raft-status --wait=applied=20
	term=$(field_of "$(leader_id)" term)
	raft-cluster kill leader
	wait $!
	cat json
	holds '.errors >= 1 and .errors < 2000 and .max_ms < 8000' json
	holds '.seconds < 18' json
	# Its last entry came from a later leader.
	raft-dump -J -n 1 | holds ".term > $term"
}

@test "raft-bench: --assert exits 1 with what does not hold" {
	cluster_start 1
	run -0 --separate-stderr raft-bench -q -N 200 \
		--check='p99 >= 1us && p999<9s&&max!=0ms && errors==0 && rate>1'
	[ -z "$stderr" ]
	run -1 --separate-stderr raft-bench -q -N 200 --assert='p50<1s && max<1us'
	[[ ${stderr_lines[0]} == \
		"raft-bench: --assert: not max<1us: it is "*" ms" ]]
	run -2 raft-bench --check='p99'
	run -2 raft-bench --check='p99<5'
	run -2 raft-bench --check='p99<5ms &&'
	run -2 raft-bench --check='p98<5ms'
	run -2 --separate-stderr raft-bench --check='ratio>1'
	[[ ${stderr_lines[0]} == *"ratio needs --floor" ]]
}

@test "raft-bench: a failure says what is in the log" {
	cluster_start 1
	run -1 --separate-stderr raft-bench -J -N 5 --check='max<1us'
	holds '.outcome == "partial"' <<<"$stderr"
	run -6 --separate-stderr sh -c 'raft-bench -N 5 >/dev/full'
	[ "${stderr_lines[1]}" = '  5 entries are in the log' ]
	[ "$(raft-dump --raw | wc -l)" -eq 10 ]
	run -1 --separate-stderr raft-bench -J -N 20 -s 2000000
	holds '.outcome == "unknown"' <<<"$stderr"
}

@test "raft-bench: --floor measures the machine beside it, leaves nothing" {
	cluster_start 3 "$STEADY"
	mkdir floor
	run -0 --separate-stderr raft-bench -d "$(rounds 2 1)s" -c 4 --floor=floor -J \
		--check='ratio>0.001'
	holds '.ratio > 0 and .floor.rate > 0 and .floor.errors == 0 and
		.floor.directory == "floor" and .floor.round_trip_p50_us > 0 and
		.floor.append_sync_p50_us > 0 and
		.floor.overwrite_sync_p50_us > 0 and
		.floor.sequential_mb_per_second > 0' <<<"$output"
	prints_nothing ls floor
	run -0 raft-bench -d 1s --batch=10 --floor
	[[ $output == *"floor three bare processes, files in $RAFT_CLUSTER_DIR"* ]]
	[[ $output == *"ratio rate "* ]]
	run -0 raft-bench -d 1s --read=range -c 4 --floor -J
	holds '.ratio > 0 and .floor.errors == 0 and .floor.requests > 0 and
		(.floor | has("directory") | not)' <<<"$output"
	run -1 --separate-stderr raft-bench --floor=missing
	[[ ${stderr_lines[0]} == "raft-bench: --floor: missing: No such file"* ]]
}

# bats test_tags=full
@test "raft-bench: it measures where epoll_pwait2 is forbidden" {
	needs_strace
	cluster_start 1
	run -0 timeout -k 1 60 strace -f -o calls -e trace=epoll_pwait2 \
		-e inject=epoll_pwait2:error=ENOSYS raft-bench -N 100 -J
	[ "$(jq .entries <<<"$output")" = 100 ]
	grep -q ENOSYS calls
}

@test "raft-bench: it waits for a member that is silent at first" {
	cluster_start 1
	raft-cluster pause 1
	(sleep 3 && raft-cluster resume 1) 3>&- &
	run -0 raft-bench -N 10
}
