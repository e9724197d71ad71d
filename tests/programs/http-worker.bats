#!/usr/bin/env bats
#
# The worker of sh, curl and jq that raft-http(5) names, under dash and bash.

# shellcheck disable=SC2016 # Commands are for other shells.

load helpers
load awkward

WORKER=$BATS_TEST_DIRNAME/../../cmd/files/share/doc/raftkit/examples/http/worker.sh

# A job that notes its process, and runs until the file `over' is there.
LONG='echo $$ >>started; until [ -e over ]; do sleep 0.1; done'

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export TMPDIR=$PWD/tmp CURL_HOME=$PWD
	mkdir tmp
}

teardown() {
	: >over
	kill_listed pids
	cluster_stop
}

start() { # COUNT
	cluster_start "$1" "$STEADY"
	url=$(url_of 1)
}

# Start a worker of the group g, and set $worker.
work() { # PARAMETERS SCRIPT
	"${SH:-sh}" "$WORKER" g "key=jobs&$1" sh -c "$2" 2>>said 3>&- &
	worker=$!
	echo "$worker" >>pids
}

has_lines() { # FILE COUNT
	[ "$(wc -l <"$1")" -eq "$2" ]
}

has_ended() { # PID
	! grep -qs '^State:.[^Z]' "/proc/$1/status"
}

head_has() { # PATTERN
	raft-dump --latest -k @each/g --raw | grep -q "$1"
}

is_drained() {
	raft-status --work -J | holds '.left == 0'
}

@test "http worker: the command gets each job as it is, and its index, key and condition" {
	local entry
	start 1
	awkward_entries entries
	for SH in dash bash; do
		rm -f got
		for entry in entries/*; do
			echo "$(raft-append -1 --print=index -k jobs <"$entry") jobs $(cksum <"$entry")"
		done >wanted
		work '' 'raft-append -q --print=none fenced && echo "$RAFT_INDEX $RAFT_KEY $(cksum)" >>got'
		wait_for has_lines got "$(wc -l <wanted)"
		wait_for is_drained
		kill "$worker"
		expect_status 143 wait "$worker"
		diff wanted got
		prints_nothing cat said
	done
	prints_nothing raft-dump --latest -k '@each/@workers/*'
	prints_nothing ls tmp
}

@test "http worker: a failing job gets its tries, with pauses, and is set aside" {
	start 1
	raft-append -k jobs bad
	work tries=5 'date +%s%3N >>times; exit 7'
	wait_for has_lines times 5
	wait_for is_drained
	has_lines times 5
	# The fourth pause lasts 0.8 s, and the worker counts whole hundredths.
	holds -s '.[4] - .[3] >= 780' times
	raft-each -g g --failed | grep 'status 7'
}

@test "http worker: a long job outlasts its lease, and the death of its member and leader" {
	cluster_start 3
	lead_by 1
	raft-append -k jobs a
	work ttl=10s "$LONG"
	wait_for test -s started
	raft-cluster kill 1
	sleep 12
	: >over
	wait_for is_drained
	has_lines started 1
}

@test "http worker: a cancel ends the command and its children, even if they ignore SIGTERM" {
	local trap index
	start 1
	work '' 'eval "$(cat)"; sleep 600 & echo $! >child; wait'
	for trap in : 'trap "" TERM'; do
		rm -f child
		index=$(raft-append --print=index -k jobs "$trap")
		wait_for test -s child
		curl -fsS -d '' "$url/v1/jobs/g?do=cancel&index=$index&wait=30s" |
			holds '.state == "cancelled" and (.may_be_running | not)'
		wait_for has_ended "$(<child)"
	done
}

@test "http worker: a job that is cancelled during its pause does not start again" {
	local index
	start 1
	index=$(raft-append --print=index -k jobs bad)
	work tries=99 'cat >>ran; echo >>ran; grep -q good ran'
	wait_for head_has 'failed=[4-9]'
	curl -fsS -d '' "$url/v1/jobs/g?do=cancel&index=$index&wait=30s" | holds '.state == "cancelled"'
	cp ran wanted
	echo good >>wanted
	raft-append -k jobs good
	wait_for is_drained
	diff wanted ran
}

@test "http worker: SIGTERM ends the command, and another worker gets its job at once" {
	start 1
	raft-append -k jobs a
	work ttl=1h "$LONG"
	wait_for test -s started
	kill "$worker"
	expect_status 143 wait "$worker"
	has_ended "$(<started)"
	head_has stopped=1
	work '' "$LONG"
	wait_for has_lines started 2
}

@test "http worker: a command that exits 0 when it is told to stop has not succeeded" {
	local polite='trap "exit 0" TERM; echo $PPID >>started; sleep 600 & wait' index
	start 1
	index=$(raft-append --print=index -k jobs a)
	work '' "$polite"
	wait_for test -s started
	kill "$worker"
	expect_status 143 wait "$worker"
	head_has stopped=1
	# systemd signals all processes of a unit.
	SH=bash work '' "$polite"
	wait_for has_lines started 2
	kill -- "$worker" "-$(tail -n 1 started)"
	expect_status 143 wait "$worker"
	head_has stopped=2
	work '' "$polite"
	wait_for has_lines started 3
	raft-each -g g --cancel "$index"
	run -1 raft-each -g g --await "$index"
}

@test "http worker: a command that does not exist fails no job" {
	start 1
	raft-append -k jobs a
	expect_status 127 timeout 10 sh "$WORKER" g key=jobs ./typo
	[ "$(raft-each -g g -k jobs --drain --no-newline -- cat)" = a ]
}

@test "http worker: the command of a killed or stopped worker ends before another has its job" {
	local signal
	start 1
	raft-append -k jobs a
	work ttl=5s 'exec flock -n -E 0 lock sh -c "echo >>started; exec sleep 600"'
	wait_for test -s started
	for signal in KILL STOP; do
		kill "-$signal" "$worker"
		: >started
		work ttl=5s 'exec flock -n -E 0 lock sh -c "echo >>started; exec sleep 600"'
		wait_for test -s started
	done
	kill "$worker"
	expect_status 143 wait "$worker"
}

@test "http worker: without the cluster the command is killed; then the worker goes on" {
	start 1
	raft-append -k jobs a
	work ttl=3s "$LONG"
	wait_for test -s started
	kill -STOP "$(<"$RAFT_CLUSTER_DIR/1.pid")"
	wait_for has_ended "$(<started)"
	: >over
	kill -CONT "$(<"$RAFT_CLUSTER_DIR/1.pid")"
	wait_for is_drained
	has_lines started 2
}

@test "http worker: if its lease is deleted, it kills the command and joins again" {
	start 1
	raft-append -k jobs a
	work ttl=1h "$LONG"
	wait_for test -s started
	curl -fsS -X DELETE "$url/v1/keys/$(raft-dump --latest -k '@each/@workers/*' --format=%k)?reserved"
	wait_for has_lines started 2
	has_ended "$(head -n 1 started)"
}

@test "http worker: it works with a certificate, and exits 1 if it is refused" {
	SAFE=1 start 1
	raft-cert -q client "$RAFT_TLS" web --keys='g,g/*,jobs'
	printf 'cacert %s\ncert %s\nkey %s\n' "$RAFT_TLS"/{ca,web/cert,web/key}.pem >.curlrc
	raft-append -k jobs a
	RAFT_ENDPOINTS=https://${url#*://} work '' 'cat >got'
	wait_for test -s got
	RAFT_ENDPOINTS=https://${url#*://} run -1 sh "$WORKER" g key=other true
	[[ $output == *'web lacks the pattern other'* ]]
	run -2 sh "$WORKER" g
}
