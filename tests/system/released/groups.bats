#!/usr/bin/env bats

# Groups, runs and a lock that earlier releases wrote, with a clock of November 2023. In
# groups.tar.xz:
#
#   alone         a sole voter; it was killed, and then its workers. Its groups:
#                   all      458e4b4 has finished the entries 1 to 5, without -k
#                   failed   458e4b4 has set aside a job, for which it records no reason
#                   lost     458e4b4 has finished a job and claimed the next; a third is queued
#                   held     0.7.0 has claimed a job. The lease begins anew with the member, for
#                            an hour
#                   removed  had --warn-after=0. 0.8.0 removed the group, but left that setting,
#                            and created the group anew
#                 Its runs of raft-once, with --every=12000d:
#                   a        failed with status 7 under 458e4b4
#                   b        failed under 0.10.0, and succeeded in a second try under 458e4b4
#                 3a34355c took the lock `a' with --until-back on host1
#   etc, boot_id  the machine-id and the boot of host1 at that time
#   unplaced      a sole voter of 3a34355c; it was killed. Its worker has drained the empty queue of
#                 the group g, and has left no position
#   secure, tls   a sole voter of 458e4b4, for features.bats. The certificates last until 2056

# shellcheck disable=SC2016 # The command's own shell expands them.

load sample

setup() {
	unpack groups
}

queue_holds() { # NAME JQ-FILTER
	get /v1/work | holds ".queues[] | select(.name == \"$1\") | $2"
}

# Run the jobs that a group has left, and print their data.
drain() { # GROUP [OPTION...]
	timeout 120 raft-each -q --newline --drain -g "$@" -- cat >ran && sort ran | paste -sd ,
}

@test "groups: what 458e4b4 has set aside is listed, and retried once" {
	local index
	serve_alone alone
	index=$(raft-dump -k jobs/a --format=%i)
	raft-each -g failed --failed -J |
		holds ".index == $index and .data == \"1\" and .reason == null"
	# That release has not recorded the group's keys.
	run -7 raft-each -g failed --retry
	[[ $output == *'start one of its workers first'* ]]
	run -7 raft-each -g failed --list
	prints_nothing drain failed -k 'jobs/*'
	raft-each -g failed --retry
	rm ran
	for _ in 1 2; do
		raft-each -g failed -k 'jobs/*' --drain -- \
			sh -c 'echo "$RAFT_INDEX $RAFT_KEY $(cat)" >>ran'
		raft-each -g failed --retry
	done
	[ "$(<ran)" = "$index jobs/a 1" ]
}

@test "groups: the job of a killed worker of 458e4b4 is taken over" {
	serve_alone alone
	[ "$(drain lost -k lost)" = claimed,queued ]
	prints_nothing drain lost -k lost
}

@test "groups: a group of 458e4b4 without -k is shown, and goes on" {
	serve_alone alone
	raft-status --groups >shown
	grep '^all ' shown
	raft-append 6
	drain all
	[ "$(grep -x '[2-6]' ran)" = 6 ]
}

@test "groups: the claim of a worker of 0.7.0 is shown" {
	local index
	serve_judged alone
	index=$(raft-dump -k held --format=%i)
	run -1 raft-status --work -v
	[[ $output == *"entry $index is claimed on host1, pid "[1-9]* ]]
}

@test "groups: the setting that --remove of 0.8.0 has left does not count for the next group" {
	serve_judged alone
	queue_holds removed '.warn_after_ms == null'
	raft-each -g removed --warn-after=0
	queue_holds removed '.warn_after_ms == 0'
}

@test "groups: a group of 3a34355c without a position goes on" {
	serve_alone unplaced
	raft-append -k jobs 1 2
	[ "$(drain g -k jobs)" = 1,2 ]
	prints_nothing drain g -k jobs
}

@test "groups: a group of 3a34355c without a position passes over no forgotten job" {
	serve_judged unplaced
	raft-append -k jobs 1 2
	raft-forget --yes --force --before="$(raft-append last)"
	run -3 drain g -k jobs
}

@test "groups: the runs that raft-once of 458e4b4 has recorded count" {
	serve_alone alone
	run -7 raft-once --every=12000d a -- true
	run -2 raft-once --check a
	raft-once --force a -- true
	raft-once --every=12000d a -- false
	raft-once --every=12000d b -- false
	raft-once --check=12000d b
}

on_host1() { # COMMAND [ARG...]
	unshare --map-root-user --mount --uts sh -ec 'hostname host1
		mount --bind boot_id /proc/sys/kernel/random/boot_id
		mount --bind etc /etc
		exec "$@"' sh "$@"
}

@test "groups: a reboot lock of 3a34355c keeps its host from a second slot until it is broken" {
	needs_namespaces
	serve_alone alone
	run -124 raft-lock --no-wait a true
	run -0 on_host1 raft-lock --release a
	[[ $output == *'has not rebooted'* ]]
	run -124 on_host1 raft-lock --no-wait --slots=2 --until-back=1h a true
	raft-lock --break=host1 a
	raft-lock --no-wait --until-back=forever a true
}
