#!/usr/bin/env bats

# What the first commit with the leader's queues wrote, with a clock of November 2023. In
# queues.tar.xz:
#
#   alone        a sole voter; it was killed. It has the group g, whose three workers have leases
#                that begin anew with the member, for an hour. The data of each job say its state:
#                  unknown          from before the group began
#                  done, failed, queued, running, cancelling
#                  cancelled        before `next', and cancelled-ahead after it
#                  waiting          has had one of three tries, and waits a week for the next
#                  again            has had one try without a backoff, and is a free range
#                  put-back, rerun  had failed, and have a copy; a worker has claimed rerun
#   backup.snap  a backup of `alone', from just before it was killed
#   expected     what /v1/jobs said of all these then

load sample

setup() {
	unpack queues
}

all_jobs() {
	get "/v1/jobs/g?index=$(jq .index expected/jobs | paste -sd ,)" -f
}

# Run the jobs that are left, and print their data.
drain() {
	timeout 120 raft-each -q -g g -k jobs --tries=3 --drain --newline -- cat >ran &&
		sort ran | paste -sd ,
}

goes_on() {
	local lease
	prints_as_it_did jobs 0 all_jobs
	for lease in $(raft-dump --latest -k '@each/@workers/g/*' --format='%k\n'); do
		get "/v1/keys/$lease?reserved=1" -f -X DELETE -o body
	done
	raft-each -g g --waiting --retry
	[ "$(drain)" = again,put-back,queued,rerun,running,waiting ]
	prints_nothing drain
	all_jobs | holds -s 'map(select(.state != "done") | "\(.data) \(.state)") == [
		"unknown unknown", "failed failed", "cancelled cancelled",
		"cancelling cancelled", "cancelled-ahead cancelled"]'
	raft-each -g g --retry
	[ "$(drain)" = failed ]
}

@test "queues: each job has its state, and each unfinished one runs once" {
	raft-dump --check alone
	serve_alone alone
	goes_on
}

@test "queues: the backup is restored, and its jobs go on in the same way" {
	raft-snapshot restore backup.snap -D restored --id=1 --members="1=$(address_of 1)"
	serve_alone restored
	goes_on
}
