#!/usr/bin/env bats
# An entry with a number in a session is applied once, whatever happens.

load helpers
load sessions

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ ! -e joined.pid ] || kill -9 "$(cat joined.pid)" || true
	cluster_stop
}

# POST BODY under KEY to member ID; the status to $status, the body to
# ./body, the headers to ./headers. A member that has just started may know no
# leader yet, and does nothing then.
post() { # ID KEY BODY [QUERY]
	wait_for is_taken "$@"
}

is_taken() { # ID KEY BODY [QUERY]
	status=$(curl -sS -m 120 -o body -D headers -w '%{http_code}' \
		-H "Idempotency-Key: $2" --data-binary "$3" \
		"$(url_of "$1")/v1/log${4-}") && [ "$status" != 503 ]
}

# The index in the reply, once more replayed or not.
index() {
	sed -n 's/^Raft-Index: \([0-9]*\).*/\1/p' headers
}

replayed() {
	grep -q '^Idempotency-Replayed: true' headers
}

# A problem of this kind, without an effect.
problem() { # STATUS KIND [OUTCOME]
	[ "$status" = "$1" ] || return
	holds ".type == \"/v1/problems/$2\" and .status == $1 and
		.outcome == \"${3:-none}\" and .hint != null" body
}

# Some member that runs.
one_up() {
	local id url
	while read -r id url; do
		curl -sS -o livez "$url/livez" 2>err && break
	done <"$RAFT_CLUSTER_DIR/members"
	printf '%s\n' "$id"
}

again() { # INDEX: the same as ever, by any member
	local id
	raft-status --wait=leader
	for id in 1 2 3; do
		curl -sS -o livez "$(url_of $id)/livez" 2>err || continue
		post $id s/1 one
		[ "$status" = 200 ]
		[ "$(index)" = "$1" ]
		replayed
		[ "$(cat body)" = "$1" ]
	done
}

answers_again() { # URL INDEX
	curl -sS -D headers -H 'Idempotency-Key: s/1' --data-binary one \
		"$1/v1/log" >body || return
	! grep -q '^HTTP/1.1 50[34]' headers || return "$NOT_YET"
	replayed && [ "$(index)" = "$2" ]
}

@test "C1: a retry after a lost answer has the same answer, wherever" {
	local first
	cluster_start 3 --trailing-entries=0 "$STEADY"
	post 1 s/1 one
	[ "$status" = 200 ]
	run ! replayed
	first=$(index)
	again "$first"
	raft-cluster kill leader
	again "$first"
	raft-cluster up -n 3
	again "$first"
	raft-cluster kill all
	raft-cluster up -n 3
	again "$first"
	# From a snapshot, with the entry compacted.
	raft-append more
	for id in 1 2 3; do
		curl -sS -d '' "$(url_of $id)/v1/snapshots" | holds .index
	done
	raft-cluster kill all
	raft-cluster up -n 3
	wait_for compacted_by 1 "$first"
	again "$first"
	[ "$(raft-dump --raw)" = "one
more" ]
}

@test "C1: nor do other members forget, the first ones gone" {
	local first id port
	cluster_start 3 --trailing-entries=0 --snapshot-logs-since-last=50 "$STEADY"
	post 1 s/1 one
	first=$(index)
	seq 200 | raft-append --print=none
	for id in 1 2 3; do
		wait_for compacted_by $id "$first"
	done
	port=$(free_port)
	raft-node serve -D joined --id=4 -l "127.0.0.1:$port" \
		--join="$(url_of 1)" 2>trace 3>&- &
	echo $! >joined.pid
	export RAFT_ENDPOINTS=$RAFT_ENDPOINTS,http://127.0.0.1:$port
	wait_for is_kind 4 voter
	grep 'installed the snapshot' trace
	for id in 1 2 3; do
		repeat_after 7 raft-member remove $id
	done
	raft-cluster kill all
	repeat_after "$NOT_YET" answers_again "http://127.0.0.1:$port" "$first"
	[ "$(raft-dump --raw | grep -c one)" -eq 1 ]
}

@test "session: a number used for another entry is 422, and nothing is done" {
	cluster_start 3 "$STEADY"
	post 1 s/1 $'a\nb\nc' '?split=lines'
	[ "$status" = 200 ]
	post 2 s/2 other
	problem 422 key-reused
	holds '.detail | contains("number 2 of session s")' body
	post 3 s/1 $'a\nb\nother\nnew' '?split=lines'
	problem 422 key-reused
	post 1 s/0 $'new\na' '?split=lines'
	[ "$status" = 400 ]
	# A new one before a used one does not slip in.
	post 1 t/2 two
	post 1 t/1 $'one\nother' '?split=lines'
	problem 422 key-reused
	post 1 t/1 $'one\ntwo\nthree' '?split=lines'
	[ "$status" = 200 ]
	run ! replayed
	[ "$(raft-dump --raw)" = "a
b
c
two
one
three" ]
}

@test "session: what went in between others' is replayed from its start" {
	local i
	cluster_start 1
	for i in $(seq 20); do
		post 1 "s/$i" "$i"
		post 1 "t/$i" other
	done
	post 1 s/1 "$(seq 20)" '?split=lines'
	[ "$status" = 200 ]
	replayed
	[ "$(wc -l <body)" -eq 20 ]
}

# Whether the log of member ID ends at INDEX.
ends_at() { # ID INDEX
	[ "$(field_of "$1" last)" -eq "$2" ]
}

@test "session: a replay of what is under way waits for it" {
	local leader id last
	cluster_start 3 --election-timeout-min=30s --election-timeout-max=33s
	raft-status --wait=healthy
	leader=$(leader_id)
	for id in 1 2 3; do
		[ $id = "$leader" ] || raft-cluster pause $id
	done
	last=$(field_of "$leader" last)
	(post "$leader" s/1 one && printf '%s ' "$status" && index) >first &
	wait_for ends_at "$leader" $((last + 1))
	for id in one other; do
		mkdir $id
		(cd $id && post "$leader" s/1 $id && echo "$status" >code) &
	done
	mkdir part
	(cd part && post "$leader" s/1 $'other\nnew' '?split=lines' &&
		echo "$status" >code) &
	wait_for ends_at "$leader" $((last + 5)) # All of it is in the log.
	for id in 1 2 3; do
		raft-cluster resume $id
	done
	wait
	cd one
	[ "$(cat code)" = 200 ]
	[ "200 $(index)" = "$(cat ../first)" ]
	replayed
	cd ../other
	status=$(cat code)
	problem 422 key-reused
	# The truth about one that was refused in the middle.
	cd ../part
	status=$(cat code)
	problem 422 key-reused partial
	holds '.detail | contains("1 of 2 were applied")' body
	[ "$(raft-dump --raw)" = "one
new" ]
}

@test "C2: an expired session is 410, never a second apply" {
	local before
	cluster_start 3 --trailing-entries=0 "$STEADY"
	post 1 old/1 one
	[ "$status" = 200 ]
	raft-append --session=slow --print=none line
	begin_sessions 10000
	before=$(raft-dump --raw | wc -l)
	[ "$before" -eq 10002 ]
	post 1 old/1 one
	problem 410 session-expired
	post 1 old/2 two
	problem 410 session-expired
	raft-cluster kill leader
	raft-status --wait=leader
	post "$(one_up)" old/1 one
	problem 410 session-expired
	raft-cluster up -n 3
	for id in 1 2 3; do
		curl -sS -d '' "$(url_of $id)/v1/snapshots" | holds .index
	done
	raft-cluster kill all
	raft-cluster up -n 3
	post 2 old/1 one
	problem 410 session-expired
	run -0 curl -sS --retry 20 "$(url_of 2)/v1/sessions/old"
	[[ $output == *session-expired*'"status":410'* ]]
	post 2 many-9999/1 x
	[ "$status" = 200 ]
	replayed
	run -7 --separate-stderr raft-append --session=slow line two
	[ -z "$output" ]
	[[ $stderr == "raft-append: "*"session slow has expired"* ]]
	[[ ${stderr_lines[1]} == *"new session"* ]]
	[ "$(raft-dump --raw | wc -l)" -eq "$before" ]
}

@test "session: raft-append whose own one expires goes on in another" {
	local append
	cluster_start 1
	mkfifo lines
	raft-append <lines >indexes 3>&- &
	append=$!
	exec 6>lines
	echo early >&6
	wait_for test -s indexes
	(begin_sessions 10001 6>&-)
	echo late >&6
	echo last >&6
	exec 6>&-
	wait $append
	[ "$(raft-dump --raw | grep -v x)" = "early
late
last" ]
	[ "$(wc -l <indexes)" -eq 3 ]
}

@test "session: --resume continues after an expiry only if the log shows where" {
	local name
	cluster_start 1 --sync=off
	raft-append --resume=forgotten --print=none f1
	raft-forget --yes --before="$(raft-append x)"
	raft-append --resume=grown --print=none g1 g2
	raft-append --resume=delayed --in=1h --print=none d1
	# As after a run that was killed before it could write its file.
	raft-append --resume=killed --print=none k1
	cp killed stale
	raft-append --resume=killed --print=none k1 k2
	mv stale killed
	seq 20000 | sed 's/.*/x/' | raft-append --print=none
	begin_sessions 10000
	cp grown stale
	raft-append --resume=grown --print=none g1 g2 g3
	raft-append --resume=grown --print=none g1 g2 g3 g4
	raft-append --resume=stale --print=none g1 g2 g3 g4 g5
	raft-append --resume=delayed --in=0s --print=none d1 d2
	for name in forgotten killed; do
		run -7 raft-append --resume=$name "${name:0:1}"{1,2,3}
		[[ $output == *'has expired'* ]]
	done
	wait_for eval 'raft-dump --raw | grep -x d2'
	[ "$(raft-dump --raw | grep -v x | xargs)" = 'g1 g2 k1 k2 g3 g4 g5 d2' ]
	# The message has the way on.
	run -7 raft-append --resume=forgotten f1 f2
	eval "printf $(sed -n 's/.*from line 2 on: printf //p' <<<"$output")"
	raft-append --resume=forgotten f1 f2
	[ "$(raft-dump --raw | grep f)" = f2 ]
}

@test "session: after an expiry, --resume reads other keys only if its key has changed" {
	needs_strace
	cluster_start 1 --sync=off
	raft-append --resume=same -k k/same 1
	raft-append --resume=changed -k k/a 1
	sed -i '/^key /d' changed
	raft-append --resume=changed -k k/b 1 2
	sed -i '/^key /d' changed
	expire_behind_others
	downloads_little raft-append --resume=same -k k/same 1 2
	raft-append --resume=changed -k k/a 1 2 3
	[ "$(raft-dump -k 'k/*' --format='%k=%d ')" = 'k/same=1 k/a=1 k/b=2 k/same=2 k/a=3 ' ]
}

@test "session: --resume completes an unconfirmed fragment that came after an expiry" {
	needs_strace
	cluster_start 1 --sync=off
	raft-append --resume=ck <<<first
	begin_sessions 10001
	run -137 killed_at_rename 3 raft-append --resume=ck < <(printf 'first\nhalf')
	printf 'first\nhalf and half\n' | raft-append --resume=ck
	[ "$(raft-dump --raw | grep -v x | paste -sd,)" = 'first,half,half and half' ]
}

@test "session: after an expiry, --resume continues only if the number of an unconfirmed fragment is free" {
	local name
	needs_strace
	cluster_start 1 --sync=off
	for name in free taken; do
		raft-append --resume=$name <<<$name
		cp $name $name.other
		run -137 killed_at_rename 2 raft-append --resume=$name --if=none=1 < <(printf '%s\nhalf' $name)
		grep pending $name
	done
	printf 'taken\nhalf and half\n' | raft-append --resume=taken.other
	begin_sessions 10001
	printf 'free\nhalf of it' | raft-append --resume=free
	run -7 raft-append --resume=taken < <(printf 'taken\nhalf and half\n')
	[[ $output == *'has expired'* ]]
	[ "$(raft-dump --raw | grep -v x | paste -sd,)" = 'free,taken,half and half,half of it' ]
}

@test "session: locks and workers use one for many writes" {
	cluster_start 1 --sync=off
	seq 100 | raft-append -k jobs --print=none
	run raft-each -k jobs -g g --drain --no-newline -- false
	[ "$(raft-each -g g --failed | grep -c .)" -ge 100 ]
	raft-lock L -- true
	curl -fsS "$(url_of 1)/metrics" | grep '^raftkit_sessions_recent.* [1-9]'
	curl -fsS "$(url_of 1)/v1/log?all=1&keys=1" >lines
	holds -s 'map(select(.key == "@lock/L")) | map(.seq) == [1, 2] and
		.[0].session == .[1].session' lines
	holds -s 'map(select((.key // "jobs") != "jobs") | .session) |
		length > 100 and (unique | length) < length / 8' lines
}

@test "session: raft-append --resume outlives all there is to kill" {
	local i append before count
	count=$(rounds 100000 50000)
	cluster_start 3 --snapshot-logs-since-last=2000 --trailing-entries=0
	seq "$count" >input
	acknowledged() {
		grep -s '^acknowledged [1-9]' ck || true
	}
	# One that has reached no member yet soon gives up when all are away.
	goes_on() {
		[ "$(acknowledged)" != "$before" ] || ! kill -0 "$append"
	}
	for i in 1 2 3 4 5 6; do
		before=$(acknowledged)
		raft-append --resume=ck -w 64 --print=none <input 2>err &
		append=$!
		wait_for goes_on
		case $i in
		1 | 4) kill -9 $append || true ;;
		2) raft-cluster kill leader ;;
		3) raft-cluster kill all; kill -9 $append || true ;;
		5) raft-cluster kill all ;;
		esac
		raft-cluster up -n 3
		wait $append || [ $? -eq 137 ]
	done
	raft-append --resume=ck --print=none <input
	grep -q "^acknowledged $count\$" ck
	raft-dump --raw | cmp - input
	wait_for compgen -G "$RAFT_CLUSTER_DIR/1/snapshot/*.json"
	down_with input
}

@test "session: first runs at once with one new resume file share a session" {
	local run
	cluster_start 1
	for run in $(seq 20); do
		seq "$run"000 "$run"009 >>input
		for _ in 1 2 3 4; do
			seq "$run"000 "$run"009 |
				raft-append --resume="$run" --print=none 3>&- &
		done
		wait
	done
	run ! compgen -G '*.new'
	raft-dump --raw | cmp - input
}

@test "session: raft-append refuses a torn resume file, not what is aside" {
	local bytes
	cluster_start 1
	seq 12345 | raft-append --session=torn --resume=whole --print=none
	seq 12350 >input
	for bytes in 0 10 25 60 $(($(stat -c %s whole) - 1)); do
		head -c "$bytes" whole >ck
		run -9 --separate-stderr raft-append --resume=ck <input
		[[ $stderr == *"was not written by --resume"* ]]
	done
	cp whole ck
	head -c 30 whole >ck.new
	raft-append --resume=ck --print=none <input
	raft-dump --raw | cmp - input
}

@test "session: a bad name exits 2 and leaves no resume file" {
	local name
	for name in '' 'a b' "$(printf '%065d' 0)"; do
		run -2 raft-append --session="$name" --resume=ck line
		[ ! -e ck ]
	done
}

@test "session: other input under the same numbers exits 7, says where" {
	cluster_start 1
	seq 1000 | raft-append --session=s --print=none
	seq 1000 | sed 's/^700$/other/' >input
	run -7 --separate-stderr raft-append --session=s --print=none <input
	[[ $stderr == "raft-append: line 700: number 700 of session s"* ]]
	[ "$(raft-dump --raw | wc -l)" -eq 1000 ]
}
