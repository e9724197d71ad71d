#!/usr/bin/env bats
# time-limits: every program ends in time, whoever does not answer.

load helpers

teardown() {
	[ -z "$other" ] || kill "$other"
	cluster_stop
}

# The exit status of each program: of a cluster without a majority, and of a
# member that takes connections but is silent. On a busy machine the only member
# may have a request at the moment when the time is over: its outcome is unknown.
# Or it is too slow for raft-status, which without -t gives it a second.
commands() {
	cat <<-'END'
		[56] 6 raft-append -t 5s x
		[56] 6 raft-append -t 5s --session=s x
		[56] 6 raft-append -t 5s -k k x
		5 4 raft-dump -t 5s
		5 4 raft-dump -t 5s --latest
		5 4 raft-dump -t 5s -k k
		125 125 raft-lock -t 5s n -- touch ran
		125 125 raft-lock -t 5s --no-wait n -- touch ran
		124 124 raft-lock -t 0 -w 5s n -- touch ran
		125 125 raft-once -t 5s n -- touch ran
		125 125 raft-once -t 5s --no-wait n -- touch ran
		125 125 raft-each -t 5s -g g --no-newline -- touch ran
		125 125 raft-each -t 5s -g g --drain --no-newline -- touch ran
		[45] 4 raft-status
		5 4 raft-status -t 5s --leader
		5 4 raft-status -t 5s --wait=healthy
		5 4 raft-status -t 5s
		0 4 raft-member -t 5s list
		5 4 raft-member -t 5s add 9 127.0.0.1:7409
		5 4 raft-member -t 5s remove 3
		5 4 raft-member -t 5s transfer 2
		5 4 raft-forget -t 5s --yes --before=2
		5 4 raft-snapshot -t 5s take
		5 4 raft-snapshot -t 5s save -o x.snap
		5 4 raft-bench -t 5s -N 10 --read
		5 4 env RAFT_TIMEOUT=5s raft-backup .
	END
}

# Run all of them at the same time, and compare their statuses. None takes long,
# and the limit is only for one that would not end.
all_end_with() { # COLUMN
	local wanted command status number=0 failed=0 pids=()
	while read -r wanted command; do
		mkdir "$((++number))"
		(
			cd "$number" || exit
			# shellcheck disable=SC2086 # Words, as a shell splits them.
			exec timeout -s KILL 60 $command >out 2>err </dev/null
		) 3>&- &
		pids+=($!)
	done < <(commands | cut -d ' ' -f "$1,3-")
	number=0
	while read -r wanted command; do
		status=0
		wait "${pids[number]}" || status=$?
		number=$((number + 1))
		# shellcheck disable=SC2053 # A pattern.
		[[ $status == $wanted ]] && [ ! -e "$number/ran" ] && continue
		printf '%s: %s, not %s: %s\n' "$command" "$status" "$wanted" \
			"$(cat "$number/err")"
		failed=1
	done < <(commands | cut -d ' ' -f "$1,3-")
	return "$failed"
}

knows_no_leader() { # ID
	[ "$(field_of "$1" leader)" = 0 ]
}

@test "time-limits: without a majority every program ends in time" {
	cd "$BATS_TEST_TMPDIR"
	cluster_start 3
	raft-append --print=none -k k 1
	raft-cluster kill 1
	raft-cluster kill 2
	# If it led, it goes on to accept requests for an election timeout.
	wait_for knows_no_leader 3
	all_end_with 1
	run_census 5 raft-status
	run_census 0 raft-member list
	RAFT_TIMEOUT=5s run -5 timeout -s KILL 60 raft-cluster kill leader
}

@test "time-limits: at an address where nobody answers every program ends in time" {
	local port
	cd "$BATS_TEST_TMPDIR"
	port=$(free_port)
	perl -MIO::Socket::INET -e '
		$s = IO::Socket::INET->new(Listen => 100,
			LocalAddr => "127.0.0.1:$ARGV[0]") or die;
		open my $f, ">", "listens";
		sleep 1 while 1' "$port" 3>&- &
	other=$!
	wait_for test -e listens
	export RAFT_ENDPOINTS=127.0.0.1:$port
	all_end_with 2
	run -4 timeout -s KILL 60 raft-cert join d <<-END
		http://$RAFT_ENDPOINTS 2 sha256//$(head -c 32 /dev/zero | base64) $(printf %064d 0)
	END
	[[ $output == *"timed out"* ]]
}

# Run COMMAND, which must not end within three seconds, and note it if it does.
must_wait() { # COMMAND [ARG...]
	local status=0
	{ timeout -s KILL 3 "$@" </dev/null || status=$?; } 2>>said
	[ "$status" -eq 137 ] || printf '%s: %s\n' "$*" "$status" >>ended
}

@test "time-limits: a timeout that the user has set holds while no member is up" {
	local command pids=()
	cd "$BATS_TEST_TMPDIR"
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS RAFT_TIMEOUT=''
	echo 'timeout = 1h' >conf
	touch ended
	while read -r command; do
		# shellcheck disable=SC2086 # Words, as a shell splits them.
		must_wait $command 3>&- &
		pids+=($!)
	done < <(
		# Those that begin with the status have tests of their own.
		commands | sed -n '/ list$/d; /raft-bench/d; s/5s/10s/; s/^[^ ]* [^ ]* \(.*10s\)/\1/p'
		echo 'env RAFT_CONFIG=conf raft-append x'
	)
	run -4 timeout 9 raft-append x # The default does not.
	wait "${pids[@]}"
	prints_nothing cat ended
}

@test "time-limits: a worker that is told to stop does not wait for members that are down" {
	local worker status=0
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	timeout --foreground -s KILL 60 raft-each -t 1h --ttl=1h -g g --no-newline -- true 3>&- &
	worker=$!
	wait_for raft-dump --latest -k @each/g
	raft-cluster kill all
	kill "$worker"
	wait "$worker" || status=$?
	[ "$status" -eq 143 ]
}

@test "time-limits: at a member that is paused every program ends in time" {
	local id
	cd "$BATS_TEST_TMPDIR"
	cluster_start 3
	raft-append --print=none -k k 1
	id=$(leader_id)
	RAFT_ENDPOINTS=$(url_of "$id")
	raft-cluster pause "$id"
	all_end_with 2
}

@test "time-limits: who waits for a lock gives up when the cluster is away" {
	cd "$BATS_TEST_TMPDIR"
	cluster_start 3
	raft-lock n -- sleep 1000 3>&- &
	other=$!
	wait_for raft-dump --latest -k @lock/n
	(raft-status --wait=leader && sleep 1 && raft-cluster pause all) 3>&- &
	run -125 timeout -s KILL 60 raft-lock -t 1s n -- touch ran
	[[ $output == *"no answer in time"* ]]
	[ ! -e ran ]
}
