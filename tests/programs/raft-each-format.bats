#!/usr/bin/env bats
# raft-each -g with -J, --format and large batches.

load helpers

FIELDS='%i %y %T %s %k %u %d %x %b %%t\t\0\n'

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Jobs of two authors, with a gap in their indexes.
start_with_jobs() {
	SAFE=1 cluster_start 1
	raft-cert client -q "$RAFT_TLS" alice
	first=$(raft-append -k jobs/a one)
	raft-append -k other no
	raft-append --tls="$RAFT_TLS/alice" -k 'jobs/"b"' $'"two"\n\\' ''
	printf 'a\0\377' | raft-append -1 -k jobs/c
}

drain() { # GROUP ARG...
	raft-each -k 'jobs/*' --drain -g "$@"
}

jobs_as_json() {
	raft-dump -J -k 'jobs/*' | sed -E 's/,"(term|session|seq)":[^,]*//g'
}

@test "raft-each -J, --format: each entry has its own fields, as in raft-dump" {
	local n
	start_with_jobs
	for n in 1 3 100; do
		drain "json$n" --batch="$n" -J cat | cmp - <(jobs_as_json)
		drain "format$n" --batch="$n" --format="$FIELDS" cat |
			cmp - <(raft-dump -k 'jobs/*' --format="$FIELDS")
	done
	[ "$(drain lines --batch=3 -J wc -l | xargs)" = '3 1' ]
	[ "$(drain newline --batch=3 --format=%s, --newline cat | xargs)" = '3,7,0, 3,' ]
	drain whole -J --newline cat | cmp - <(jobs_as_json)
}

@test "raft-each -J: a job that is repeated, postponed or put back has the same input" {
	start_with_jobs
	jobs_as_json >want
	expect_status 1 drain g -J --batch=9 --tries=2 sh -c 'cat; false' | cmp - <(cat want want)
	raft-each -g g --retry
	drain g -J --batch=9 cat | cmp - want
	drain h -J --batch=9 --tries=2 --backoff=10ms sh -c 'cat; ! mkdir tried' |
		sort | cmp - <(sort want want)
}

@test "raft-each -J: a job that was corrected or forgotten lacks only its author" {
	start_with_jobs
	jobs_as_json | sed 's/,"by":[^,]*//' >want
	expect_status 1 drain g --batch=9 false
	raft-append -k "g/failed/$first" corrected
	raft-each -g g --retry "$first"
	drain g -J cat | cmp - <(sed -n s/one/corrected/p want)
	raft-forget --yes --before="$(raft-append last)"
	run -3 raft-dump -i "$((first + 4))"
	raft-each -g g --retry
	drain g -J cat | cmp - <(sed 1d want)
}

@test "raft-each -J: an entry may have no key and no author" {
	cluster_start 1
	raft-append one
	raft-each -g g --drain -J cat | holds 'keys == ["data", "index", "time", "type"]'
}

@test "raft-each -J: an invalid key in the record of a forgotten job is left out" {
	lift_guard
	cluster_start 1
	first=$(raft-append -k jobs/a one)
	expect_status 1 drain g --arg false
	raft-dump --latest --raw -k "@each-job/g/$first" >record
	sed 's,jobs/a,&\t,' record |
		curl -fsS --data-binary @- "$(url_of 1)/v1/keys/@each-job/g/$first?reserved=1"
	raft-forget --yes --before="$(raft-append last)"
	raft-each -g g --retry "$first"
	drain g -J cat | holds '.data == "one" and .key == null'
}

@test "raft-each --format: refuses other fields, and needs a worker of a group" {
	local field mode
	for field in t n r z; do
		run -125 raft-each -g g --format="%i %%%$field" cat
		[[ $output == *"a job has no field %$field"* ]]
	done
	for mode in '--latest cat' '--table cat' '-g g --failed' '-g g --remove' '-g g -J cat'; do
		# shellcheck disable=SC2086 # Several words.
		run -125 raft-each --format=%i $mode
		[[ $output == *'--format needs -g GROUP and a command, without -J'* ]]
	done
	run -125 raft-each -J --latest cat
	[[ $output == *'-J needs '* ]]
}

@test "raft-each --batch: megabytes of jobs come in one reply, at any member" {
	local id url
	cluster_start 3
	seq -f %0200.0f 20000 | tee want | raft-append -k jobs/a --print=none
	for id in 1 2 3; do
		url=$(url_of "$id")
		drain "g$id" -e "only=$url" --batch=10000 cat | cmp - want
		curl -sSf "$url/v1/log?key=jobs/a&raw&wait=1s&stream=1" | cmp - want
	done
	[ "$(curl -sSf "$url/v1/log?key=jobs/a&raw&wait=1s" | wc -l)" -lt 2000 ]
}
