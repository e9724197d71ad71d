#!/usr/bin/env bats
# raft-lock: no command goes on without its lock.

load helpers
load lock

@test "raft-lock: a holder that was frozen wakes up to find its command ended and its appends refused" {
	cluster_start 3
	mkfifo go
	lock_begin --ttl=8s deploy -- sh -c 'touch runs; read _ <go; raft-append late
		echo $? >status; exec sleep 1000'
	kill -STOP "$lock" "$guard"
	raft-lock deploy raft-append next
	echo 1<>go
	wait_for test -s status
	[ "$(cat status)" -eq 7 ]
	kill -CONT "$lock" "$guard"
	lock_ends_with 123
	[ "$(raft-dump --raw -n 1)" = next ]
}

@test "raft-lock: a command that ended while its host was frozen exits 123, even without a cluster" {
	# shellcheck disable=SC2016 # For the command's shell.
	local program holders=() guards=() command='sleep 1000 & echo $$ $! >>pids; until [ -e go ]; do sleep 0.1; done'
	cluster_start 1
	: >pids
	for program in 'raft-lock --ttl=8s a' 'raft-lock --until-back=8s b' 'raft-once --ttl=8s c'; do
		$program -- sh -c "$command" 2>>err 3>&- &
		holders+=($!)
		wait_for awk -v n=${#holders[@]} 'END { exit NR < n }' pids
		guards+=("$(pgrep -P "$!")")
		kill -STOP "${holders[-1]}" "${guards[-1]}"
	done
	raft-lock a raft-lock b raft-once c true
	raft-cluster pause all
	touch go
	# shellcheck disable=SC2046 # Several.
	wait_for has_ended $(cut -d ' ' -f 1 pids)
	kill -CONT "${guards[@]}"
	# shellcheck disable=SC2046 # Several.
	wait_for has_ended $(cut -d ' ' -f 2 pids)
	kill -CONT "${holders[@]}"
	for lock in "${holders[@]}"; do lock_ends_with 123; done
}

@test "raft-lock: without a cluster the command gets SIGTERM, and then SIGKILL" {
	cluster_start 1
	lock_begin --ttl=9s deploy -- sh -c 'trap "touch asked" TERM; touch runs
		while :; do sleep 0.1; done'
	raft-cluster pause all
	lock_ends_with 123
	[ -e asked ]
	[[ $(cat err) == *'the lock was lost, and the command ended'* ]]
}

@test "raft-lock: a lock that came too late for its program goes by itself" {
	cluster_start 1
	raft-cluster pause all
	run -124 raft-lock --ttl=3s -w 0.5 deploy touch it
	[[ $output == *'no answer from the cluster in time'* ]]
	raft-cluster resume all
	raft-lock deploy true
	[ ! -e it ]
}

@test "raft-lock: a lock that is deleted ends the command" {
	cluster_start 1
	lock_begin --ttl=9s deploy -- sh -c 'touch runs; exec sleep 1000'
	curl -fsS -X DELETE "$(url_of 1)/v1/keys/@lock/deploy?reserved=1"
	lock_ends_with 123
	[[ $(cat err) == *'its entry was deleted'* ]]
}

@test "raft-lock: a deletion after the last renewal exits 123, too" {
	cluster_start 1
	run -123 raft-lock --ttl=1h a curl -fsS -X DELETE "$(url_of 1)/v1/keys/@lock/a?reserved=1"
	run -123 raft-once --ttl=1h a curl -fsS -X DELETE "$(url_of 1)/v1/keys/@once/@running/a?reserved=1"
	run -123 raft-lock --until-back=1h b raft-lock --break="$(uname -n)" b
	run -123 raft-lock --until-back=forever b raft-lock --break="$(uname -n)" b
}
