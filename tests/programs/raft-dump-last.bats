#!/usr/bin/env bats
# What raft-dump -n costs a member.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
}

bytes_read() {
	awk '$1 == "rchar:" { print $2 }' "/proc/$(<"$RAFT_CLUSTER_DIR/1.pid")/io"
}

@test "raft-dump -n: the member reads little more than for the same lines by -i" {
	local start by_count by_index
	seq -f %0200.0f 150000 | awk '{ print (NR % 1000 ? "busy=" : "rare=") $0 }' |
		raft-append --print=none -K=
	raft-dump -k rare -J | tail -n 100 >expected
	start=$(bytes_read)
	raft-dump -k rare -J -n 100 | cmp - expected
	by_count=$(($(bytes_read) - start))
	raft-dump -k rare -J -i "$(jq -s '.[0].index' expected):" | cmp - expected
	by_index=$(($(bytes_read) - start - by_count))
	echo "-n: $by_count, -i: $by_index"
	[ "$by_count" -le $((by_index * 3 / 2)) ]
}

@test "raft-dump -n: lines that are too large to hold are complete" {
	seq -f %0100000.0f 60 >lines
	raft-append --print=none <lines
	raft-dump -n 50 --raw | cmp - <(tail -n 50 lines)
}

# The bytes of the replies that raft-dump receives. Its output goes to `got'.
bytes_fetched() { # ARGUMENT...
	strace -f -qq -e trace=read,recvfrom,recvmsg -yy -o calls raft-dump "$@" >got
	awk '/^[0-9]+ +[a-z]+\([0-9]+<(TCP|UNIX)/ { sum += $NF } END { print sum + 0 }' calls
}

# Append bursts of many lengths, each for one key. Some are deletions.
append_bursts() { # SEED
	awk -v seed="$1" 'BEGIN {
		srand(seed)
		for (burst = 0; burst < 25; burst++) {
			key = substr("abcxxx", 1 + int(rand() * 6), 1)
			for (left = int(exp(rand() * 10)); left > 0; left--)
				printf "%s=%0200d\n", key, ++count
		}
	}' | raft-append --print=none -K=
	raft-append --print=none -k a last
	raft-append -k a --delete >/dev/null
}

# bats test_tags=full
@test "raft-dump -n: it equals tail, and fetches little, wherever the entries lie" {
	local seed=${SEED:-$RANDOM} key count until bytes last
	echo "SEED=$seed"
	needs_strace
	RANDOM=$seed
	seq -f %0200.0f 20000 | raft-append --print=none -k c
	append_bursts "$seed"
	append_bursts "$((seed + 1))"
	seq 50000 | raft-append --print=none -k x
	last=$(raft-append --print=index -k b last)
	for _ in $(seq 30); do
		key=$(printf '%s\n' a b c '*' none | sed -n "$((RANDOM % 5 + 1))p")
		count=$((RANDOM % 2 ? 10 : 1 + RANDOM % 2 ** (RANDOM % 13)))
		until=$(raft-dump -i "$((RANDOM * last / 32768 + 1)):" --format='%T\n' | head -n 1)
		set -- -k "$key" -J
		((RANDOM % 2)) || set -- "$@" --until="$until"
		bytes=$(bytes_fetched "$@" -n "$count")
		echo "$* -n $count: $bytes bytes"
		raft-dump "$@" | tail -n "$count" | cmp - got
		((bytes > 0 && bytes < 200000 + 3000 * count))
	done
}

# bats test_tags=full
@test "raft-dump -n: many deletions after the last entries take few requests" {
	needs_strace
	seq 5000 | sed 's|.*|s/&=&|' | raft-append --print=none -K=
	seq 5000 | sed 's|.*|{"type":"delete","key":"s/&"}|' | raft-append --print=none -J
	strace -f -s 20 -e trace=sendto,sendmsg,write,writev -o calls raft-dump -k 's/*' -n 10 --raw >got
	raft-dump -k 's/*' --raw | tail | cmp - got
	(($(grep -c 'GET /v1' calls) > 1 && $(grep -c 'GET /v1' calls) < 40))
}
