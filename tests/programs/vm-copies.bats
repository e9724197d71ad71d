#!/usr/bin/env bats
#
# Virtual machines are cloned, restored, or reverted with their memory.

load helpers

QUICK=(--election-timeout-min=1s --election-timeout-max=2s)
NEVER=(--election-timeout-min=200s --election-timeout-max=300s)

setup() {
	local id
	cd "$BATS_TEST_TMPDIR" || return
	for id in 1 2 3 4; do ADDRESS[id]=127.0.0.1:$(free_port); done
	export RAFT_ENDPOINTS=${ADDRESS[1]},${ADDRESS[2]},${ADDRESS[3]}
	PIDS=()
}

teardown() {
	down "${!PIDS[@]}" || true
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 15 ./*.trace
}

up() { # ID [OPTION...]
	raft-node serve -D "$1" --id="$1" "${@:2}" \
		--members="1=${ADDRESS[1]},2=${ADDRESS[2]},3=${ADDRESS[3]}" 2>>"$1.trace" 3>&- &
	PIDS[$1]=$!
}

down() { # ID...
	local id
	for id; do
		kill -9 "${PIDS[id]}"
		wait "${PIDS[id]}" || true
		unset 'PIDS[id]'
	done
} 2>/dev/null

at() { # ID
	printf 'http://%s\n' "${ADDRESS[$1]}"
}

is_field() { # ID FIELD VALUE
	[ "$(field_of "$(at "$1")" "$2")" = "$3" ]
}

has_all_of() { # ID OTHER
	is_field "$1" applied "$(field_of "$(at "$2")" last)"
}

has_said() { # ID TEXT
	grep -q "$2" "$1.trace"
}

start_three() { # [OPTION OF MEMBER 3]
	up 1 "${QUICK[@]}"
	up 2 "${QUICK[@]}"
	up 3 "${QUICK[@]}" "$@"
	raft-status --wait=healthy
}

# A copy of member ID's directory, with its settings, at another address.
start_clone() { # ID
	raft-node serve -D 4 --id="$1" -l "${ADDRESS[4]}" --advertise="${ADDRESS[$1]}" \
		--join="${ADDRESS[1]}" "${QUICK[@]}" 2>>4.trace 3>&- &
	PIDS[4]=$!
}

copy_running() { # ID TO
	kill -STOP "${PIDS[$1]}"
	cp -a "$1" "$2"
	kill -CONT "${PIDS[$1]}"
}

# Member 1 leads. The others stand only once, at their start.
start_for_revert() { # [OPTION OF MEMBER 1 [OF MEMBER 2 [OF MEMBER 3]]]
	up 2 "${NEVER[@]}" --snapshot-logs-since-last=10 ${2:+"$2"}
	up 3 "${NEVER[@]}" ${3:+"$3"}
	wait_for is_field 2 role pre-candidate
	wait_for field_of "$(at 3)" id
	[ -n "${3-}" ] || wait_for is_field 3 role pre-candidate
	up 1 --election-timeout-min=20s --election-timeout-max=30s ${1:+"$1"}
	lead_by 1
	raft-append --print=none first
	wait_for has_all_of 2 1
}

pause_leader() {
	status_at "$(at 1)" >status
	kill -STOP "${PIDS[1]}"
}

# Member ID learns that the paused leader has committed these lines.
commit_forgotten() { # ID LINE...
	python3 -BES "$BATS_TEST_DIRNAME/forgotten.py" "$1" "$(at "$1")" "${@:2}" <status
}

# Member 3 is off. Member 2 has committed the line `second' in member 1's term, and
# member 1, which is paused, knows nothing of it.
revert_leader() {
	start_for_revert
	down 3
	pause_leader
	commit_forgotten 2 second
}

has_compacted() { # ID
	[ "$(field_of "$(at "$1")" first)" -gt 10 ]
}

# Send a request to the paused member 1, and let it run. Print the answer.
resume_with() { # REQUEST-LINE [BODY]
	local body=${2-}
	{
		printf '%s\r\n' "$1 HTTP/1.1" "Host: ${ADDRESS[1]}" 'Connection: close' \
			"Content-Length: ${#body}" '' >&0
		printf %s "$body" >&0
		kill -CONT "${PIDS[1]}"
		cat
	} <>"/dev/tcp/${ADDRESS[1]/://}"
}

# Member 2 stands for election again.
restart_two() {
	down 2
	up 2 "${QUICK[@]}"
}

@test "copies: a clone of the leader says what it is, and the cluster goes on" {
	start_three
	lead_by 1
	copy_running 1 4
	start_clone 1
	wait_for has_said 4 'this is a clone'
	raft-append --print=none line
	raft-status --wait=healthy
	fails has_said 4 'leader in term'
	fails has_said 1 'this is a clone'
	export RAFT_ENDPOINTS=only=${ADDRESS[4]}
	reports_problem "http://${ADDRESS[4]}" clone
}

@test "copies: a clone does not stand for election beside a member that lacks entries" {
	start_three
	lead_by 1
	down 3
	raft-append --print=none -k k old
	wait_for has_all_of 2 1
	copy_running 2 4
	raft-append --print=none -k k new
	down 1 2
	# The original does not stand either, so only the clone could win.
	up 2 "${NEVER[@]}"
	wait_for is_field 2 role pre-candidate
	start_clone 2
	wait_for has_said 4 'this is a clone'
	up 3 "${QUICK[@]}"
	wait_for field_of "$(at 3)" id
	run_in_vain 5 raft-dump -t 5s --latest -k k --raw
	fails has_said 4 'leader in term'
	up 1 "${QUICK[@]}"
	[ "$(raft-dump --latest -k k --raw)" = new ]
}

@test "copies: a clone that leads steps down when the original starts" {
	start_three
	lead_by 1
	raft-append --print=none old
	down 2 3 1
	cp -a 1 4
	up 3 "${QUICK[@]}"
	start_clone 1
	wait_for has_said 4 'leader in term'
	up 1 "${QUICK[@]}"
	wait_for has_said 4 'this is a clone'
	raft-append --print=none new
	[ "$(raft-dump --raw | xargs)" = 'old new' ]
}

@test "copies: a clone stands for election once it has the member's address" {
	start_three
	lead_by 1
	down 3
	raft-append --print=none old
	wait_for has_all_of 2 1
	copy_running 2 4
	start_clone 2
	wait_for has_said 4 'this is a clone'
	down 1 2
	up 3 "${QUICK[@]}"
	[ "$(python3 -BES "$BATS_TEST_DIRNAME/forward.py" "${ADDRESS[2]#*:}" "${ADDRESS[4]#*:}" \
		raft-dump --raw)" = old ]
}

@test "copies: a leader that was reverted with its memory confirms no read" {
	revert_leader
	[[ $(resume_with 'GET /v1/log') == 'HTTP/1.1 503'* ]]
	has_said 1 'put back to an earlier state'
	restart_two
	up 3 "${QUICK[@]}"
	[ "$(raft-dump --raw | xargs)" = 'first second' ]
	raft-status --wait=healthy
}

@test "copies: a reverted leader acknowledges no entry, and then follows the right log" {
	revert_leader
	[[ $(resume_with 'POST /v1/log' third) == 'HTTP/1.1 50'[34]* ]]
	has_said 1 'put back to an earlier state'
	restart_two
	raft-append --print=none fourth
	wait_for has_all_of 1 2
	[ "$(raft-dump --raw 1 | xargs)" = 'first second fourth' ]
}

# The append must leave before the next heartbeat.
@test "copies: a reverted leader acknowledges no entry at an index that was compacted" {
	start_for_revert --heartbeat-interval=5s --trailing-entries=5
	down 3
	pause_leader
	commit_forgotten 2 {1..50}
	wait_for has_compacted 2
	[[ $(resume_with 'POST /v1/log' third) == 'HTTP/1.1 50'[34]* ]]
	has_said 1 'put back to an earlier state'
}

@test "copies: a witness without the entries ends the leadership of a reverted leader" {
	start_for_revert '' '' --witness
	pause_leader
	commit_forgotten 2 second
	commit_forgotten 3 second
	down 2
	[[ $(resume_with 'GET /v1/log') == 'HTTP/1.1 503'* ]]
	has_said 1 'put back to an earlier state'
	up 2 "${QUICK[@]}"
	[ "$(raft-dump --raw | xargs)" = 'first second' ]
}

@test "copies: a witness says that both restored servers have lost entries" {
	start_three --witness
	raft-append --print=none old
	copy_running 1 old-1
	copy_running 2 old-2
	seq 500 | raft-append --print=none
	is_everywhere() { [ "$(field_of "$(at 3)" witness_everywhere)" -ge "$1" ]; }
	wait_for is_everywhere "$(raft-dump -n 1 --format=%i)"
	kill -STOP "${PIDS[1]}" "${PIDS[2]}"
	down 1 2
	rm -r 1 2
	mv old-1 1
	mv old-2 2
	up 1 "${QUICK[@]}"
	up 2 "${QUICK[@]}"
	reports_problem "http://${ADDRESS[3]}" witness-ahead
	has_said 3 'the others lost entries up to 5[0-9][0-9]; replace this witness'
}
