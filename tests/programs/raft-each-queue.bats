#!/usr/bin/env bats
# raft-each: slow jobs, --backoff, --grace, --pause and --new-key.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load queue

@test "queue: slow jobs behind many quick ones are spread over all workers" {
	start_worker -j4 --no-newline -- sh -c 'read -r job; [ "$job" = quick ] || { echo >>out; '"$WAIT"'; }'
	yes quick | head -n 400 | add
	wait_for queue '.left == 0'
	add slow slow slow slow slow
	wait_for has_lines 4
	touch go
	wait_for queue '.left == 0'
	[ "$(wc -l <out)" -eq 5 ]
	# The jobs that were returned have not counted as interrupted.
	raft-dump -k @each/g --raw >heads
	fails grep -E 'lost=|stopped=' heads
}

@test "queue: a single worker keeps the order although it returns jobs" {
	seq 300 | add
	each --drain --no-newline -- sh -c 'read -r n; echo "$n" >>out; [ $((n % 100)) -ne 50 ] || sleep 2'
	seq 300 | cmp - out
}

@test "queue: takes of many workers do not fail, and a take can be repeated" {
	local first name
	seq 200 | add
	each -j16 --drain --no-newline -- sh -c 'read -r n; echo "$n" >>out'
	sort -n out | cmp - <(seq 200)
	curl -fsS "$(url_of 1)/metrics" >metrics
	grep 'v1/take.*"200"' metrics
	# A worker that leaves does not wait for a renewal that it has sent. If the deletion
	# of its key comes first, that renewal fails.
	grep -vF 'method="POST",path="/v1/keys/{key}",status="412"' metrics >others
	run -1 grep -E '"(409|412)"' others

	first=$(raft-append -k jobs a b c | head -n 1)
	name=$(curl -fsS -d '' "$(url_of 1)/v1/workers/g?key=jobs" | jq -r .worker)
	for _ in 1 2; do
		curl -fsS -d '' "$(url_of 1)/v1/take/g?worker=$name&most=2" |
			holds -s "map(.index) == [null, $first, $first + 1]"
	done
}

@test "queue: with --backoff a job waits in the cluster, and its worker goes on" {
	add bad good
	start_worker --tries=3 --backoff=1h --no-newline -- sh -c 'job=$(cat); echo "$job" >>out; [ "$job" = good ]'
	wait_for has_lines 2
	wait_for queue '.left == 1 and .failed == 0'
	kill "$worker"
	ends_with 143 "$worker"
	run -124 timeout 2 raft-each -g g -k jobs --drain --no-newline -- sh -c 'cat >>out'
	[ "$(xargs <out)" = 'bad good' ]
	raft-each -g g --remove --force
	prints_nothing keys_of_jobs
}

@test "queue: the tries of --backoff are counted, never early, and leave no keys" {
	local index
	index=$(raft-append -k jobs always)
	add twice
	expect_status 1 each --drain --batch=2 --tries=3 --backoff=300ms,500ms -- sh -c '
		jobs=$(xargs); echo "$(date +%s%3N) $RAFT_INDEX $RAFT_KEY $jobs" >>out
		[ "$jobs" = twice ]'
	[ "$(cut -d ' ' -f 4- out | sort | paste -sd,)" = 'always,always,always twice,twice' ]
	grep " $index jobs always" out |
		awk 'NR > 1 && $1 - last < (NR == 2 ? 300 : 500) - 20 { exit 1 } { last = $1 } END { exit NR != 3 }'
	[ "$(failed .data)" = always ]
	raft-each -g g --drop --all
	prints_nothing keys_of_jobs
	run -125 each --backoff=1s --no-newline -- true
	run -125 each --tries=2 --backoff=2s,1s --no-newline -- true
	run -125 raft-each --latest --grace=1s -- true
}

@test "queue: with --grace, running jobs finish after SIGTERM, and no other starts" {
	seq 4 | add
	start_worker -j2 --grace=1h --no-newline -- sh -c 'n=$(cat); echo >>began; '"$WAIT"'; echo "$n" >>out'
	wait_for has_lines 2 began
	kill "$worker"
	sleep 1
	kill "$worker"
	touch go
	ends_with 143 "$worker"
	[ "$(wc -l <began) $(wc -l <out)" = '2 2' ]
	start_worker --grace=200ms --no-newline -- sh -c 'echo >>began; exec sleep 1000'
	wait_for has_lines 3 began
	kill "$worker"
	ends_with 143 "$worker"
	each --drain --no-newline -- sh -c 'awk 1 >>out'
	[ "$(sort out | xargs)" = '1 2 3 4' ]
}

@test "queue: a paused group starts nothing, and goes on with --resume" {
	run -3 raft-each -g g --pause
	run -3 raft-each -g g --resume
	add bad
	expect_status 1 each --drain --no-newline -- false
	raft-each -g g --pause
	raft-each -g g --pause
	raft-each -g g --retry
	add one
	start_worker --drain -j2 --no-newline -- sh -c 'awk 1 >>out'
	wait_for queue '.paused and .left == 2 and (.workers | length == 2)'
	raft-status --work | grep '2 left, paused'
	sleep 1.5
	[ ! -s out ]
	raft-each -g g --resume
	wait "$worker"
	[ "$(sort out | xargs)" = 'bad one' ]
	# Nothing is left, so it need not wait.
	raft-each -g g --pause
	each --drain --no-newline -- true
	raft-each -g g --remove
	prints_nothing keys_of_jobs
}

@test "queue: --new-key keeps the position, unless a worker is busy" {
	raft-append -k jobs2 early
	add one
	start_worker --no-newline -- sh -c 'awk 1 >>out; '"$WAIT"
	wait_for has_lines 1
	run -125 raft-each -g g -k 'jobs*' --new-key --drain --no-newline -- cat
	[[ $output == *'has busy workers'* ]]
	touch go
	wait_for queue '.left == 0'
	raft-append -k jobs2 two
	kill "$worker"
	ends_with 143 "$worker"
	run -125 raft-each -g g -k 'jobs*' --drain --no-newline -- cat
	[[ $output == *--new-key* ]]
	add three
	[ "$(raft-each -q -g g -k 'jobs*' --new-key --drain --no-newline -- awk 1 | tail -n 1)" = three ]
	raft-append -k jobs2 four
	[ "$(raft-each -g g -k 'jobs*' --drain --no-newline -- cat)" = four ]
	run -125 each --drain --no-newline -- cat
}

@test "queue: --drain looks behind entries that are no jobs, also after a retried one" {
	add a
	expect_status 1 each --drain --no-newline -- false
	raft-append -k jobs --delete
	add b
	raft-each -g g --retry
	[ "$(each --drain --no-newline -- cat)" = ab ]
	expect_status 1 raft-each -g all --drain --no-newline -- grep -q b
	add c
	raft-each -g all --retry
	[ "$(raft-each -g all --drain --no-newline -- cat)" = ac ]
}

@test "queue: a worker that joins a new group of its name begins anew" {
	add a
	start_worker --ttl=3s --no-newline -- sh -c 'awk 1 >>out'
	wait_for queue '.left == 0 and (.workers | length == 1)'
	kill -STOP "$worker"
	repeat_after 7 raft-each -g g --remove
	kill -CONT "$worker"
	wait_for has_lines 2
}

@test "queue: --newline makes each job one line" {
	add a ''
	printf 'b\n' | add -1
	[ "$(each --newline --drain -- sh -c 'while read -r x; do echo "<$x>"; done' | xargs)" = '<a> <> <b>' ]
	raft-append -k config c
	[ "$(raft-each --latest -k config --newline --drain -- wc -l)" -eq 1 ]
}

@test "queue: the output of a job keeps its order in one file" {
	add job job
	each --message --drain --no-newline -- \
		sh -c 'for i in $(seq 1 2 199); do echo $i; echo $((i + 1)) >&2; done' >out 2>&1
	cmp out <(seq 200; seq 200)
	add job
	each --message --drain --no-newline -- sh -c 'echo out; echo error >&2' >out 2>errors
	[ "$(cat out errors | xargs)" = 'out error' ]
}

@test "queue: with --message, lost output stops the worker, and its job keeps its result" {
	add a b c d
	run -125 bash -c 'trap "" XFSZ; ulimit -f 1
		raft-each -g g -k jobs --message --drain --no-newline -- seq 1000 >out 2>&1'
	for status in 0 3; do
		run -141 perl -e 'pipe R, W; close R; open STDOUT, ">&W"; open STDERR, ">&W"; exec @ARGV' \
			raft-each -g g -k jobs --message --tries=1 --drain --no-newline -- sh -c "echo lost; exit $status"
	done
	[ "$(failed '.data + .message')" = clost ]
	[ "$(each --drain --no-newline -- cat)" = d ]
}

# Print how many requests COMMAND sends.
requests() { # COMMAND [ARG...]
	ASAN_OPTIONS=detect_leaks=0 strace -o calls -e trace=sendto,sendmsg "$@" >out &&
		grep -c ' /v1/' calls
}

@test "queue: --failed, --retry and --drop need few requests, and change each job once" {
	local count
	needs_strace
	count=$(rounds 500 300) # One request changes up to 256 jobs.
	{ seq $((count - 1)); printf 'bin\0ary\n'; } | add
	expect_status 1 each --drain --batch=500 -- false 2>/dev/null
	[ "$(requests raft-each -g g --failed -J)" -le 50 ]
	holds -s "length == $count" out
	holds -s 'all(.key == "jobs" and .status == 1) and .[7].data == "8"' out
	[ "$(requests raft-each -g g --retry)" -le 50 ]
	prints_nothing raft-each -g g --failed -J
	each -j2 --drain --no-newline -- grep -a '' >>'done'
	tr '\0' - <'done' | sort -n | cmp - <(echo bin-ary; seq $((count - 1)))
	seq "$count" | add
	expect_status 1 each --drain --batch=500 -- false 2>/dev/null
	[ "$(requests raft-each -g g --drop --all)" -le 50 ]
	prints_nothing raft-dump --latest -k 'g/failed/*'
	prints_nothing keys_of_jobs
}

@test "queue: DELETE /v1/keys deletes all keys of its conditions, or none" {
	local a b keys
	a=$(raft-append -k a 1) b=$(raft-append -k b 2) keys=$(url_of 1)/v1/keys
	run -22 curl -fsS -X DELETE "$keys?if=a=$a&if=b=$a"
	run -22 curl -fsS -X DELETE "$keys"
	run -22 curl -fsS -X DELETE "$keys?if=@each/g=1"
	[ "$(raft-dump --latest --raw | xargs)" = '1 2' ]
	curl -fsS -X DELETE "$keys?if=a=$a&if=a=$a&if=b=$b&if=c=0"
	[ "$(raft-dump -y delete --format='%k\n' | xargs)" = 'a b' ]
}

@test "raft-each: a worker whose lease is deleted goes on with a new one" {
	raft-each -g g -k jobs --ttl=3s --no-newline -- sh -c 'cat >>out' 2>trace 3>&- &
	raft-append -k jobs one
	wait_for grep -q one out
	key=$(raft-dump --latest -k '@each/@workers/*' --format='%k\n')
	curl -fsS -X DELETE "$(url_of 1)/v1/keys/$key?reserved=1"
	raft-append -k jobs two
	wait_for grep -q two out
	grep 'trying again' trace
}

@test "raft-each: a worker on a host with a slash in its name does not count as lost" {
	needs_namespaces
	cluster_start 1
	raft-append --print=none -k jobs one
	timeout 60 unshare --map-root-user --uts python3 -c '
import os, socket, sys
socket.sethostname("a/b")
os.execvp("raft-each", sys.argv[1:])' raft-each -g g -k jobs -j3 --drain --no-newline -- \
		sh -c 'raft-dump --latest --format="%k\n" -k "@each/@workers/*" >>workers; sleep 3; echo >>runs'
	[ "$(wc -l <runs)" -eq 1 ]
	grep '^@each/@workers/g/a_b-' workers
}

@test "terminal: busy workers note an outlasted --timeout once, and do not blame the cluster" {
	add a b
	# The note comes later than a progress line would, and the job outlasts a redraw.
	echo 'until grep -qF "timeout(1)" screen; do sleep 0.1; done; sleep 0.5' >job
	TERM=xterm script -qec 'stty cols 100
		raft-each -g g -k jobs -j2 --timeout=3s --drain --no-newline -- sh job' /dev/null >screen
	[ "$(grep -cF 'timeout(1)' screen)" -eq 1 ]
	[[ $(<screen) != *'timeout(1)'*'waiting for the cluster'* ]]
}
