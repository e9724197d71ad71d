#!/usr/bin/env bats

# What 0.11.0 wrote on host1, with a clock of 2023-11-20 02:30 UTC. In 0.11.0.tar.xz:
#
#   alone            a sole voter; it was killed, and then its workers. It has:
#                      the group g, in which the data of each job say its state. put-back had
#                        failed, and `waiting' waits a week for the second of three tries. The
#                        leases of `running' and `cancelling' begin anew with the member, for an hour
#                      the paused group `paused', with the job `unsent' and --warn-after=26h
#                      the runs of the crontab `shop', whose job `paused' has a pause of a week
#                      the runs `daily' and `migration' of single commands
#                      a delayed entry, which is due in 2999
#   backup.snap.zst  a backup of `alone', from just before it was killed
#   shop             the crontab
#   resume, input    a file of --resume that is at line 3, as is the log; the input has 6 lines
#   expected         what the programs printed of all this then

load sample

DUTY='raft-once --crontab shop --zone=UTC --message'

setup() {
	unpack 0.11.0
}

# Set the clock of `then_run' to a time in November 2023, such as `21 02:30'.
at() { # TIME
	ln -sfn -- "$(($(date -ud "2023-11-$1" +%s) + 1 - EPOCHSECONDS))s" clock.new
	mv -T clock.new clock
}

then_run() { # COMMAND [ARG...]
	skewed "$PWD/clock" "$@"
}

all_jobs() {
	# shellcheck disable=SC2046 # Numbers.
	raft-each -g g --list -J $(jq .index expected/jobs)
}

# Run the jobs that are left with a worker's command line from 0.11.0, and print their data.
drain() {
	timeout 120 raft-each -q -g g -k jobs --tries=3 --drain -- awk 1 >ran && sort ran | paste -sd ,
}

jobs_go_on() {
	prints_as_it_did jobs 0 all_jobs
	prints_as_it_did failed 0 raft-each -g g --failed -J
	end_leases g
	raft-each -g g --waiting --retry
	[ "$(drain)" = put-back,queued,running,waiting ]
	prints_nothing drain
	all_jobs | holds -s 'map(select(.state != "done") | "\(.data) \(.state)") == [
		"unknown unknown", "failed failed", "cancelled cancelled", "cancelling cancelled"]'
	raft-each -g g --retry
	[ "$(drain)" = failed ]

	get /v1/work | holds '.queues[1] | .paused and .left == 1 and .warn_after_ms == 93600000'
	raft-each -g paused --resume
	[ "$(raft-each -q -g paused -k mail --drain -- cat)" = unsent ]
	[ "$(lines_of '@later/*' --latest)" = delayed ]
}

# Call each line of the crontab as cron does, and print the jobs that have written to `runs'.
call_all() {
	local line
	: >runs
	while read -r line; do
		RAFT_CRONTAB=$PWD/shop LOGNAME=root then_run raft-once -c "$line" </dev/null >&2 || return
	done < <(echo "$DUTY" && sed -n 's/^30 2 \* \* \* root //p' shop)
	paste -sd , runs
}

@test "0.11.0: all files are sound, and print as they did" {
	local source
	raft-dump --check alone
	raft-snapshot inspect --verify backup.snap.zst
	raft-dump --diff backup.snap.zst alone
	for source in alone backup.snap.zst; do
		prints_as_it_did entries 0 raft-dump -J --all "$source"
	done
}

@test "0.11.0: each job has its state, and a worker without a new option runs the unfinished ones" {
	serve_judged alone
	jobs_go_on
	stop_all
	raft-dump --check alone
}

@test "0.11.0: the backup is restored, and its jobs go on in the same way" {
	raft-snapshot restore backup.snap.zst -D restored --id=1 --members="1=$(address_of 1)"
	serve_judged restored
	jobs_go_on
}

@test "0.11.0: the crontab repeats no run, makes the next ones, and keeps its pause" {
	at '20 02:30:20'
	then_run serve_alone alone
	prints_as_it_did runs 0 then_run raft-once --list -J
	get '/v1/keys/@lock/shop/crontab?reserved=1' -f -X DELETE -o body
	touch mended
	prints_nothing call_all
	at '21 02:30'
	[ "$(call_all)" = nightly,unnamed ]
	then_run raft-once --check shop/root/failing
	then_run raft-once --resume shop/root/paused
	at '22 02:30'
	[ "$(call_all)" = nightly,paused,unnamed ]
	prints_nothing then_run raft-once -q migration -- echo again
	[ "$(then_run raft-once -q --every=1d daily -- echo again)" = again ]
}

@test "0.11.0: a file of --resume goes on, and keeps the key of that run" {
	serve_alone alone
	raft-append -k resumed --resume=resume <input
	[ "$(lines_of resumed)" = "$(paste -sd , input)" ]
	run -7 raft-append -k other --resume=resume <input
}
