#!/usr/bin/env bats
# GET /v1/work and the limit of GET /v1/keys, with the records of real programs.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers

# Ask a member, and print what a jq filter makes of the answer.
work() { # FILTER
	curl -fsS "${RAFT_ENDPOINTS%%,*}/v1/work" | command jq -c "$1"
}

work_is() { # FILTER VALUE
	[ "$(work "$1")" = "$2" ]
}

put() { # KEY DATA
	curl -fsS -o /dev/null -X PUT --data-binary "$2" \
		"${RAFT_ENDPOINTS%%,*}/v1/keys/$1?reserved=1"
}

@test "work: jobs, queues and locks are shown as their programs left them" {
	local index
	cluster_start 1
	work_is '[.jobs, .queues, .locks, .delayed, .truncated]' '[[],[],[],0,false]'

	raft-append --print=none -k mail/a good bad good
	expect_status 1 raft-each --drain --tries=1 -g mailers -k 'mail/*' --no-newline -- grep -q good
	raft-each --drain -g all --no-newline -- true
	work_is '[.queues[] | [.name, .key, .left, .failed, .oldest]]' \
		'[["all","",0,0,null],["mailers","mail/*",0,1,null]]'
	work_is '.queues[1].last_failure' \
		"$(raft-dump -J --latest -k 'mailers/failed/*' | jq .time)"

	seq 100 | raft-append --print=none
	index=$(raft-append -k mail/b erased)
	raft-append --print=none -k mail/c 1 2 3
	work_is '[.queues[].left]' '[104,4]'
	raft-forget --yes --erase "$index"
	wait_for is_erased_key mail/b
	work_is '[.queues[].left]' '[103,3]'
	work_is '.queues[1].oldest' \
		"$(raft-dump -J -k mail/c | jq -s '.[0].time')"
	raft-append -k mailers/failed/7 again
	raft-each -g mailers --retry 7
	work_is '[.queues[].left]' '[103,4]'
	raft-each -g mailers --cancel 7

	raft-append --print=none --in=1d -k mail/d later
	work_is '[.delayed, .queues[].left]' '[1,103,3]'

	raft-once --every=1d backup -- true
	run -7 raft-once sync -- sh -c 'exit 7'
	put @once/gone 'began web3 try=1 since=2026-01-01T03:00:00.000Z late=2026-01-02T03:00:00.000Z'
	# The first job asks, while it holds a lock and runs under raft-once.
	raft-each --drain -g mailers -k 'mail/*' --no-newline -- \
		raft-lock deploy -- raft-once now -- \
		curl -fsS -o "$BATS_TEST_TMPDIR/seen" "$RAFT_ENDPOINTS/v1/work"
	run -0 jq -c '[.jobs[] | [.name, .state, .status, .overdue]],
		[.locks[] | [.name, .host, .pid > 0]],
		(.queues[1] | [.left, [.workers[].host]])' "$BATS_TEST_TMPDIR/seen"
	[ "${lines[0]}" = '[["backup","done",0,false],["gone","lost",null,true],["now","running",null,false],["sync","failed",7,false]]' ]
	[ "${lines[1]}" = "[[\"deploy\",\"$HOSTNAME\",true]]" ]
	[ "${lines[2]}" = "[3,[\"$HOSTNAME\"]]" ]

	raft-cluster kill 1
	raft-cluster restart 1
	wait_for work_is '[[.queues[].left], .locks]' '[[103,0],[]]'
	[ "$(curl -fsS "$RAFT_ENDPOINTS/v1/keys?limit=3&prefix=mail&raw")" = $'good\nbad\n3' ]
	[ "$(curl -fsS "$RAFT_ENDPOINTS/v1/keys?limit=0")" = "" ]
	run -22 curl -fsS "$RAFT_ENDPOINTS/v1/keys?limit=x"
}

@test "work: a job whose record is not understood can be overdue" {
	cluster_start 1
	put @once/a 'done web1 late=2026-01-01T00:00:00.000Z'
	put @once/b 'won web1 since=2025-01-01T00:00:00.000Z late=2026-01-01T00:00:00.000Z'
	work_is '[.jobs[] | [.state, .overdue]]' '[["unknown",true],["unknown",true]]'
	run -1 raft-status --work
}

@test "work: malformed records give nulls, and long lists keep the trouble" {
	lift_guard
	cluster_start 1
	put '@once/a%22%5C' $'\xff\xfe'
	put @once/b $'done "\\\x01 status=-1 try=1e9 since=2026-01-01T03:00:00.000Z due=soon'
	put @lock/c "x$(printf 'é%.0s' {1..400}) 99999999999999999999"
	put @each/d '1 next=5 9:3@1'
	put @each-selection/d 'all entries'
	put @each/e '1 next=9007199254740991 1:9007199254740990@0'
	put @each-selection/e '-k @lock/*'
	put @each-selection/f '-k a*b'
	put @each/@workers/f/w ''
	work_is '[.jobs[] | [.name, .state, .host, .status, .try, .due]]' \
		'[["a\"\\","unknown",null,null,null,null],["b","done","\"\\\u0001",null,null,null]]'
	work_is '.locks[0] | [(.host | length), .pid]' '[32,null]'
	work_is '[.queues[] | [.key, .position, .left, .workers]]' \
		'[["",null,null,[]],["@lock/*",'"$(raft-dump -k @lock/c --format=%i)"',1,[]],[null,1,null,[{"host":null,"pid":null,"failing":false}]]]'

	put @once/z 'failed web1 status=1 try=1 since=2026-01-01T03:00:00.000Z'
	seq 1000 | jq -c '{key: "@once/n\(.)", data: "done web1 since=2026-01-01T03:00:00.000Z"}' |
		curl -fsS -o /dev/null -H 'Content-Type: application/x-ndjson' \
			--data-binary @- "$RAFT_ENDPOINTS/v1/keys?reserved=1"
	work_is '[.truncated, (.jobs | length), .jobs[-1].name]' '[true,1000,"z"]'
}
