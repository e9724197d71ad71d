#!/usr/bin/env bats
# queue.bats - a queue in threads and in event loops, at real members

load ../helpers

teardown() {
	[ "${#pids[@]}" -eq 0 ] || kill -9 "${pids[@]}" 2>/dev/null || :
	cluster_stop
}

setup() {
	pids=()
	cd "$BATS_TEST_TMPDIR" || return
}

# Whether each program has an entry after INDEX.
all_append_after() { # INDEX
	local name
	raft-dump --raw -i "$(($1 + 1)):" >newer
	for name in t0 epoll uv; do
		grep -q "^$name " newer || return
	done
}

# Wait until each has appended again.
all_go_on() {
	local last
	last=$(raft-dump --all --last=1 --format=%i)
	wait_for all_append_after "$last"
}

@test "queue: threads, epoll and libuv append once and in order while members fail" {
	cluster_start 3
	"$LIBRARY_TESTS/queue" threads >threads.out 3>&- &
	pids+=($!)
	for name in epoll uv; do
		"$LIBRARY_TESTS/queue-$name" >"$name.out" 3>&- &
		pids+=($!)
	done
	all_go_on
	old=$(leader_id)
	raft-cluster kill "$old"
	all_go_on
	raft-cluster restart "$old"
	# What this one has read, it may still pass on when it wakes up.
	old=$(leader_id)
	raft-cluster pause "$old"
	all_go_on
	raft-cluster resume "$old"
	all_go_on
	kill "${pids[@]}"
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
	pids=()

	raft-dump --format='%i %d\n' >log
	# Each writer's numbers count up from 1.
	awk '$3 != ++n[$2] { print "wrong: " $0; exit 1 }' log
	sed -n 's/^appended //p' ./*.out | sort -n | cmp - log
	for name in epoll uv; do
		sed -n 's/^followed //p' "$name.out" | cmp - <(grep " $name " log)
	done
}

@test "queue: each entry of a batch has its own key, conditions and outcome" {
	cluster_start 1 --max-entry-bytes=1024 "$STEADY"
	run -0 "$LIBRARY_TESTS/queue" mixed
	diff - <(printf '%s\n' "$output") <<-END
		plain ok
		large rejected
		quoted ok
		binary ok
		empty ok
		lease ok
		first ok
		second rejected
		guarded ok
		guarded-key ok
		takeover ok
		fenced rejected
		last ok
		flush: entry 1 of the request has 2000 bytes; at most 1024
		at-close ok
	END
	diff - <(raft-dump -J | jq -r '[.key, .data // .data_base64, .ttl_ms] | join("|")') <<-'END'
		owner|me|
		|gate|
		|plain|
		a"\ä|quoted|
		b|YQoA/w==|
		||
		l|lease|3600000
		once|first|
		|guarded|
		g|guarded-key|
		owner|takeover|
		|last|
		|at-close|
	END
}
