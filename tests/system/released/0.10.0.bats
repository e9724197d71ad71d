#!/usr/bin/env bats

# What 0.10.0 wrote, with a clock of November 2023. In 0.10.0.tar.xz:
#
#   alone            a sole voter with the lines that were shipped; it was killed, and then its
#                    workers. It has the runs `fine' and `failed'. The data of each job say what
#                    has become of it. The groups:
#                      workers  finished-1 to 6, of which the last follows a claimed job
#                               failed-1, which was set aside, and retried-1, which was put back
#                               waiting-1, which has had one try, and waits a week for the next
#                               claimed-1 and 2, of two workers with leases of 3 s
#                               queued-1 to 3
#                               three erased jobs: one had failed, and two were queued
#                      held     finished-7 and claimed-3. The lease begins anew with the member,
#                               for an hour
#                      paused   has the job `unsent', and --warn-after=26h
#   backup.snap.zst  a backup of `alone', from just before it was killed
#   resume, input    a file of --resume that is at line 3; the log has 6 lines
#   logs             files that were in /var/log, with archives of xz and bzip2. Those with the
#                    number 9 are from before the first run
#   ship             their states and the roster, from raft-ship --many
#   stamps           the inodes and times of both, for thaw.py
#   kept             a sole voter whose history --keep=1s has cut, except for $RULES; it was killed
#   signed, tls      a sole voter with --sign-head, killed just after it erased an entry that
#                    head.txt covers. The certificates last until 2056
#   expected         what the programs printed of all this then, and the time of it
#
# All erased data began with `secret-'.

# shellcheck disable=SC2016 # The command's own shell, or jq, expands them.

load sample

RULES=('--keep=audit/*=forever' '--keep=logs/*=forever,1GiB')
UNFINISHED=claimed-1,claimed-2,queued-1,queued-2,queued-3,retried-1,waiting-1
WORKER=(raft-each -q -g workers -k 'jobs/*' --tries=3 --backoff='7d,7d' --newline)

setup() {
	unpack 0.10.0
}

# Run the jobs that the group `workers' has left, and print their data.
drain() {
	timeout 120 "${WORKER[@]}" --drain -- cat >ran && sort ran | paste -sd ,
}

queue_holds() { # NAME JQ-FILTER
	get /v1/work | holds ".queues[] | select(.name == \"$1\") | $2"
}

stays_erased() { # DIR
	local index
	for index in $(<expected/erased); do
		[ "$(http_status "/v1/log/$index")" = 410 ]
	done
	run -1 grep -r secret- "$1"
}

runs_each_unfinished_job_once() {
	prints_as_it_did failed 0 raft-each -g workers --failed -J
	[ "$(drain)" = "$UNFINISHED" ]
	prints_nothing drain
	prints_as_it_did failed 0 raft-each -g workers --failed -J
	raft-each -g workers --retry "$(jq 'select(.data == "failed-1").index' expected/failed)"
	raft-append -k jobs/c new
	[ "$(drain)" = failed-1,new ]
}

@test "0.10.0: all files are sound, and print as they did" {
	local source
	for source in alone kept signed; do
		raft-dump --check "$source"
	done
	raft-snapshot inspect --verify backup.snap.zst
	raft-dump --diff backup.snap.zst alone
	for source in alone backup.snap.zst; do
		prints_as_it_did entries 0 raft-dump -J --all "$source"
	done
}

@test "0.10.0: each unfinished job runs once, and no finished or erased one" {
	serve_judged alone
	runs_each_unfinished_job_once
	stop_all
	serve_judged alone
	prints_nothing drain
	stays_erased alone
	stop_all
	raft-dump --check alone
}

@test "0.10.0: the backup is restored, and its jobs go on in the same way" {
	raft-snapshot restore backup.snap.zst -D restored --id=1 --members="1=$(address_of 1)"
	serve_judged restored
	runs_each_unfinished_job_once
	stays_erased restored
	stop_all
	raft-dump --check restored
}

@test "0.10.0: a job waits for the rest of its week" {
	local days=$((($(<expected/time) - $(date +%s)) / 86400 + 1))
	skewed "$days" serve_judged alone
	prints_as_it_did waiting 0 raft-each -g workers --waiting -J
	# `exec' makes the worker the process that the test ends.
	(skewed "$days" exec "${WORKER[@]}" -- cat >ran 2>worker.trace 3>&-) &
	pids+=("$!")
	wait_for queue_holds workers '.left == 1'
	[ "$(sort ran | paste -sd ,)" = "${UNFINISHED%,waiting-1}" ]
	prints_as_it_did waiting 0 raft-each -g workers --waiting -J
	raft-each -g workers --waiting --retry
	wait_for queue_holds workers '.left == 0'
	[ "$(sort ran | paste -sd ,)" = "$UNFINISHED" ]
}

@test "0.10.0: a job that has waited has only the rest of its tries" {
	serve_judged alone
	raft-each -q -g workers -k 'jobs/*' --tries=3 --backoff=10ms -- \
		sh -c 'job=$(cat); echo "$job"; [ "$job" != waiting-1 ]' >ran 2>worker.trace 3>&- &
	pids+=("$!")
	wait_for queue_holds workers '.left == 0 and .failed == 3'
	[ "$(sort ran | paste -sd ,)" = "$UNFINISHED,waiting-1" ]
}

@test "0.10.0: its queues are shown, a lease holds its job, and a group stays paused" {
	serve_judged alone
	queue_holds workers '.key == "jobs/*" and .left == 7 and .failed == 2'
	queue_holds held '.left == 1 and [.workers[].host, .claims[].host] == ["host1", "host1"]'
	raft-append -k held new
	raft-each -g held -k held --newline -- cat >ran 2>worker.trace 3>&- &
	pids+=("$!")
	wait_for grep 'a worker of an older release on host1' worker.trace
	[ ! -s ran ]
	raft-dump --latest -k '@each/@workers/held/host1-*' --format='%k\n' >leases
	get "/v1/keys/$(head -n 1 leases)?reserved=1" -f -X DELETE -o body
	wait_for grep -x new ran
	[ "$(paste -sd , ran)" = claimed-3,new ]

	queue_holds paused '.paused and .left == 1 and .warn_after_ms == 93600000'
	raft-each -g paused --resume
	[ "$(raft-each -q -g paused -k mail/a --drain -- cat)" = unsent ]
}

@test "0.10.0: the runs of raft-once keep their results and their message" {
	serve_alone alone
	prints_as_it_did runs 0 raft-once --list -J
	prints_nothing raft-once -q fine -- echo again
	run -2 raft-once --check failed
	[[ $output == *'no such host: grüß 100%'* ]]
	[ "$(raft-once -q failed -- echo again)" = again ]
	raft-once --check failed
}

@test "0.10.0: a file of --resume goes on, and repeats no line" {
	serve_alone alone
	raft-append -k resumed --resume=resume <input
	[ "$(lines_of resumed)" = "$(paste -sd , input)" ]
}

# A state has the paths of its files, so raft-ship must find them where they were.
ship_many() {
	unshare --map-root-user --mount sh -c 'mount --bind logs /var/log &&
		exec raft-ship --many -k logs/host1 --state=ship "/var/log/*.log"'
}

@test "0.10.0: the states of raft-ship go on beside archives of xz and bzip2" {
	local packer
	needs_namespaces
	serve_alone alone
	thaw stamps ship
	mv logs/xz.log.{1,2}.xz
	mv logs/bzip2.log.{1,2}.bz2
	for packer in xz bzip2; do
		seq -f "$packer %g" 31 35 >>"logs/$packer.log"
		mv "logs/$packer.log"{,.1}
		"$packer" "logs/$packer.log.1"
		seq -f "$packer %g" 36 40 >"logs/$packer.log"
	done
	ship_many
	ship_many
	for packer in xz bzip2; do
		[ "$(lines_of "logs/host1/$packer.log")" = "$(seq -s , -f "$packer %g" 40)" ]
	done
}

@test "0.10.0: what the rules have kept is read, and outlasts the next cut" {
	prints_as_it_did kept 0 raft-dump -q -J kept
	serve_alone kept "${RULES[@]}"
	prints_as_it_did kept 0 raft-dump -q -J
	run -3 raft-dump -i 4:
	[ "$(lines_of audit/a -i 4: --kept="$(<expected/cut)")" = a2,a3,a4 ]
	# A rule with a size does not protect logs/a from raft-forget.
	raft-forget --yes --before="$(raft-append last)"
	[ "$(raft-dump -q --raw | paste -sd ,)" = a1,a2,a3,n3,a4,last ]
	[ "$(lines_of logs/a --latest)" = l3 ]
}

matches_its_head() {
	raft-dump --check --head=head.txt --cacert=tls/ca.pem -J signed >checked
	holds -s --argjson index "$(<expected/signed)" \
		'length == 2 and .[0].erased == $index and .[1].whole' checked
}

@test "0.10.0: a signed head covers a history with an erased entry" {
	matches_its_head
	RAFT_TLS=tls serve_alone signed --tls=tls --sign-head=1d
	as . raft-append new
	[ "$(as . raft-dump --raw | paste -sd ,)" = before,after,new ]
	stop_all
	matches_its_head
	run -1 grep -r secret- signed
}
