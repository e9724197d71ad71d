#!/usr/bin/env bats
# The claim of an idle worker follows its job in the same batch.

# shellcheck disable=SC2016 # jq has variables, too.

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

# Whether the head that claims a new job is in the job's batch, whose entries have one time.
is_claimed_in_its_batch() {
	give_job job || return
	raft-dump -J -k @each/g --latest >newest
	holds -s --slurpfile head newest \
		'.[1] | .index + 1 == $head[0].index and .time == $head[0].time' claim
}

# A job that comes while the worker is between two takes needs a second flush.
@test "sequel: a waiting take gets a new job with the job's own flush" {
	wait_for is_claimed_in_its_batch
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
