#!/usr/bin/env bats
# raft-forget --erase: what raftkit has derived from an entry goes with it.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "${worker-}" ] || kill "$worker" || true
	cluster_stop
}

# Let the group set its jobs aside, with their data as the message.
fail_jobs() { # GROUP KEY
	expect_status 1 raft-each -q -g "$1" -k "$2" --drain --message --no-newline -- \
		sh -c 'cat >&2; exit 1' 2>/dev/null
}

forget_all() {
	raft-forget --yes -q --force --before="$(raft-append -k other last)"
}

no_file_has() { # TEXT
	run -1 grep -rq "$1" "$RAFT_CLUSTER_DIR/1"
}

is_delivered() { # KEY
	[ -n "$(raft-dump -k "$1" --raw)" ]
}

# Start a worker whose command notes its job in `out`, waits for `go`, and fails.
start_worker() { # OPTION...
	raft-each -g g -k jobs --drain "$@" --message --no-newline -- sh -c \
		'tee -a out >&2; until [ -e go ]; do sleep 0.1; done; exit 1' 2>err 3>&- &
	worker=$!
	wait_for test -s out
}

finish_worker() {
	touch go
	wait "$worker"
	worker=
}

@test "erase: a job that was set aside, put back, and set aside again" {
	local job
	cluster_start 1
	job=$(raft-append -k jobs secret)
	raft-append --print=none -k jobs public
	fail_jobs g jobs
	fail_jobs h jobs
	raft-each -g g --retry
	fail_jobs g jobs
	raft-each -g g --retry
	raft-forget -J --dry-run --erase "$job" | holds '(.derived | length) >= 8'
	run -0 --separate-stderr raft-forget --erase "$job"
	[[ $output == 'erased the data of 1 entry, '* ]]
	[[ $stderr == *'derived entries'* ]]
	wait_for no_file_has secret
	raft-each -g h --retry
	[ "$(raft-each -g g -k jobs --drain --no-newline -- cat)" = public ]
	[ "$(raft-each -g h -k jobs --drain --no-newline -- cat)" = public ]
}

@test "erase: a chain from a delayed entry, of which only copies are left" {
	local delayed
	cluster_start 1 --keep=jobs=1d --keep='g/*=1d'
	delayed=$(raft-append --in=1ms -k jobs secret)
	wait_for is_delivered jobs
	fail_jobs g jobs
	fail_jobs h 'g/failed/*'
	forget_all
	raft-each -g g --retry
	forget_all
	raft-forget -J --erase "$delayed" | holds '.entries == 1 and .remaining == []'
	wait_for no_file_has secret
	# The kept deletion of g/failed/INDEX has no data, and stays.
	raft-dump --all -k @kept --raw | grep '"type":"delete"'
}

@test "erase: a job that is named by the entry that has set it aside" {
	local job failed
	cluster_start 1
	job=$(raft-append -k jobs secret)
	fail_jobs g jobs
	failed=$(raft-dump --latest -k "g/failed/$job" --format=%i)
	raft-each -g g --retry
	raft-forget --erase "$failed"
	wait_for is_erased_key "@each-retry/g/$job"
	[ "$(raft-dump --all --format='%i %d\n' | grep secret)" = "$job secret" ]
	prints_nothing raft-each -g g -k jobs --drain --no-newline -- cat
}

@test "erase: a key that only looks like that of a failed job stays, or is named" {
	local job own
	cluster_start 1
	job=$(raft-append -k jobs secret)
	fail_jobs removed jobs
	raft-each -g removed --remove
	own=$(leave_failed_key builds "$job" mine)
	raft-forget -J --erase "$job" | holds '.remaining == []'
	wait_for no_file_has secret
	# Now there is nothing to compare it with.
	run -7 raft-forget --dry-run --erase "$job"
	run -7 --separate-stderr raft-forget --erase "$job"
	[[ $stderr == *"entry $own keeps its data"* ]]
	[ "$(raft-dump --raw -i "$own")" = mine ]
}

@test "erase: a job that is running is neither tried again nor set aside" {
	local job tries
	cluster_start 1
	for tries in 1 3; do
		rm -f out go
		job=$(raft-append -k jobs secret)
		start_worker --tries="$tries"
		raft-forget --erase "$job"
		finish_worker
		[ "$(cat out)" = secret ]
		prints_nothing raft-each -g g --failed -J
		wait_for no_file_has secret
	done
}

@test "erase: a job that a worker has fetched, but not begun, does not run" {
	local job
	cluster_start 1
	# The ranges grow while jobs are short.
	{ yes short | head -n 7 && echo slow; } | raft-append --print=none -k jobs
	job=$(raft-append -k jobs secret)
	raft-append --print=none -k jobs last
	raft-each -g g -k jobs --drain --no-newline -- sh -c 'data=$(cat); echo "$data" >>out
		[ "$data" != slow ] || until sleep 1 && [ -e go ]; do :; done' 3>&- &
	worker=$!
	wait_for grep slow out
	raft-forget --erase "$job"
	wait_for no_file_has secret
	finish_worker
	[ "$(grep -v short out | xargs)" = 'slow last' ]
}

@test "erase: the leader refuses to take an erased job back as a failed one" {
	local job
	cluster_start 1
	raft-each -g g -k jobs --drain --no-newline -- true
	job=$(raft-append -k jobs secret)
	leave_failed_key builds "$job" mine
	raft-forget --erase "$job"
	[ "$(curl -sS -o /dev/null -w '%{http_code}' -d secret "$(url_of 1)/v1/keys/g/failed/$job")" = 410 ]
	raft-append -k "builds/failed/$job" mine
}

@test "erase: a forgotten original leaves the file that also has newer lines" {
	local entry
	cluster_start 3
	entry=$(raft-append -k name secret)
	raft-cluster kill 3
	forget_all
	raft-forget --erase "$entry"
	raft-cluster restart 3
	wait_for fails grep -rq secret "$RAFT_CLUSTER_DIR"/[123]
}
