#!/usr/bin/env bats
# Jobs that a group has not done either stay, or their loss is reported.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	lift_guard
}

teardown() {
	[ -z "${worker-}" ] || kill "$worker" || true
	cluster_stop
}

put() { # KEY DATA
	curl -fsS -o /dev/null -X PUT --data-binary "$2" \
		"$(url_of 1)/v1/keys/$1?reserved=1"
}

is_forgotten() { # INDEX
	[ "$(field_of 1 kept)" -gt "$1" ]
}

# Make --keep=1MiB forget all that is in the log now.
overflow() {
	local last
	last=$(raft-append -k other last)
	seq -f %01000g 1500 | raft-append --print=none -k other
	wait_for is_forgotten "$last"
}

# Append more than --keep=1MiB allows, and wait until GROUP is named as the cause.
overflow_held_by() { # GROUP
	seq -f %01000g 1500 | raft-append --print=none -k other
	wait_for is_held_by "$1"
}

is_held_by() { # PATTERN
	[[ $(field_of 1 keep_warning) == '--keep waits: the group '$1' is at entry '* ]]
}

post_forget() { # BODY [QUERY]
	curl -sS -o reply -w '%{http_code}' -d "$1" "$(url_of 1)/v1/forget${2-}"
}

forget_all() {
	raft-forget --yes -q --force --before="$(raft-append -k other last)"
}

state_of() { # GROUP
	curl -fsS "$(url_of 1)/v1/work" |
		jq -r --arg name "$1" '.queues[] | select(.name == $name).state'
}

@test "groups: a plain --keep stops at a waiting job, names the group, and goes on after it" {
	local early job
	cluster_start 1 --keep=1MiB
	raft-each -k jobs -g mailer --drain --no-newline -- true
	early=$(raft-append early)
	job=$(seq 100 | raft-append -k jobs | sed -n 1p)
	overflow_held_by mailer
	wait_for is_forgotten "$early"
	run_census 1 raft-status --check
	[[ $output == *"the group mailer is at entry $job"* ]]
	raft-each -k jobs -g mailer --newline --drain -- cat | cmp - <(seq 100)
	wait_for is_forgotten $((job + 100))
	wait_for raft-status --check
}

@test "groups: a plain age stops at a waiting job, until the group is removed" {
	local job
	cluster_start 1 --keep=1s
	raft-each -k jobs -g mailer --drain --no-newline -- true
	job=$(raft-append -k jobs a b | sed -n 1p)
	raft-append --print=none later
	wait_for is_held_by mailer
	[ "$(raft-dump -q -k jobs --raw | xargs)" = 'a b' ]
	raft-each -g mailer --remove --force
	wait_for is_forgotten "$job"
	wait_for raft-status --check
}

@test "groups: jobs that are lost already hold nothing, but the group's later jobs do" {
	local job
	cluster_start 1 --keep=1MiB
	raft-each -k jobs -g old --drain --no-newline -- true
	raft-append --print=none -k jobs a b
	forget_all
	overflow
	raft-forget --yes --before="$(raft-append last)"
	[ "$(state_of old)" = lost ]
	job=$(raft-append -k jobs c)
	overflow_held_by old
	[[ $(field_of 1 keep_warning) == *" entry $job" ]]
	[ "$(state_of old)" = lost ]
	[ "$(raft-each -q -k jobs -g old --skip --drain --no-newline -- cat)" = c ]
}

@test "groups: POST /v1/forget stops at a waiting job, unless it is forced" {
	local job last
	cluster_start 1
	raft-each -k jobs -g g --drain --no-newline -- true
	job=$(raft-append -k jobs a b | sed -n 1p)
	last=$(raft-append last)
	[ "$(post_forget "{\"before_index\":$last}" '?dry_run=1')" = 200 ]
	holds ".first == $job and .held == \"the group g is at entry $job\"" <reply
	[ "$(post_forget "{\"before_index\":$last}")" = 409 ]
	holds ".detail | test(\"group g .*before $job were forgotten\")" <reply
	[ "$(post_forget '{"keep_bytes":1}')" = 409 ]
	holds '(.detail | test("nothing was forgotten")) and (.hint | test("force"))' <reply
	[ "$(raft-dump -q -k jobs --raw | xargs)" = 'a b' ]
	[ "$(state_of g)" = ok ]
	[ "$(post_forget "{\"before_index\":$last,\"force\":true}")" = 200 ]
	holds ".first == $last and .held == null" <reply
	[ "$(state_of g)" = lost ]
}

@test "groups: the status and the worker report jobs that are forgotten by force" {
	local group
	cluster_start 1
	raft-append --print=none -k old first
	raft-each -k old -g old --drain --no-newline -- true
	raft-each -k new -g new --drain --no-newline -- true
	# Older workers leave a group without jobs like this.
	put @each-selection/released '-k released'
	for group in old new released; do
		raft-append --print=none -k "$group" a b c
	done
	run -0 raft-status --work
	forget_all
	for group in old new released; do
		run -1 raft-status --work
		grep -E "^queue +$group +0 left, jobs LOST " <<<"$output"
		run -3 raft-each -k "$group" -g "$group" --drain --no-newline -- cat
		[[ $output == *"were forgotten"* ]]
		raft-append --print=none -k "$group" d
		run -0 --separate-stderr raft-each -k "$group" -g "$group" --drain --skip --no-newline -- cat
		[ "$output" = d ]
		[[ $stderr == *"skips forgotten entries"* ]]
	done
	run -0 raft-status --work
}

@test "groups: each of 130 groups holds --keep, and reports a forced loss" {
	cluster_start 1 --keep=1MiB
	seq -f '@each-selection/g%g:-k jobs' 130 | curl -fsS -o /dev/null --data-binary @- \
		"$(url_of 1)/v1/keys?reserved=1&split=lines&separator=:"
	raft-append --print=none -k jobs first second
	overflow_held_by 'g+([0-9])'
	run -0 raft-status --work
	forget_all
	run -1 raft-status --work
	[ "$(grep -c 'jobs LOST' <<<"$output")" -eq 130 ]
}

@test "groups: forgotten entries that were not its jobs are no loss" {
	cluster_start 1 --keep=1MiB
	raft-append --print=none -k busy slow
	raft-each -k idle -g idle --drain --no-newline -- true
	put @each-selection/released '-k released'
	raft-each -k busy -g busy --drain --no-newline -- \
		sh -c 'cat >>out; until [ -e go ]; do sleep 0.1; done' 3>&- &
	worker=$!
	wait_for grep slow out
	overflow_held_by busy
	run -0 raft-status --work
	raft-append --print=none -k busy next
	touch go
	wait "$worker"
	worker=
	[ "$(cat out)" = slownext ]
	overflow
	forget_all
	run -0 raft-status --work
	raft-each -k idle -g idle --drain --no-newline -- false
	raft-each -k released -g released --drain --no-newline -- false
	fails grep -E 'the group (idle|released)' "$RAFT_CLUSTER_DIR/1.trace"
}

@test "groups: a new group has a position before its first job" {
	cluster_start 1
	raft-each -k jobs -g new --drain --no-newline -- true
	[ "$(raft-dump --latest --raw -k @each/new)" = '1 next=1 known=1' ]
}

@test "groups: a forced raft-forget is reported, also after a restart" {
	# Use the real member. That of lift_guard has its own copy of the library, without seeded bugs.
	PATH=${PATH#"$RAFTKIT_TESTS"/unguarded:}
	cluster_start 1
	raft-each -k jobs -g g --drain --no-newline -- true
	raft-append --print=none -k jobs a
	forget_all
	[ "$(state_of g)" = lost ]
	raft-cluster kill 1
	raft-cluster restart 1
	run -1 raft-status --work -J
	holds '.state == "lost" and (.ok | not)' <<<"$output"
	raft-status --metrics=.
	grep -x 'raftkit_queue_lost{.*name="g"} 1' raftkit-work-*.prom
	raft-each -k jobs -g g --drain --skip --no-newline -- true
	raft-status --metrics=.
	grep -x 'raftkit_queue_lost{.*name="g"} 0' raftkit-work-*.prom
}

@test "groups: if nobody knows whether the entries were jobs, the status says so" {
	cluster_start 1
	# Older workers did not record their -k.
	put @each/unknown '1 next=1'
	raft-append --print=none a
	forget_all
	run -1 raft-status --work
	grep -E '^queue +unknown +\? left, jobs MAYBE LOST ' <<<"$output"
	[ "$(state_of unknown)" = maybe-lost ]
}

@test "groups: a group without a position notices what was forgotten since its creation" {
	cluster_start 1
	put @each-selection/g '-k jobs'
	raft-append --print=none -k jobs a
	forget_all
	# An older leader writes none.
	curl -fsS -X DELETE "$(url_of 1)/v1/keys/@each/g?reserved=1"
	[ "$(state_of g)" = maybe-lost ]
	run -3 raft-each -k jobs -g g --drain --no-newline -- cat
	[ "$(state_of g)" = maybe-lost ]
	raft-each -k jobs -g g --drain --skip --no-newline -- cat
	[ "$(state_of g)" = ok ]
}

@test "groups: a new group runs the jobs of which a rule has left only copies" {
	cluster_start 1 --keep=audit=1s --keep=1GiB
	raft-append --print=none -k jobs a b
	raft-append --print=none -k audit old
	wait_for is_forgotten "$(raft-append -k audit new | awk '{ print $1 - 1 }')"
	raft-each -k other -g other --drain --no-newline -- false
	[ "$(state_of other)" = ok ]
	raft-append --print=none -k jobs c
	[ "$(raft-each -k jobs -g g --drain --no-newline -- cat)" = abc ]
	prints_nothing raft-each -k jobs -g g --drain --no-newline -- cat
	prints_nothing raft-each -k jobs -g late --from=now --drain --no-newline -- cat
	run -0 raft-status --work
}

@test "groups: a failed job is set aside, even if it is larger than max-entry-bytes" {
	local job
	cluster_start 1
	job=$(seq -f %02000g 1 | raft-append -k jobs)
	raft-append --print=none -k jobs small
	echo --max-entry-bytes=1KiB >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
	run -1 raft-each -k jobs -g g --drain --tries=1 --no-newline -- sh -c 'wc -c >>out; [ "$(wc -l <out)" = 2 ]'
	[ "$(xargs <out)" = '2000 5' ]
	raft-each -g g --failed -J | holds ".index == $job"
	raft-each -g g --retry
	[ "$(raft-each -k jobs -g g --drain --no-newline -- wc -c)" = 2000 ]
}

@test "groups: --remove says that failed jobs stay, and how to delete them" {
	cluster_start 1
	raft-append --print=none -k jobs a b
	expect_status 1 raft-each -q -k jobs -g w --drain --no-newline -- false
	run -0 raft-each -g w --remove
	[[ $output == *'leaves 2 failed jobs'* ]]
	eval "${output##*: }"
	prints_nothing raft-dump --latest -k 'w/failed/*'
}
