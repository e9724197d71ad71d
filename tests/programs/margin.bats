#!/usr/bin/env bats
# Requests of low priority leave the last of the disks to locks and jobs.

load library/examples
load margin

post_low() { # ID PATH
	curl -sS -o /dev/null -w '%{http_code}' -H 'Raft-Priority: low' --data-binary x "$(url_of "$1")$2"
}

refuses_appends() { # GROUP
	local said status=0
	said=$(raft-append probe 2>&1) || status=$?
	[ "$status" -ne 0 ] || return "$NOT_YET"
	echo "exit status $status: $said"
	[[ $status == 7 && $said == *"disk almost full"*"the group $1 is at entry"*'raft-each --remove --force'* ]]
}

@test "margin: low priority needs a majority of the reachable members with space" {
	local id
	cluster_start 3 "$STEADY"
	move_to_disks 1g 2g 1g
	leave_free 3 200
	lead_by 3
	reports_problem 3 disk-filling disk_warning
	raft-append --low-priority 'the leader alone is almost full'

	lead_by 1
	leave_free 2 200
	repeat_after "$NOT_YET" refuses_low_priority
	for id in 1 2 3; do
		[ "$(post_low "$id" /v1/log)" = 507 ]
		refuses_low_priority -e "$(url_of "$id")" -k key
		refuses_low_priority -e "$(url_of "$id")" --in=1h
		raft-append -e "$(url_of "$id")" usual
	done
	raft-lock deploy -- true
	raft-once --every=1d backup -- true
	reports_problem 1 shippers-wait disk_warning
	run_census 1 raft-status --check
	[[ $output == *'shippers are waiting'*'members 2, 3'*'setting keep'* ]]

	leave_free 2 300
	repeat_after 7 raft-append --low-priority 'two of three'
	fails shows_problem 1 shippers-wait disk_warning
	raft-cluster kill 2
	repeat_after "$NOT_YET" refuses_low_priority
}

@test "margin: one member is enough while the log is well above its size" {
	cluster_start 3 "$STEADY" '--keep=logs/*=30d,1MiB'
	move_to_disks 1g 1g 1g
	leave_free 3 200
	lead_by 1
	reports_problem 3 disk-filling disk_warning
	raft-append --low-priority 'the log is small'
	# A consumer that has stopped keeps the lines in place. Under a lock, all lines are accepted.
	raft-each -g stopped -k 'logs/*' --drain --no-newline -- true
	seq -f %01000.0f 2000 | raft-lock fill -- raft-append --print=none -k logs/web
	repeat_after "$NOT_YET" refuses_low_priority
	run -7 raft-append --low-priority refused
	[[ $output == *'member 3'*'exceeds the 1 MiB of the setting keep'* ]]
	# Queues go on until most of the margin of 256 MiB is used.
	raft-append -k jobs accepted
	leave_free 3 20
	repeat_after "$NOT_YET" refuses_appends stopped
	raft-each -g stopped --remove --force
	repeat_after 7 raft-append --low-priority 'the log has its size again'
}

key_request() { # METHOD KEY[?QUERY] [CURL-OPTION...]
	curl -fsS -o /dev/null -X "$1" "${@:3}" "$(url_of 2)/v1/keys/$2"
}

has_freed_space() {
	[ "$(free_mib 1)" -gt 256 ] && [ "$(free_mib 2)" -gt 256 ] && [ "$(free_mib 3)" -gt 256 ]
}

check_names() { # GROUP
	[[ $(raft-status --check 2>&1) == *"--keep waits: the group $1 is at entry"* ]]
}

# Append 10 MB; $NOT_YET as long as that is accepted.
flood() {
	local status=0
	raft-append --print=none -k other <lines 2>said || status=$?
	[ "$status" -ne 0 ] || return "$NOT_YET"
	[ "$status" -eq 7 ]
}

@test "margin: an abandoned group stops appends, but not locks, Patroni or its own workers" {
	provide_library
	cluster_start 3 "$STEADY" --keep=1MiB
	move_to_disks 600m 600m 600m
	lead_by 1
	raft-each -g mailer -k jobs --drain --no-newline -- true
	seq 100 | raft-append --print=none -k jobs
	key_request PUT 'pg/leader?ttl=1h' -d one
	seq -f %010000.0f 1000 >lines

	# The warning comes long before the disks are short.
	raft-append --print=none -k other <lines
	wait_for check_names mailer
	run_census 1 raft-status --check
	has_freed_space
	repeat_after "$NOT_YET" flood
	grep 'disk almost full.*the group mailer' said
	fails has_freed_space
	refuses_appends mailer
	run -7 raft-append -k key refused
	run -7 raft-append --in=1h refused
	[ "$(curl -sS -o /dev/null -w '%{http_code}' -d x "$(url_of 2)/v1/log")" = 507 ]

	# A new leader refuses them, too.
	lead_by 3
	wait_for check_names mailer
	refuses_appends mailer
	raft-lock deploy -- raft-append -k deployed v2
	raft-once --every=1d backup -- true
	raft-append --delete -k deployed
	# The requests of a failover in Patroni.
	key_request POST 'pg/leader?renew=1' -H "If-Match: $(raft-dump --latest -k pg/leader --format=%i)"
	key_request PUT pg/failover -d '{"candidate":"two"}'
	key_request DELETE pg/leader
	key_request PUT 'pg/leader?ttl=30s' -H 'If-None-Match: *' -d two
	key_request PUT 'pg/members/two?ttl=30s' -d '{"role":"primary"}'
	key_request PUT pg/status -d '{"optime":1}'
	key_request PUT pg/history -d '[]'
	refuses_appends mailer

	# Python sends no condition, neither under raft-lock nor in a handler.
	run -1 python3 -c 'import raftkit; raftkit.append("refused")'
	[[ $output == *'the group mailer'* ]]
	raft-lock deploy -- python3 -c 'import raftkit; raftkit.append("v3", key="deployed")'
	python3 -c 'import raftkit, sys
sys.exit(raftkit.work(lambda job: raftkit.append("seen"), "watch", "deployed", drain=True))'
	curl -fsS -H 'Raft-Priority: job' -d x "$(url_of 2)/v1/log"

	# Every tenth job fails twice, and is set aside. The others append two results.
	# shellcheck disable=SC2016 # The command's own shell expands them.
	run raft-each -g mailer -k jobs --newline --drain --tries=2 -- sh -ec 'read -r n
		[ $((n % 10)) -ne 0 ]; raft-append -q -k "results/$n" ok; raft-append -q "done $n"'
	[ "$status" -eq 1 ]
	[ "$(raft-dump --latest -k 'results/*' --raw | wc -l)" -eq 90 ]
	[ "$(raft-each -g mailer --failed -J | wc -l)" -eq 10 ]
	wait_for has_freed_space
	repeat_after 7 raft-append 'there is room again'
	fails check_names mailer
}

@test "margin: a witness passes the priority on, and its own disk does not count" {
	WITNESSED=1 cluster_start 3 "$STEADY"
	move_to_disks 1g 1g 1g
	leave_free 3 100
	lead_by 1
	[ "$(post_low 3 /v1/log)" = 200 ]
	leave_free 3 500
	leave_free 2 200
	repeat_after "$NOT_YET" refuses_low_priority
	[ "$(post_low 3 /v1/log)" = 507 ]
	raft-append -e "$(url_of 3)" usual
}

has_shipped_all() {
	raft-dump -k app --raw | cmp - app.log
}

@test "margin: a flood stops near the margin; raft-ship exits 7, and with -f waits and goes on" {
	cluster_start 1
	move_to_disks 600m
	seq -f '%01000.0f' 300000 >app.log
	run -7 raft-ship -k app --state=state app.log
	[[ $output == *'disk almost full'* && $output != *resend* ]]
	# The log takes its space by segments of 64 MiB.
	[ "$(free_mib 1)" -ge 160 ]
	raft-lock deploy -- true

	leave_free 1 100
	repeat_after "$NOT_YET" refuses_low_priority
	start raft-ship -f -k app --state=state app.log 2>said
	wait_for grep retrying said
	sleep 3 # It tries once a second.
	leave_free 1 2000
	wait_for has_shipped_all
	wait_for grep 'shipped again' said
	[ "$(grep -c 'disk almost full' said)" = 1 ]
}

@test "margin: a disk of 256 MiB takes shipped lines and a backup, and a flood leaves room for locks" {
	cluster_start 1
	move_to_disks 256m
	# This warning shows that the member has measured its disk.
	reports_problem 1 disk-filling disk_warning
	seq 3 >app.log
	raft-ship -k app --state=state app.log
	has_shipped_all
	mkdir "$RAFT_CLUSTER_DIR/1/backups"
	BACKUP_MARGIN_FOR=$RAFT_CLUSTER_DIR raft-backup "$RAFT_CLUSTER_DIR/1/backups"

	seq -f '%01000.0f' 150000 >>app.log
	run -7 raft-ship -k app --state=state app.log
	[[ $output == *'requests of low priority must wait'* ]]
	[ "$(free_mib 1)" -ge 32 ]
	raft-lock deploy -- true
}

@test "margin: on an almost full disk, jobs end as usual, and only their runs are not kept" {
	local job
	cluster_start 1
	move_to_disks 1g
	leave_free 1 200
	repeat_after "$NOT_YET" refuses_low_priority
	job=$(raft-append -k jobs x)
	run -0 raft-each -k jobs -g g --keep-output --drain --arg -- echo
	[[ $output == *"the run of entry $job is not kept: "*'disk almost full'* ]]
	raft-each -g g --await "$job"
	run -3 raft-each -g g --result "$job"
	run -0 raft-once --keep-output job -- echo x
	[[ $output == *'the output of job is not kept: '*'disk almost full'* ]]
	raft-once --runs job -J | holds '.state == "done"'
}
