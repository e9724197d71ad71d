#!/usr/bin/env bats
# Jobs that wait, are cancelled or are only kept as copies, when entries are forgotten or
# erased, and when a backup is restored.

# shellcheck disable=SC2016 # jq expands them.

load helpers
load restore

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	cluster_stop
	! mountpoint -q "$RAFT_CLUSTER_DIR/1" || umount -l "$RAFT_CLUSTER_DIR/1"
}

# Send a request, and write the file `reply'.
gets() { # STATUS PATH [BODY]
	[ "$(curl -gsS -o reply -w '%{http_code}' --data-binary "${3-}" "$(url_of 1)/v1/$2")" = "$1" ] ||
		! head -c 999 reply
}

# Join the group g, and set $worker.
join() {
	gets 200 "workers/g?key=jobs&ttl=1h&tries=3&backoff=1h&batch=10000"
	worker=$(jq -r .worker reply)
}

take() { # PARAMETERS [BODY]
	gets 200 "take/g?worker=$worker&$1" "${2-}"
}

# Print an outcome for the whole claim of the last reply.
outcome() { # END [FIELDS]
	head -n 1 reply | jq -c --arg word "$1" \
		"{claim, index: .ranges[0].index, last: .ranges[-1].last, \"end\": \$word} + {${2-}}"
}

# Let up to 10,000 new jobs fail once, and wait for an hour.
postpone() {
	join
	take most=10000
	take leave "$(outcome status 'number: 1')"
}

run_waiting() { # [OPTION...]
	raft-each -q -g g --waiting --retry >/dev/null
	raft-each -q -g g -k jobs --drain --batch=1000 "$@" -- cat
}

forget() { # [OPTION...]
	raft-forget --yes -q --before="$(raft-append -k other last)" "$@"
}

state_of_group() {
	curl -fsS "$(url_of 1)/v1/work" | jq -r '.queues[0].state'
}

state_of_job() { # INDEX
	curl -fsS "$(url_of 1)/v1/jobs/g?index=$1" | jq -r .state
}

no_file_has() { # TEXT
	run -1 grep -rq "$1" "$RAFT_CLUSTER_DIR/1"
}

@test "retention: waiting jobs get copies before any cut, and keep their tries and their wait" {
	local force first
	cluster_start 1
	for force in '' --force; do
		first=$(seq 2500 | raft-append -k jobs | sed -n 1p)
		postpone
		prints_nothing raft-dump --latest -k '@each-retry/*'
		forget $force
		# The second cut copies the head, the records and the copies.
		forget $force
		raft-cluster restart 1
		run -3 raft-dump -i "$first"
		[ "$(state_of_group)" = ok ]
		curl -fsS "$(url_of 1)/v1/jobs/g?index=$first" | holds '.state == "waiting" and .tries == 1'
		join
		take most=1
		holds '.claim == 0' reply
		take leave
		run_waiting | cmp - <(seq 2500)
	done
}

@test "retention: a claimed retry holds nothing back, and may fail again" {
	local job
	cluster_start 1
	job=$(raft-append -k jobs a)
	postpone
	raft-each -g g --waiting --retry
	join
	take most=1
	forget
	take leave "$(outcome status 'number: 1')"
	[ "$(state_of_job "$job")" = waiting ]
	[ "$(run_waiting)" = a ]
}

@test "retention: a cut passes cancelled jobs, which stay cancelled" {
	local jobs
	cluster_start 1
	join
	mapfile -t jobs < <(raft-append -k jobs a b c)
	raft-each -g g --cancel "${jobs[0]}" "${jobs[1]}"
	run -7 forget
	[ "$(field_of 1 kept)" = "${jobs[2]}" ]
	[ "$(state_of_job "${jobs[0]}")" = cancelled ]
	raft-each -g g --cancel "${jobs[2]}"
	forget --force
	[ "$(state_of_group)" = ok ]
	prints_nothing raft-each -q -g g -k jobs --drain --no-newline -- cat
}

is_full() {
	dd if=/dev/zero of="$RAFT_CLUSTER_DIR/1/filler" bs=64k oflag=append conv=notrunc 2>/dev/null || true
	seq -f %09999.0f 200 | raft-append --print=none || [[ $? == [567] ]] || return
	raft-status | grep -q 'disk full' || return "$NOT_YET"
}

# bats test_tags=full
@test "retention: on a full disk, a job without room for its copy stops the cut, or is reported lost" {
	local large last
	cluster_start 1
	raft-cluster kill 1
	cp -a "$RAFT_CLUSTER_DIR/1" member
	mount -t tmpfs -o size=200m full "$RAFT_CLUSTER_DIR/1" || skip 'no file system can be mounted here'
	cp -a member/. "$RAFT_CLUSTER_DIR/1"
	raft-cluster up
	raft-append --print=none -k jobs small
	large=$(seq 150000 | raft-append -1 -k jobs)
	raft-append --print=none -k jobs newest
	postpone
	seq -f %09999.0f 1200 | raft-append --print=none
	last=$(raft-append last)
	repeat_after "$NOT_YET" is_full
	run -7 raft-forget --yes --before="$last"
	[[ $output == *"the group g cannot copy its waiting job, which is entry $large"* ]]
	[[ $output == *"only the entries before $large were forgotten"* ]]
	[ "$(state_of_group)" = ok ]
	# The snapshot of that cut frees a part of the log.
	wait_for grep -z 'took a snapshot.*has space again' "$RAFT_CLUSTER_DIR/1.trace"
	repeat_after "$NOT_YET" is_full
	raft-forget --yes --force --before="$last"
	[ "$(state_of_group)" = lost ]
	rm "$RAFT_CLUSTER_DIR/1/filler"
	repeat_after 6,7 raft-append --print=none after
	run -3 raft-each -g g -k jobs --drain --no-newline -- cat
	[[ $output == *"is at entry $large, but"* ]]
	[ "$(run_waiting --skip | sed -n 1p)" = small ]
	[ "$(state_of_group)" = ok ]
}

@test "kept jobs: thousands run once, in their order, with their keys and times" {
	local erased
	cluster_start 1 --keep='jobs/*=forever' --keep=1GiB
	erased=$(raft-append -k jobs/a secret)
	seq 1500 | raft-append --print=none -k jobs/a
	raft-append --print=none -k more no
	forget
	seq 1501 3000 | raft-append --print=none -k jobs/b
	forget
	raft-append --print=none -k jobs/a 3001
	raft-forget --erase "$erased"
	raft-each -q -g g -k 'jobs/*' --drain --batch=1000 -J -- cat | jq -c '[.index, .key, .time, .data]' >ran
	raft-dump -J -k 'jobs/*' | jq -c 'select(.data) | [.index, .key, .time, .data]' | cmp - ran
	[ "$(wc -l <ran)" = 3001 ]
	prints_nothing raft-dump --latest -k '@each-retry/*'
}

@test "kept jobs: those that a worker returns, or is stopped in, keep their place" {
	local end
	cluster_start 1 --keep=jobs=forever --keep=1GiB
	raft-append --print=none -k jobs a b c d
	forget
	for end in returned stopped; do
		join
		take most=2
		take leave "$(outcome "$end")"
		[ "$(raft-each -q -g g -k jobs --drain --no-newline -- cat)" = abcd ]
		raft-each -g g --remove
	done
}

@test "kept jobs: what an unfinished start has left is no job of the next one" {
	local kept
	lift_guard
	cluster_start 1 --keep=jobs=forever --keep=1GiB
	kept=$(raft-append -k jobs a b | sed -n 1p)
	forget
	gets 200 "keys/@each-retry/g/$kept?reserved=1" stale
	gets 200 "keys/@each-retry/g/1?reserved=1" stale
	[ "$(raft-each -q -g g -k jobs --drain --no-newline -- cat)" = ab ]
}

@test "erasure: a claimed job of which only a copy is left is cancelled, and gets no message" {
	local job
	cluster_start 1
	job=$(raft-append -k jobs secret public | sed -n 1p)
	postpone
	forget
	raft-each -g g --waiting --retry
	join
	take most=1
	outcome status 'number: 1, message: "secret"' >report
	raft-forget --erase "$job"
	take most=0
	holds ".cancel == [$job]" reply
	take leave "$(<report)"
	[ "$(state_of_job "$job")" = cancelled ]
	wait_for no_file_has secret
	[ "$(run_waiting)" = public ]
}

@test "erasure: queued and waiting jobs are cancelled, and are neither copied nor lost" {
	local waiting queued
	cluster_start 1
	waiting=$(raft-append -k jobs secret)
	join
	take most=1
	take leave "$(outcome status 'number: 1, message: "secret"')"
	queued=$(raft-append -k jobs secret)
	raft-forget --erase "$waiting" "$queued"
	[ "$(state_of_job "$waiting")" = cancelled ]
	[ "$(state_of_job "$queued")" = cancelled ]
	forget
	wait_for no_file_has secret
	[ "$(state_of_group)" = ok ]
	prints_nothing raft-each -q -g g -k jobs --drain --no-newline -- cat
}

@test "restore: a worker gets the claim of the backup, and its later reports do not count" {
	local jobs early last
	cluster_start 1
	mapfile -t jobs < <(raft-append -k jobs a b c)
	join
	take most=1
	raft-snapshot save -q -o backup
	take most=1 "$(outcome 'done')"
	outcome 'done' >report
	raft-each -g g --cancel "${jobs[2]}"
	early=$worker
	join
	last=$(seq 100 | raft-append | tail -n 1)
	restore_from backup
	gets 412 "take/g?worker=$worker"
	worker=$early
	take most=1 "$(<report)"
	[ "$(jq -r '.data // empty' reply)" = a ]
	take most=1 "$(outcome 'done')"
	# The lost log may have used any of its indexes for a claim.
	outcome 'done' | holds ".claim > $last"
	take most=0 "$(<report)"
	[ "$(state_of_job "${jobs[1]}")" = running ]
	take leave
	[ "$(raft-each -q -g g -k jobs --drain --no-newline -- cat)" = bc ]
}
