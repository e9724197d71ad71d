#!/usr/bin/env bats
# A read of the entries that retention keeps outlasts its steps, and harms nobody.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

forget_all() {
	repeat_after 7 raft-forget --yes -q -t 0 --before="$(raft-append -k logs/web last)"
}

# Leave COUNT entries of the key `ledger' only as copies. The file `lines' has their data.
keep_ledger() { # COUNT WIDTH [OPTION...]
	cluster_start 1 '--keep=logs/*=30d,20GiB' "${@:3}"
	seq -f "%0$2.0f" "$1" >lines
	raft-append --print=none -k ledger <lines
	forget_all
}

metric() { # NAME
	curl -sS "$RAFT_ENDPOINTS/metrics" | awk -v name="$1" '$1 == name { print $2 }'
}

holds_more_than() { # BYTES
	[ "$(metric raftkit_http_request_memory_bytes)" -gt "$1" ]
}

holds_less_than() { # BYTES
	[ "$(metric raftkit_http_request_memory_bytes)" -lt "$1" ]
}

has_only_copies_of_logs() {
	raft-dump -q --all -J -k 'logs/*' | jq -s . | holds 'all(.repeat != null)'
}

# Pass on one line, and the rest once the file `go' exists.
stall() {
	local line
	read -r line && echo "$line" && touch stalled && wait_for test -e go && cat
}

@test "kept reads: a stalled reader outlasts steps of retention, and a lock survives both" {
	local readers=() name
	keep_ledger 20000 1000
	raft-lock --ttl=3s held -- sh -c 'touch held; until [ -e go2 ]; do sleep 0.1; done' 3>&- &
	lock=$!
	wait_for test -e held
	for name in dump curl; do
		rm -f stalled
		case $name in
		dump) raft-dump -q -k ledger --raw ;;
		curl) curl -sS "$RAFT_ENDPOINTS/v1/log?key=ledger&raw" ;;
		esac 3>&- | stall >"$name" 3>&- &
		readers+=($!)
		wait_for test -e stalled
	done
	echo newer | tee -a lines | raft-append --print=none -k ledger
	forget_all
	forget_all
	touch go
	wait "${readers[@]}"
	touch go2
	wait "$lock"
	head -n 20000 lines | cmp - dump
	head -n 20000 lines | cmp - curl
}

@test "kept reads: a step that may remove unread entries ends the read with an error" {
	cluster_start 1 '--keep=logs/*=30d,20GiB --keep=brief=1s'
	seq -f %01000.0f 20000 >lines
	raft-append --print=none -k logs/web <lines
	raft-append --print=none -k brief 1 2
	wait_for has_only_copies_of_logs
	(raft-dump -q -k 'logs/*' --raw || echo $? >status) 3>&- | stall >out 3>&- &
	wait_for test -e stalled
	forget_all
	touch go
	wait $!
	[ "$(<status)" = 3 ]
	head -c "$(wc -c <out)" lines | cmp - out
}

@test "kept reads: a directory whose member forgets meanwhile is not called damaged" {
	keep_ledger 20000 1000
	(raft-dump -q -k ledger --raw "$RAFT_CLUSTER_DIR/1" 2>err || echo $? >status) 3>&- |
		stall >out 3>&- &
	wait_for test -e stalled
	forget_all
	touch go
	wait $!
	cat err
	[ "$(<status)" = 3 ]
	grep 'were forgotten during the read' err
	head -c "$(wc -c <out)" lines | cmp - out
}

@test "kept reads: a follower that falls behind goes on if nothing of its key can be missing" {
	cluster_start 1 '--keep=logs/*=30d,20GiB'
	seq -f %01000.0f 20000 >lines
	raft-append --print=none -k ledger <lines
	last=$(raft-dump -J -n 1 | jq .index)
	raft-dump -q -f -k ledger -i "2:$last" --raw 3>&- | stall >out 3>&- &
	wait_for test -e stalled
	forget_all
	touch go
	wait $!
	cmp lines out
}

@test "kept reads: the list of copies is charged to the request, until its client leaves" {
	keep_ledger 100000 100
	holds_less_than 1000000
	exec 5<>"/dev/tcp/127.0.0.1/${RAFT_ENDPOINTS##*:}"
	printf 'GET /v1/log?key=ledger HTTP/1.1\r\nHost: localhost\r\n\r\n' >&5
	wait_for holds_more_than 2400000
	exec 5>&-
	wait_for holds_less_than 1000000
}

@test "kept reads: a range is refused once an entry of it may have expired" {
	local first
	cluster_start 1 '--keep=audit=1d --keep=logs/*=30d,20GiB'
	first=$(raft-append -k audit 1)
	raft-append --print=none -k audit 2 3
	forget_all
	[ "$(raft-dump -k audit -i "$first:" --raw | xargs)" = '1 2 3' ]
	# The next step of the age has not removed the copies yet, but might have.
	raft-cluster down
	sed -i 's/audit=1d/audit=1s/' "$RAFT_CLUSTER_DIR/options"
	sleep 1
	raft-cluster up
	run -3 raft-dump -k audit -i "$first:"
}

@test "raft-forget: spares what no setting limits, and its dry run says how much" {
	cluster_start 1 '--keep=logs/*=30d,20GiB'
	seq 1500 | raft-append --print=none -k orders
	seq 100 | raft-append --print=none -k logs/web
	run -0 --separate-stderr raft-forget -n --keep=1KiB
	[[ $output == 'would forget'* && $stderr == *'keep spares 1,500 of the entries'* ]]
	raft-forget -n -J --force --keep=1KiB | holds '.spared == 1500'
	repeat_after 7 raft-forget -q --force --keep=1KiB
	raft-dump -q -k orders --raw | cmp - <(seq 1500)
	[ "$(raft-dump -q -k logs/web --raw | wc -l)" -lt 20 ]
	# The manual's way to remove them on purpose.
	echo --keep=orders=forever,20GiB >>"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
	forget_all
	[ "$(raft-dump -q -k orders --raw)" = '' ]
}

@test "raft-snapshot: extract prints the stored lines, and warns of copies" {
	cluster_start 1 --keep=ledger=forever
	raft-append --print=none -k ledger '"key":"@kept"' second
	raft-snapshot save -q snap
	run -0 --separate-stderr raft-snapshot extract snap
	[ "$stderr" = '' ]
	forget_all
	raft-snapshot save -q snap
	run -0 --separate-stderr raft-snapshot extract snap
	[[ $stderr == *'printed as copies'*'raft-dump -J'* ]]
	[ "$output" = "$(raft-dump --all -J snap)" ]
}

restart_with() { # OPTION...
	printf '%s\n' "$@" >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
	raft-status --wait=leader
}

# Keep `audit/main', whose first entry is $seen, and remove the next entry, of `audit/other'.
leave_gap() {
	cluster_start 1 '--keep=audit/main=forever --keep=audit/*=forever,1GiB'
	seen=$(raft-append -k audit/main seen)
	raft-append --print=none -k audit/other gone newest
	raft-append --print=none -k audit/main unseen
	repeat_after 7 raft-forget --yes -q --before="$(raft-append last)"
	run -3 raft-dump -k 'audit/*' -i $((seen + 1)):
}

@test "kept reads: a loosened rule does not hide a gap, and covers what it has cut itself" {
	local later
	leave_gap
	restart_with '--keep=audit/*=forever'
	run -3 raft-dump -k 'audit/*' -i $((seen + 1)):
	later=$(raft-append -k audit/main later)
	raft-append --print=none -k audit/other a b
	repeat_after 7 raft-forget --yes -q --before="$(raft-append last)"
	run -3 raft-dump -k 'audit/*' -i $((seen + 1)):
	[ "$(raft-dump -k 'audit/*' -i $((later + 1)): --raw | xargs)" = 'a b' ]
	raft-dump --latest -k @keep --raw | holds '.settings | length == 2'
}

@test "kept reads: a change of the rules for other keys reports no gap" {
	leave_gap
	restart_with --keep=audit/main=forever '--keep=audit/*=forever' --keep=new=1d
	[ "$(raft-dump -k audit/main -i $((seen + 1)): --raw)" = unseen ]
	repeat_after 7 raft-forget --yes -q --before="$(raft-append last)"
	[ "$(raft-dump -k audit/main -i $((seen + 1)): --raw)" = unseen ]
}

@test "kept reads: a malformed record of the rules proves nothing" {
	leave_gap
	curl -fsS -o /dev/null -X PUT -d nonsense "$RAFT_ENDPOINTS/v1/keys/@keep?reserved=1"
	run -3 raft-dump -k audit/main -i $((seen + 1)):
}
