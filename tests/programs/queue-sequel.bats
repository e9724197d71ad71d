#!/usr/bin/env bats
# The claim of an idle worker follows its job in the same batch.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 3
	url=$(url_of "$(leader_id)")
	worker=$(curl -fsS -d '' "$url/v1/workers/g?key=jobs&ttl=1h" | jq -r .worker)
}

# Take until there is a claim, and leave the reply in the file `claim`.
take_claim() {
	while curl -fsS -o reply -d "$1" "$url/v1/take/g?worker=$worker&wait=1s"; do
		[ "$(jq -s '.[0].claim' reply)" = 0 ] || break
	done
	mv reply claim
}

# Append a job while a take waits, and report on the one before.
give_job() { # DATA
	local report=''
	[ ! -e claim ] ||
		report=$(jq -cs '{claim: .[0].claim, index: .[1].index, "end": "done"}' claim)
	take_claim "$report" 3>&- &
	sleep 0.3
	raft-append -k jobs --print=none "$1"
	wait "$!"
	holds -s --arg data "$1" '.[1].data == $data' claim
}

# The entries of one batch have one time, and the head has it from the step. A claim
# that waits for its job to be committed has a later one.
@test "sequel: a waiting take gets a new job with the job's own flush" {
	local job flushes
	for job in 1 2 3 4 5; do
		give_job "$job"
	done
	raft-dump -J -k jobs >jobs
	raft-dump -J -k @each/g >heads
	flushes=$(jq -n --slurpfile jobs jobs --slurpfile heads heads '[$jobs[] as $job |
		$heads[] | select(.index == $job.index + 1 and .time == $job.time and
		(.data | contains("\n\($job.index):\($job.index) worker=")))] | length')
	# A take may have been between two requests.
	[ "$flushes" -ge 3 ]
}

@test "sequel: entries of other keys, and delayed jobs, get no claim" {
	take_claim '' 3>&- &
	sleep 0.3
	raft-append -k other --print=none other
	raft-append -k jobs --in=1s --print=none late
	wait "$!"
	holds -s '.[0].ranges | length == 1' claim
	holds -s 'length == 2 and .[1].data == "late"' claim
}
