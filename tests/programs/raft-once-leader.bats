#!/usr/bin/env bats
# The parameter `job`: what the leader does for raft-once, and what it leaves to it.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
	url=$(url_of 1)
}

# Write KEY; print the status, and the header Raft-Job without its numbers.
put() { # KEY QUERY DATA [CURL-OPTION...]
	curl -sS -o /dev/null -w '%{http_code} %header{raft-job}' -X PUT --data-binary "$3" \
		"${@:4}" "$url/v1/keys/$1?reserved=1&$2" |
		sed -E 's/ ([0-9]+ ){3}/ /; s/ (status|try)=.*//; s/ $//'
}

begin() { # JOB [CURL-OPTION...]
	put @once/@running/job "if=0&ttl=1h&job=$1" 'web1 7' "${@:2}"
}

# The types and keys of the entries of jobs.
entries() {
	raft-dump -k '@once/*' -y data,delete --format='%y:%k\n' | xargs
}

@test "job: a run is four entries, and a call that is not due is none" {
	raft-once --every=1d job -- sh -c 'raft-once --list | grep running'
	[ "$(entries)" = \
		'data:@once/@running/job data:@once/job data:@once/job delete:@once/@running/job' ]
	last=$(field_of 1 applied)
	raft-once -q --every=1d job -- false
	[ "$(begin 86400000-0-1)" = "412 done $(uname -n)" ]
	[ "$(field_of 1 applied)" -eq "$last" ]
}

@test "job: a repeated request gets the same answer, and writes nothing" {
	for _ in 1 2; do
		[ "$(begin 0-0-1 -H 'Idempotency-Key: s/1')" = '200 began web1' ]
	done
	[ "$(begin 0-0-1)" = 412 ]
	lock=$(raft-dump -k @once/@running/job --format=%i)
	for _ in 1 2; do
		[ "$(put @once/job "job=end&if=@once/@running/job=$lock" 'done web1' \
			-H 'Idempotency-Key: t/1')" = '200 released' ]
	done
	[ "$(entries | wc -w)" -eq 4 ]
}

@test "job: only the holder's condition releases a lock" {
	[ "$(begin 0-0-1)" = '200 began web1' ]
	[ "$(put @once/job job=end 'done web2')" = 200 ]
	[ "$(put @once/job 'job=end&if=@once/@running/job=1' 'done web2')" = 412 ]
	lock=$(raft-dump -k @once/@running/job --format=%i)
	[ "$(put other "job=end&if=@once/@running/job=$lock" x)" = 200 ]
	put @once/other "job=end&if=@once/@running/job=$lock" x
	[[ $(entries) != *delete* ]]
}

@test "job: in an unusual case the leader only writes the lock" {
	for job in '' 1 1-2 0-0-x 00-0-1 0-0--1 999999999999999999-0-1; do
		[ "$(begin "$job")" = 200 ]
		curl -fsS -X DELETE "$url/v1/keys/@once/@running/job?reserved=1"
	done
	[ "$(put @once/@running/job 'ttl=1h&job=0-0-1' 'web1 7')" = 200 ]
	[[ $(entries) != *data:@once/job* ]]
	for record in nonsense 'done web1 status=0 try=1 since=2999-01-01T00:00:00.000Z'; do
		curl -fsS -X DELETE "$url/v1/keys/@once/@running/job?reserved=1"
		put @once/job '' "$record"
		[ "$(begin 86400000-0-1)" = 200 ]
	done
}

@test "job: an entry whose session could expire has no sequel" {
	[ "$(begin 0-0-1 -H 'Idempotency-Key: s/1')" = '200 began web1' ]
	lock=$(raft-dump -k @once/@running/job --format=%i)
	[ "$(put @once/job "job=end&if=@once/@running/job=$lock" 'done web1' \
		-H 'Idempotency-Key: s/2')" = 200 ]
	[[ $(entries) != *delete* ]]
}
