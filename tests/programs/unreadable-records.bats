#!/usr/bin/env bats
# Each kind of record of jobs and groups is erased, and overwritten with nonsense. No command
# then removes or repeats work in silence.

# shellcheck disable=SC2016,SC2154 # The commands' own shells expand them; queue.bash sets `worker'.

load helpers
load queue

# A job notes its run, and fails if it is bad and the file `go' does not exist.
JOB=(sh -c 'job=$(cat); echo "$job" >>out; case $job in bad*) [ -e go ] ;; esac')

spoil() { # HOW KEY
	case $1 in
	erased) erase_key "$2" ;;
	empty) curl -fsS -o /dev/null -X PUT -d '' "$(url_of 1)/v1/keys/$2?reserved=1" ;;
	text) curl -fsS -o /dev/null -X PUT -d 'done 7 failed=9' "$(url_of 1)/v1/keys/$2?reserved=1" ;;
	number) curl -fsS -o /dev/null -X PUT -d '999999 bottles' "$(url_of 1)/v1/keys/$2?reserved=1" ;;
	binary) printf '\xff\0\n1' | curl -fsS -o /dev/null -X PUT --data-binary @- "$(url_of 1)/v1/keys/$2?reserved=1" ;;
	esac
}

# Run SCENE with each kind of damage, in a cluster of its own.
with_each_damage() { # SCENE [ARG...]
	local how
	for how in ${damages-erased empty text number binary}; do
		echo "# $how"
		"$1" "$how" "${@:2}"
		raft-cluster kill all
		RAFT_CLUSTER_DIR+=x
		cluster_start 1
		rm -f go
		: >out
	done
}

# The same, for a key that only the leader may write.
with_erasure() { # SCENE [ARG...]
	damages=erased with_each_damage "$@"
}

ran() {
	paste -sd, out
}

# The commands that only read do not fail.
read_all() {
	raft-status --groups
	raft-status -q --work || [ $? -eq 1 ]
	raft-status -q --metrics=.
	raft-once --list || [ $? -eq 1 ]
}

is_ok() {
	read_all
	run_census 0 raft-status --work --plugin
}

is_reported() { # KEY
	read_all
	run_census 1 raft-status --work --plugin
	[[ $output == *" $1 "*' --remove '* ]]
	grep '_problem{.*kind="unreadable"} 1$' ./*.prom
}

follow_advice() {
	eval "$(raft-status --work -J | jq -r '.problems[0].advice[-1].command')"
}

# raft-forget without --force leaves these jobs in the log.
forget_spares() { # JOB...
	raft-append -k other --print=none last
	raft-forget --yes --keep=1B || [ $? -eq 7 ]
	[ "$(raft-dump -q -k jobs --raw | tail -n $# | xargs)" = "$*" ]
}

# ---- raft-once ----

once_scene() { # HOW
	raft-once j -- sh -c 'echo run >>out'
	spoil "$1" @once/j
	run -125 raft-once j -- sh -c 'echo again >>out'
	[[ $output == *'key @once/j,'*'add --force'* ]]
	run -3 raft-once --check j
	[[ $output == *'key @once/j)'*'--remove'* ]]
	is_reported @once/j
	follow_advice
	raft-once j -- sh -c 'echo advised >>out'
	is_ok
	spoil "$1" @once/j
	raft-once --force j -- sh -c 'echo forced >>out'
	spoil "$1" @once/j
	run -0 raft-once --every=1h j -- sh -c 'echo period >>out'
	[[ $output == *'starting a new period' ]]
	raft-once -q --every=1h j -- sh -c 'echo again >>out'
	[ "$(ran)" = run,advised,forced,period ]
	is_ok
}

@test "unreadable: the record of raft-once" {
	with_each_damage once_scene
}

lock_scene() { # HOW
	raft-once --force j -- sh -c "echo run >>out; $WAIT" 3>&- &
	wait_for has_lines 1
	run -7 raft-once --remove j
	spoil "$1" @once/@running/j
	raft-once --force --no-wait j -- sh -c 'echo beside >>out'
	touch go
	if [ "$1" = erased ]; then
		ends_with 0 $!
	else
		fails wait $!
		is_reported @once/@running/j
		run -3 raft-once --check j
		[[ $output == *'key @once/@running/j)'* ]]
		follow_advice
	fi
	raft-once --force j -- sh -c 'echo next >>out'
	[ "$(ran)" = run,next ]
	is_ok
}

@test "unreadable: the lock of raft-once" {
	with_each_damage lock_scene
}

# ---- a group ----

group_scene() { # HOW KEY
	add a
	each --drain --no-newline -- "${JOB[@]}"
	add b c
	spoil "$1" "$2"
	run -125 each --drain --no-newline -- "${JOB[@]}"
	[[ $output == *" $2"[:,]*'repeat finished jobs: raft-each --remove --force -g g' ]]
	is_reported "$2"
	[[ $output == *'repeat finished jobs'* ]]
	prints_nothing raft-each -g g --failed
	prints_nothing raft-each -g g --waiting
	forget_spares b c
	if [ "$2" = @each/g ]; then
		follow_advice
		each --drain --no-newline -- "${JOB[@]}"
		[ "$(ran)" = a,a,b,c ]
	else
		each --new-key --drain --no-newline -- "${JOB[@]}"
		[ "$(ran)" = a,b,c ]
	fi
	is_ok
}

@test "unreadable: the position of a group" {
	with_erasure group_scene @each/g
}

@test "unreadable: the keys of a group" {
	with_erasure group_scene @each-selection/g
}

note_scene() { # HOW KEY
	add a
	each --drain --warn-after=2h --no-newline -- "${JOB[@]}"
	add b
	spoil "$1" "$2"
	is_ok
	forget_spares b
	each --drain --warn-after=2h --no-newline -- "${JOB[@]}"
	[ "$(ran)" = a,b ]
	queue '.warn_after_ms == 7200000'
	is_ok
}

@test "unreadable: the limit of --warn-after" {
	with_each_damage note_scene @each-job/g/warn-after
}

pause_scene() { # HOW
	each --drain --no-newline -- "${JOB[@]}"
	raft-each -g g --pause
	add a
	spoil "$1" @each-job/g/paused
	start_worker --no-newline -- "${JOB[@]}"
	wait_for queue '.paused and (.workers | length == 1)'
	is_ok
	[ ! -s out ]
	raft-each -g g --resume
	wait_for queue '.left == 0'
	kill "$worker"
	ends_with 143 "$worker"
	[ "$(ran)" = a ]
}

@test "unreadable: the pause of a group" {
	with_each_damage pause_scene
}

lease_scene() { # HOW
	add a
	start_worker --ttl=3s --no-newline -- sh -c "echo \$(cat) >>out; $WAIT" 2>said
	wait_for has_lines 1
	spoil "$1" "$(raft-dump --latest -k '@each/@workers/g/*' --format=%k)"
	is_ok
	forget_spares a
	touch go
	wait_for queue '.left == 0'
	kill "$worker"
	ends_with 143 "$worker"
	[[ $(ran) == a || ($(ran) == a,a && -s said) ]]
}

@test "unreadable: the lease of a worker" {
	with_erasure lease_scene
}

# ---- a job of a group ----

# Let a job fail once, and wait for an hour. Set `job` to its index.
postpone() {
	job=$(raft-append -k jobs bad)
	start_worker -q --tries=3 --backoff=1h --no-newline -- "${JOB[@]}"
	wait_for queue '.retrying[0].pid == null and .retrying[0].tries == 1 and .claims == []'
	kill "$worker"
	ends_with 143 "$worker"
	touch go
}

tries_scene() { # HOW
	postpone
	spoil "$1" "@each-job/g/$job"
	is_ok
	raft-each -g g --waiting
	queue '.left == 1'
	each --drain --tries=3 --backoff=1h --no-newline -- "${JOB[@]}"
	[ "$(ran)" = bad,bad ]
	prints_nothing keys_of_jobs
}

@test "unreadable: the tries of a job" {
	with_erasure tries_scene
}

@test "unreadable: the advice for a position says how to save the jobs that a removal drops" {
	postpone
	spoil erased @each/g
	run -125 each --drain --no-newline -- true
	[[ $output == *'discard its unfinished jobs'* ]]
	raft-status --work -J | holds '.problems[0].advice[0].purpose | contains("removal drops")'
	eval "$(raft-status --work -J | jq -r '.problems[0].advice[0].command')" | holds '.data == "bad"'
}

waiting_scene() { # HOW
	postpone
	raft-forget --yes --before="$(raft-append last)"
	spoil "$1" "@each-retry/g/$job"
	is_ok
	raft-each -g g --waiting
	raft-each -g g --waiting --retry
	each --drain --tries=3 --backoff=1h --no-newline -- "${JOB[@]}"
	[ "$(ran)" = bad ]
	raft-each -g g --list -J "$job" | holds '.state == "cancelled"'
}

@test "unreadable: the data of a job that waits" {
	with_erasure waiting_scene
}

failed_scene() { # HOW PREFIX
	job=$(raft-append -k jobs bad)
	expect_status 1 each -q --drain --no-newline -- "${JOB[@]}"
	spoil "$1" "$2$job"
	read_all
	run_census 1 raft-status --work --plugin
	[ "$(failed .index)" = "$job" ]
	touch go
	raft-each -g g --retry 2>said
	each --drain --no-newline -- "${JOB[@]}" 2>>said
	case $2$1 in
	g/failed/erased) [[ $(<said) == *erased* && $(ran) == bad ]] ;;
	g/failed/*) [[ $(wc -l <out) -ge 2 && $(ran) != bad,bad ]] ;; # With the new data.
	*) [ "$(ran)" = bad,bad ] ;;
	esac
	queue '.left == 0'
}

@test "unreadable: the data of a failed job" {
	with_each_damage failed_scene g/failed/
}

@test "unreadable: the reason why a job has failed" {
	with_erasure failed_scene @each-job/g/
}
