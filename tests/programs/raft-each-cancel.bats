#!/usr/bin/env bats
# raft-each: what a worker does when one of its jobs is cancelled.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load queue

# Print the HTTP status, and keep the reply in the file `reply`.
cancel() { # INDEX [WAIT]
	curl -sS -o reply -w '%{http_code}' -d '' "$(url_of 1)/v1/jobs/g?do=cancel&index=$1&wait=${2:-30s}"
}

@test "cancel: a running job ends, and its worker goes on with the same lease" {
	local index
	index=$(raft-append -k jobs slow)
	add next
	start_worker --ttl=1h --tries=3 --no-newline -- \
		sh -c 'read -r job; echo "$job" >>out; echo "$RAFT_IF" >>leases
		[ "$job" != slow ] || { echo $$ >pid; exec sleep 1000; }' 2>said
	wait_for test -s pid
	[ "$(cancel "$index")" -eq 200 ]
	holds '.state == "cancelled" and .may_have_run and (.may_be_running | not)' reply
	fails kill -0 "$(<pid)"
	wait_for queue '.left == 0 and .failed == 0 and .workers[0].failing == false'
	[ "$(xargs <out)" = 'slow next' ]
	[ "$(sort -u leases | wc -l)" -eq 1 ]
	[ "$(<said)" = "raft-each: entry $index was cancelled" ]
}

@test "cancel: a command that ignores SIGTERM is killed" {
	local index
	index=$(raft-append -k jobs slow)
	start_worker --drain --no-newline -- sh -c 'trap "" TERM; echo $$ >pid; exec sleep 1000'
	wait_for test -s pid
	[ "$(cancel "$index")" -eq 200 ]
	fails kill -0 "$(<pid)"
	wait "$worker"
}

@test "cancel: the other entries of a batch run again, and keep their tries" {
	local index
	add a
	index=$(raft-append -k jobs slow)
	add c
	start_worker --batch=3 --tries=1 --drain -- sh -c 'jobs=$(xargs); echo "$jobs" >>out
		[ "$jobs" != "a slow c" ] || exec sleep 1000' 2>said
	wait_for has_lines 1
	[ "$(cancel "$index")" -eq 200 ]
	wait "$worker"
	[ "$(xargs <out)" = 'a slow c a c' ]
	[ "$(<said)" = "raft-each: entry $index was cancelled" ]
}

# The worker is frozen with a claim of many jobs, before it could return any.
@test "cancel: a claimed job that has not begun never starts" {
	local index
	seq 100 | add
	add freeze
	index=$(raft-append -k jobs unwanted)
	add last
	start_worker --ttl=1h --drain --no-newline -- sh -c 'read -r job; echo "$job" >>out
		[ "$job" != freeze ] || kill -STOP "$(ps -o ppid= "$PPID")"'
	wait_for grep -q '^State:.T' "/proc/$worker/status"
	# 200: the claim happens to end before this job.
	[[ $(cancel "$index" 1500ms) == 20[02] ]]
	kill -CONT "$worker"
	wait "$worker"
	{ seq 100 && printf 'freeze\nlast\n'; } | cmp - out
	[ "$(cancel "$index")" -eq 200 ]
}

@test "cancel: a job that waits for its next try on a worker gets none" {
	local index
	index=$(raft-append -k jobs bad)
	add good
	start_worker --tries=20 --drain --no-newline -- sh -c 'read -r job; echo "$job" >>out; [ "$job" = good ]'
	wait_for has_lines 6
	[ "$(cancel "$index")" -eq 200 ]
	cp out before
	wait "$worker"
	[ "$(grep -c bad out) $(tail -n 1 out)" = "$(grep -c bad before) good" ]
}

@test "cancel: a success stands" {
	local index
	index=$(raft-append -k jobs job)
	start_worker --ttl=1h --drain --no-newline -- sh -c "echo \$\$ >pid; $WAIT" 2>said
	wait_for test -s pid
	kill -STOP "$worker"
	[ "$(cancel "$index" 100ms)" -eq 202 ]
	touch go
	wait_for fails kill -0 "$(<pid)"
	kill -CONT "$worker"
	wait "$worker"
	[ "$(cancel "$index")" -eq 409 ]
	[ ! -s said ]
}

@test "cancel: erasing a running job ends its command" {
	local index
	index=$(raft-append -k jobs secret)
	start_worker --drain --no-newline -- sh -c 'echo $$ >pid; exec sleep 1000' 2>said
	wait_for test -s pid
	raft-forget --yes --erase "$index"
	wait "$worker"
	fails kill -0 "$(<pid)"
	grep "entry $index was cancelled" said
}

# A job is `service NAME', which leaves a process and its pid in NAME, or `slow NAME'.
SERVICES='set -- $1
	if [ "$1" = service ]; then
		(setsid sleep 1000 </dev/null >/dev/null 2>&1 & echo $! >"$2")
	else
		setsid sleep 1000 & echo $! >"$2"; wait
	fi'

is_gone() { # PID_FILE
	! grep -qs '^State:.[^Z]' "/proc/$(<"$1")/status"
}

# Whether the worker has so many guards, which share the process group of the first.
has_guards() { # COUNT GROUP
	[ "$(pgrep -c -r R,S,D -g "$2")" -eq "$1" ]
}

@test "cancel: the processes that earlier jobs have left end only with the worker" {
	local index
	add 'service one' 'service two'
	index=$(raft-append -k jobs 'slow own')
	start_worker --arg -- sh -c "$SERVICES" sh
	wait_for test -s own
	[ "$(cancel "$index")" -eq 200 ]
	is_gone own
	fails is_gone one
	fails is_gone two
	kill "$worker"
	wait "$worker" || [ $? -eq 143 ]
	is_gone one
	is_gone two
}

@test "cancel: the guard of an earlier job's processes ends with them, or with a killed worker" {
	local index group
	add 'service one' 'service two' 'service three' 'slow own'
	start_worker --arg -- sh -c "$SERVICES" sh
	wait_for test -s own
	group=$(pgrep -P "$worker" raft-guard)
	has_guards 4 "$group"
	kill "$(<two)"
	wait_for has_guards 3 "$group"
	kill "$(<one)"
	wait_for has_guards 2 "$group"
	fails is_gone three
	kill -9 "$worker"
	wait_for is_gone own
	wait_for is_gone three
	wait_for has_guards 0 "$group"
}

@test "cancel: a worker that has drained its group leaves the processes of its jobs alone" {
	add 'service one' 'service two'
	raft-each -g g -k jobs --arg --drain -- sh -c "$SERVICES" sh
	fails is_gone one
	fails is_gone two
	kill "$(<one)" "$(<two)"
}
