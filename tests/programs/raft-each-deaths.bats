#!/usr/bin/env bats
# raft-each: a lease ends early if its worker is proven dead, and only then.
#
# Each lease is for an hour, so a job that runs again has not waited for it.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load queue

# Each run adds a line to `out': the job, the command's process, and the worker's.
HOLD='echo "$(cat) $$ $(ps -o ppid= $PPID)" >>out; exec sleep 1000'

start_holder() {
	start_worker --ttl=1h --no-newline -- sh -c "$HOLD"
}

# The number of leases.
has_workers() { # COUNT
	queue ".workers | length == $1"
}

# Kill the worker of a run, its guard and its command, so that none can tell the cluster.
kill_run() { # LINE-NUMBER
	local command guard owner
	read -r _ command owner < <(sed -n "$1p" out)
	guard=$(($(ps -o ppid= "$command")))
	kill -STOP "$owner" "$guard"
	kill -KILL "$command" "$guard" "$owner"
}

# Print the name of each worker's FIFO, which exists or not.
fifos() {
	local key
	for key in $(raft-dump --latest -k '@each/@workers/*' --format='%k\n'); do
		echo /dev/shm/raftkit-*-"${key##*/}"-*
	done
}

has_fifos() { # COUNT
	[ "$(fifos | grep -cv '[*]')" = "$1" ]
}

# A worker joins, waits for a job, and leaves; the only lease stays.
lease_stays() {
	local fifo
	fifo=$(fifos)
	start_worker --no-newline -- true
	wait_for has_workers 2
	sleep 0.5
	kill "$worker"
	ends_with 143 "$worker"
	has_workers 1
	[ "$(fifos)" = "$fifo" ]
}

@test "deaths: an idle worker gets the job of a killed one, whichever has joined first" {
	start_holder
	wait_for has_workers 1
	start_holder
	wait_for has_workers 2
	add a
	wait_for has_lines 1
	kill_run 1
	wait_for has_lines 2
	start_holder
	add b
	wait_for has_lines 3
	start_holder
	wait_for has_workers 3
	kill_run 3
	wait_for has_lines 4
	[ "$(cut -d ' ' -f 1 out | xargs)" = 'a a b b' ]
	has_workers 2
}

@test "deaths: a job that has lost a worker before waits for the lease" {
	add a
	start_holder
	wait_for has_lines 1
	start_holder
	wait_for has_workers 2
	kill_run 1
	wait_for has_lines 2
	start_holder
	wait_for has_workers 2
	kill_run 2
	# The idle worker removes the dead one's FIFO.
	wait_for has_fifos 1
	has_workers 2
	has_lines 2
}

@test "deaths: a worker that joins gets the jobs of all that were killed before" {
	local fifo
	start_worker -j 8 --ttl=1h --no-newline -- sh -c "$HOLD"
	seq 8 | add
	wait_for has_lines 8
	fifos >before
	kill -STOP "$worker"
	# shellcheck disable=SC2046 # Each is a pid.
	kill -STOP $(cut -d ' ' -f 3- out)
	for line in $(seq 8); do kill_run "$line"; done
	kill -KILL "$worker"
	has_workers 8
	[ "$(each --drain --no-newline -- awk 1 | sort | xargs)" = '1 2 3 4 5 6 7 8' ]
	while read -r fifo; do [ ! -e "$fifo" ]; done <before
}

@test "deaths: any of many workers is missed, while others come and go" {
	local round pids=()
	for round in $(seq 12); do
		start_holder
		pids+=("$worker")
	done
	wait_for has_workers 12
	kill "${pids[@]:0:4}"
	wait_for has_workers 8
	for round in $(seq 6); do
		add "$round"
		wait_for has_lines $((2 * round - 1))
		kill_run $((2 * round - 1))
		wait_for has_lines $((2 * round))
		start_holder
	done
	wait_for has_workers 8
	[ "$(cut -d ' ' -f 1 out | xargs)" = '1 1 2 2 3 3 4 4 5 5 6 6' ]
}

@test "deaths: a job that kills its worker is set aside" {
	add poison
	for round in 1 2 3; do
		start_worker --ttl=3s --no-newline -- sh -c "$HOLD"
		wait_for has_lines "$round"
		kill_run "$round"
	done
	run -1 each --drain --no-newline -- cat
	[ "$(failed .reason)" = 'worker lost' ]
}

@test "deaths: a worker that is stopped keeps its lease" {
	add a
	start_holder
	wait_for has_lines 1
	kill -STOP "$worker"
	lease_stays
	kill_run 1
	[ "$(each --drain --no-newline -- cat)" = a ]
}

@test "deaths: a raft-each that is killed alone keeps its lease until its command has ended" {
	add a
	start_worker --ttl=1h --no-newline -- sh -c 'trap "sleep 3; echo ended >>out; exit" TERM
		echo began >>out; sleep 1000 & wait'
	wait_for has_lines 1
	kill -KILL "$worker"
	each --drain --no-newline -- sh -c 'echo again >>out'
	[ "$(xargs <out)" = 'began ended again' ]
}

@test "deaths: without the FIFO, or with another file in its place, the lease stays" {
	local fifo
	add a
	start_holder
	wait_for has_lines 1
	fifo=$(fifos)
	rm "$fifo"
	kill_run 1
	lease_stays
	touch "$fifo"
	lease_stays
	mkfifo fifo
	ln -sf "$PWD/fifo" "$fifo"
	lease_stays
	rm "$fifo"
}

@test "deaths: a worker whose FIFO is removed lives on, although another has it open" {
	local fifo
	add a
	start_holder
	wait_for has_lines 1
	fifo=$(fifos)
	start_holder
	wait_for has_workers 2
	wait_for eval "ls -l /proc/$worker/fd | grep -F '$fifo'"
	rm "$fifo"
	kill_run 1
	wait_for eval "! ls -l /proc/$worker/fd | grep -F '$fifo'"
	has_workers 2
}

# bats test_tags=full
@test "deaths: the FIFO of another user proves nothing" {
	local fifo
	add a
	start_holder
	wait_for has_lines 1
	fifo=$(fifos)
	kill_run 1
	chmod 666 "$fifo"
	chown 61001 "$fifo" || skip 'only root can act as other users'
	lease_stays
	chown "$UID" "$fifo"
	[ "$(each --drain --no-newline -- cat)" = a ]
}

# bats test_tags=full
@test "deaths: a FIFO that is seen through an overlay proves nothing" {
	needs_namespaces
	add a
	start_holder
	wait_for has_lines 1
	add b
	mkdir top
	unshare --map-root-user --mount sh -ec 'mount -t tmpfs none top; mkdir top/upper top/work
		mount -t overlay -o lowerdir=/dev/shm,upperdir=top/upper,workdir=top/work none /dev/shm
		exec raft-each -g g -k jobs --no-newline -- cat' >other 3>&- &
	wait_for grep -q b other
	sleep 0.5
	kill $!
	ends_with 143 $!
	[ "$(<other)" = b ]
	has_workers 1
}

@test "deaths: a worker reports its last jobs before it closes its FIFO" {
	needs_strace
	add a
	strace -f -s 200 -e trace=unlink,unlinkat,sendto,sendmsg,write,writev -o calls \
		raft-each -g g -k jobs --drain --no-newline -- true
	grep -E 'POST /v1/take|unlink.*/dev/shm/raftkit' calls >order
	grep -q POST order
	tail -n 1 order | grep unlink
}

@test "deaths: workers need no /dev/shm, and none that they can write" {
	local setup
	needs_namespaces
	for setup in 'mount -t tmpfs -o ro none /dev/shm' \
		'touch null; mount --bind /dev/null null; mount -t tmpfs none /dev; touch /dev/null; mount --bind null /dev/null'; do
		add a
		run -0 unshare --map-root-user --mount sh -ec "$setup; raft-each -g g -k jobs --drain --no-newline -- cat"
		[ "$output" = a ]
	done
}

@test "deaths: a worker that ends normally leaves no file, and its command gets no FIFO" {
	local fifo
	add a
	start_worker -j 3 --no-newline -- sh -c 'ls -l /proc/$$/fd >descriptors; echo >>out'
	wait_for has_lines 1
	wait_for has_workers 3
	wait_for eval '[ "$(fifos | grep -vc "\*")" = 3 ]'
	fifos >before
	kill "$worker"
	ends_with 143 "$worker"
	while read -r fifo; do [ ! -e "$fifo" ]; done <before
	run -1 grep /dev/shm/raftkit- descriptors
}

@test "deaths: a worker removes the FIFOs of others only if they are dead, and an hour old" {
	local name=/dev/shm/raftkit-test-$BASHPID-$RANDOM fifo
	mkfifo "$name"-{old,new,open}
	exec 4<>"$name-open"
	touch -d '61 minutes ago' "$name"-{old,open}
	touch -d '59 minutes ago' "$name-new"
	each --drain --no-newline -- true
	[ ! -e "$name-old" ]
	rm "$name"-{new,open}

	# So a FIFO must stay new for as long as its worker lives.
	add a
	start_holder
	wait_for has_lines 1
	fifo=$(fifos)
	touch -d '61 minutes ago' "$fifo"
	wait_for eval "find '$fifo' -mmin -1 | grep ."
	kill_run 1
	raft-each -g other -k none --drain --no-newline -- true
	has_workers 1
	[ "$(each --drain --no-newline -- cat)" = a ]
}

@test "deaths: a client with only the keys of its group ends a lease, too" {
	cluster_stop
	rm -r "$RAFT_CLUSTER_DIR"
	SAFE=1 cluster_start 1
	raft-cert -q client "$RAFT_TLS" web --keys="g,g/*,jobs"
	add a
	start_holder
	wait_for has_lines 1
	kill_run 1
	[ "$(RAFT_TLS=$RAFT_TLS/web each --drain --no-newline -- cat)" = a ]
}

@test "deaths: a FIFO that was deleted is made again, once no command has the old one" {
	local fifo first
	start_worker --ttl=1h --no-newline -- sh -c 'echo >>began; while [ ! -e go ]; do sleep 0.1; done'
	first=$worker
	add a
	wait_for test -s began
	wait_for has_fifos 1
	fifo=$(fifos)
	rm "$fifo"
	wait_for test -p "${fifo/raftkit-/raftkit-new-}"
	sleep 3 # The worker looks again.
	[ ! -e "$fifo" ]
	touch go
	wait_for test -p "$fifo"
	start_holder
	wait_for has_workers 2
	kill -KILL "$first"
	wait_for has_workers 1
}
