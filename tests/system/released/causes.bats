#!/usr/bin/env bats

# The records of long and failed jobs, beside programs of 0.7.0.

# shellcheck disable=SC2154 # queue.bash sets `worker'.

load both
load ../../programs/queue

@test "causes: a worker of 0.7.0 is shown with its range, and takes over a recorded job" {
	local job
	find_both 1678e84f
	job=$(raft-append -k jobs a)
	"$OLD/raft-each" -g g -k jobs --drain -- sh -c "$WAIT" 3>&- &
	wait_for queue '.claims != []'
	run -0 raft-status --work -v
	[[ $output == *"entry $job is claimed on $HOSTNAME, pid $!" ]]
	touch go
	wait $!

	add b
	start_worker --ttl=5s -- sleep 1000
	wait_for queue '.running != []'
	"$OLD/raft-status" --work
	kill -KILL "$worker"
	[ "$("$OLD/raft-each" -g g -k jobs --drain -- cat)" = b ]
	prints_nothing keys_of_jobs
}

@test "causes: 0.7.0 reads a record with a message, and its member cannot vouch for queues" {
	find_both 1678e84f
	PATH=$OLD:$PATH raft-cluster restart 1
	each --drain -- true
	run_census 3 raft-status --work --plugin
	[[ $output == *'member 1 is too old'* ]]
	run -3 raft-once --every=1d job sh -c 'printf "%999s late=2020-01-01T00:00:00.000Z" >&2; exit 3'
	run -3 "$OLD/raft-once" --every=1d job true
	"$OLD/raft-status" --work -J | holds -s '.[0] | .status == 3 and .overdue == false'
	run_census 1 raft-status --work --plugin
}

problems_are() { # [KIND...]
	queue ".problems | map(.kind) | join(\" \") == \"$*\""
}

@test "causes: older workers share a group, and end a stall while they run" {
	local commit minutes=0
	ln -s 0m ahead
	skewed "$PWD/ahead" raft-cluster restart 1
	add a
	each --drain -- true
	seq 900 | add
	for commit in 1678e84f 316a2708; do
		find_both "$commit"
		minutes=$((minutes + 180))
		ln -sfn "${minutes}m" ahead
		problems_are stalled
		: >out
		# shellcheck disable=SC2016 # For that shell.
		"$OLD/raft-each" -g g -k jobs -- \
			sh -c 'echo >>out; sleep 0.3; [ "$(wc -l <out)" -lt 3 ] || exec sleep 1000' 3>&- &
		wait_for has_lines 3
		problems_are
		# Stopped in a job, it leaves a claim and no note of its successes. So does a
		# worker that is killed before it has any, and that must not end a stall.
		kill $!
		ends_with 143 $!
		problems_are stalled
	done
	"$OLD/raft-each" -g g -k jobs --drain --batch=100 -- true
	problems_are
}

@test "causes: the keys that an older --remove leaves do not count for the next group" {
	find_both 316a2708
	add a
	each --drain --warn-after=0 -- true
	"$OLD/raft-each" -g g --remove
	"$OLD/raft-each" -g g -k jobs --drain -- true
	queue '.warn_after_ms == null'
	raft-each -g g --warn-after=0
	queue '.warn_after_ms == 0'
}

@test "causes: the rows of a member of 0.8.0 are judged as 0.8.0 did" {
	local days
	find_both 316a2708
	ln -s 0 days
	PATH=$OLD:$PATH skewed "$PWD/days" raft-cluster restart 1
	seq 900 | add
	raft-each -g idle -k jobs --from=now --drain --warn-after=9d -- true
	raft-once --every=1d report -- true
	add a
	for days in 0 2; do
		ln -sfn "$days" days
		: >out
		start_worker -- sh -c 'sleep 0.3; echo >>out'
		wait_for has_lines 2
		diff <("$OLD/raft-status" --work --plugin) <(raft-status --work --plugin)
		diff <("$OLD/raft-status" --work 2>&1 >/dev/null) <(raft-status --work 2>&1 >/dev/null)
		kill "$worker"
		ends_with 143 "$worker"
	done
	run_census 1 raft-status --work --plugin
	[[ $output == *'job report: OVERDUE'*'(and 1 more; see raft-status --work)' ]]
	# So the alerts apply their older rules.
	raft-status --metrics=.
	fails grep '^raftkit_.*_problem' ./*.prom
}
