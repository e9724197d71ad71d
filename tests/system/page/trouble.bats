#!/usr/bin/env bats
# Eight things are broken at once. The command line and the page name each, with its cause.

# shellcheck disable=SC2016 # The commands' own shells expand them.

load ../../programs/helpers
load ../../programs/margin
load browser

TAG='<img src=x onerror=alert(1)>'

teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || text_of body || true
	browser_stop
	remove_disks
}

says() { # TEXT OPTION...
	[[ $(raft-status "${@:2}" 2>&1) == *"$1"* ]]
}

is_green() {
	is_true 'getComputedStyle(document.querySelector("h1 strong")).color === "rgb(26, 127, 90)" ||
		document.querySelector("link").href.includes("1a7f5a")'
}

# The members' clocks are two days behind at first, so what begins then is old afterwards.
break_work() {
	raft-once -q --every=1d report -- true
	raft-each -g thumbs -k images --drain --no-newline -- true
	raft-append -k images --print=none a b
	hung=$(raft-append -k videos film)
	start raft-each -g encode -k videos --ttl=10m --no-newline -- sleep 3000 7>&- 8<&-
	encoder=$!
	wait_for says "job $hung runs" --work -v
	ln -sfn 0 days
	run -2 raft-once --message --every=1d backup -- sh -c 'printf "%s\n" "$0" "cleaning up" >&2; exit 2' "$TAG"
	raft-append -k mail --print=none ann
	expect_status 1 raft-each -q -g mailers -k mail --drain --message --no-newline -- \
		sh -c 'echo "no such user" >&2; exit 67'
	raft-append -k orders --print=none 1
	start raft-each -g load -k orders --tries=1000 --ttl=10m --message --no-newline -- \
		sh -c 'echo "database is down" >&2; exit 1' 2>/dev/null 7>&- 8<&-
}

@test "trouble: eight things are broken, and each is named with its cause" {
	local hung encoder text
	ln -s -- -2 days
	skewed "$PWD/days" cluster_start 3 "$STEADY"
	skewed "$PWD/days" move_to_disks 1g 1g 1g
	lead_by 1
	browser_start
	browse "$(url_of 1)/"
	wait_for is_green

	break_work
	wait_for is_true 'document.title.startsWith("(6) ")'
	wait_for shows h1 'needs attention: 2 jobs and 4 queues are in trouble.'
	wait_for shows header 'The cluster is healthy: any one member may fail.'
	fails is_green

	raft-cluster kill 3
	leave_free 1 200
	leave_free 2 200
	repeat_after "$NOT_YET" refuses_low_priority
	echo line >app.log
	start raft-ship -f -k logs/app --state=state app.log 2>said 7>&- 8<&-
	wait_for grep 'disk almost full' said

	for text in 'RAFT WARNING' 'connection refused' 'shippers are waiting' \
		'database is down (and 5 more'; do
		wait_for says "$text" --work --plugin
	done
	run -1 raft-status --work
	[[ $output == *"job backup: FAILED, status 2 on $HOSTNAME: $TAG; cleaning up"* ]]
	grep -E '^job +report +OVERDUE' <<<"$output"
	grep 'queue thumbs: 2 jobs have waited 48h.* without a worker' <<<"$output"
	grep 'queue mailers: 1 failed job; .* status 67 .*: no such user' <<<"$output"
	grep 'queue load: job .* holds up its worker .*: database is down' <<<"$output"
	grep "queue encode: job $hung runs on $HOSTNAME, pid $encoder, since " <<<"$output"

	for text in 'Member 3 is down: connection refused' 'shippers are waiting' \
		$'with status 2.\n'"$TAG"$'\ncleaning up' 'Job report is overdue' \
		'Queue thumbs: 2 jobs have waited 48h' \
		"status 67 on $HOSTNAME."$'\nno such user' $'.\ndatabase is down' \
		"Queue encode: job $hung has run for over an hour"; do
		wait_for shows '#to-do' "$text"
	done
	wait_for shows '#in-progress' "encode $hung $HOSTNAME $encoder running since"
	is_true '!document.querySelector("img")'
	picture trouble
}
