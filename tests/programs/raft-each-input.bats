#!/usr/bin/env bats
# raft-each: --arg, jobs that the command cannot get, and success only where there is one.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load awkward
load queue

# It prints the number of its arguments, each of them, and its input.
SHOW=(sh -c 'printf "%s\0" "$#" "$@"; cat' sh)

add_bytes() { # COUNT
	head -c "$1" /dev/zero | tr '\0' x | add -1
}

@test "arg: each awkward job is one argument, also in a batch, and one with NUL fails alone" {
	local entry
	awkward_entries set
	for entry in set/*; do
		add -1 <"$entry"
		[ "$entry" != set/nul ] || continue
		{ printf '1\0'; cat "$entry"; printf '\0'; } >>single
		{ cat "$entry"; printf '\0'; } >>all
	done
	expect_status 1 each --drain --tries=3 --arg -- "${SHOW[@]}" >out
	cmp out single
	[[ $(failed '"\(.status) \(.message)"') == '126 the job has a NUL byte'*--arg*-J ]]
	expect_status 1 raft-each -g h -k jobs --drain --batch=99 --arg -- printf '%s\0' >out
	cmp out all
	raft-each -g h --failed -J | holds -s 'length == 1'
	[ ! -e ran ]
}

@test "arg: -J and --format shape each argument, and a job keeps its own status" {
	add a $'b\nc'
	[ "$(each --drain --batch=2 --arg --format='%k=%d' -- printf '<%s>')" = $'<jobs=a><jobs=b\nc>' ]
	raft-each -g h -k jobs --drain --batch=2 --arg -J -- jq -n '$ARGS.positional' --args |
		holds 'all(endswith("}")) and map(fromjson.data) == ["a", "b\nc"]'
	add 42
	run -1 each --drain --arg -- sh -c 'exit "$1"' sh
	[ "$(failed .status)" = 42 ]
	run -127 raft-each -g i -k jobs --drain --arg -- ./missing
	run -125 each --arg --newline -- true
	run -125 raft-each --table --arg -- true
}

@test "arg: a job that is too large fails alone, and a batch that is too large is split" {
	local longest=$((32 * $(getconf PAGESIZE) - 1))
	ulimit -s 2048 # So all arguments may have 512 KiB.
	add first
	add_bytes 600000
	for _ in {1..12}; do add_bytes 100000; done
	expect_status 1 each --drain --batch=99 --arg -- sh -c 'for job; do echo "${#job}"; done' sh >out
	[ "$(uniq -c out | xargs)" = '1 5 12 100000' ]
	[[ $(failed '"\(.data | length) \(.message)"') == '600000 the job is too large'*--arg ]]
	((longest < 400000)) || return 0 # With larger pages, the limit for all is the lower one.
	add_bytes "$longest"
	add_bytes $((longest + 1))
	run -1 --separate-stderr each --drain --arg -- sh -c 'echo "${#1}"' sh
	[ "$output" = "$longest" ]
	queue '.left == 0 and .failed == 2'
}

@test "arg: a shell script that would get its job as \$0 is refused, as are two keys" {
	add a
	run -125 each --drain --arg -- sh -c 'echo "$1"'
	[[ $output == *'add the word sh after the script'* ]]
	run -125 each --drain --arg -- timeout 60 /bin/bash -ec 'echo "$@"'
	run -125 each --drain --arg -- bash -o pipefail -c 'echo "$1"'
	run -125 each --drain --arg -- bash -euo pipefail --norc -c -- 'echo "$1"'
	run -125 each --drain -k other -- true
	[[ $output == *'-k takes one key'* ]]
	[ "$(each --drain --arg -- sh -c 'echo "$0"')" = a ]
}

@test "arg: --latest gives the newest entry of each key as an argument" {
	add old 'a b'
	raft-each --latest -k jobs --drain --arg -- "${SHOW[@]}" | cmp - <(printf '1\0a b\0')
	printf 'n\0l' | add -1
	run -126 raft-each --latest -k jobs --drain --arg -- true
	[[ $output == *'has a NUL byte'* ]]
}

@test "batch: a job of two lines fails alone, unless an option keeps the jobs apart" {
	add a b $'c\nd' $'e\n' $'f\n\n' g
	expect_status 1 each --drain --batch=9 --tries=2 -- sh -c 'cat >>out; ! mkdir tried 2>/dev/null'
	[ "$(sort -u out | paste -sd ,)" = a,b,e,g ]
	raft-each -g g --failed -J | holds -s 'map(.data) == ["c\nd", "f\n\n"] and
		all(.message | test("-J or --arg, or a --format"))'
	raft-each -g g --retry
	[ "$(each --drain --batch=9 --format='<%d>' -- cat)" = $'<c\nd><f\n\n>' ]
}

@test "input: a worker creates a group only if it says how the command gets its job" {
	local option group=0
	add a
	for option in -j2 --from=1 --batch=1; do
		run -125 each --drain "$option" -- touch ran
		[[ ${lines[1]} == *--arg* && ${lines[2]} == *--newline* && ${lines[3]} == *--no-newline* ]]
	done
	[ ! -e ran ]
	run -3 raft-each -g g --failed
	for option in --newline --no-newline --format=%d -J --arg --batch=2; do
		prints_nothing raft-each -g "g$((++group))" -k jobs --drain "$option" -- true '{}' 2>>said
	done
	[ ! -s said ]
}

@test "input: --no-newline gives the exact bytes, as does a worker without an option" {
	printf 'a\0b' | add -1
	each --drain --no-newline -- cat | cmp - <(printf 'a\0b')
	add c
	each --drain -- cat 2>said | cmp - <(printf c)
	[ ! -s said ]
	for option in --arg --newline -J --batch=2; do
		run -125 each --drain --no-newline "$option" -- true
	done
}

@test "remove: unfinished jobs are discarded only with --force" {
	add a
	start_worker --arg --tries=2 --backoff=1h -- false
	wait_for eval 'raft-each -g g --waiting -J | holds .index'
	run -7 raft-each -g g --remove --force
	kill "$worker"
	ends_with 143 "$worker"
	run -7 raft-each -g g --remove
	[[ $output == *'0 queued, 0 running, 1 waiting'*--force* ]]
	raft-each -g g --waiting --drop --all
	add b c
	run -7 raft-each -g g --remove
	[[ $output == *'2 queued, 0 running, 0 waiting'* ]]
	curl -sS -X POST "$(url_of 1)/v1/jobs/g?do=remove" | holds '.status == 409'
	queue '.left == 2'
	run -125 raft-each -g g --pause --force
	raft-each -g g --remove --force
	run -3 raft-each -g g --list
}

@test "cancel: a failed job stays, and the other jobs are cancelled" {
	local bad next
	bad=$(raft-append -k jobs bad)
	expect_status 1 each --drain --arg -- false
	next=$(raft-append -k jobs next)
	run -7 raft-each -g g --cancel "$bad" "$next"
	[[ $output == *"job $bad has failed"*--drop* ]]
	raft-each -g g --list -J "$bad" "$next" | holds -s 'map(.state) == ["failed", "cancelled"]'
	raft-each -g g --retry "$bad"
	[ "$(each --drain -- cat)" = bad ]
}

@test "latest: --drain exits 3 if its one key is missing, but a pattern may match nothing" {
	add other
	run -3 raft-each --latest -k app.conf --drain -- touch ran
	[[ $output == *'no such key: app.conf'* ]]
	raft-append -k app.conf old
	raft-append -k app.conf --delete
	run -3 raft-each --latest -k app.conf --drain -- touch ran
	raft-each --latest -k 'app/*' --drain -- touch ran
	[ ! -e ran ]
}

@test "drop: it needs an index or --all, also for jobs that wait" {
	local index
	index=$(raft-append -k jobs a)
	add b
	expect_status 1 each --drain --arg -- false
	run -125 raft-each -g g --drop
	[[ $output == *'add --all'* ]]
	run -125 raft-each -g g --waiting --drop
	run -125 raft-each -g g --drop --all "$index"
	run -125 raft-each -g g --remove --all
	[ "$(failed .data)" = a,b ]
	run -0 raft-each -g g --remove
	eval "${output##*: }"
	prints_nothing raft-dump --latest -k 'g/failed/*'
}

@test "drain: the status is 1 if a job has failed meanwhile on any worker, but not before" {
	local first
	add bad
	start_worker --drain --tries=1 --newline -- sh -c "echo >began; $WAIT; exit 7"
	first=$worker
	wait_for test -e began
	start_worker --drain -j2 --arg -- true
	wait_for queue '.workers | length == 3'
	touch go
	ends_with 1 "$first"
	ends_with 1 "$worker"
	add good
	each --drain -j2 --arg -- true
	add twice
	each --drain --tries=2 --newline -- sh -c '! mkdir tried'
}

@test "drain: the status is right after the entries from its start were forgotten" {
	local status
	for status in 1 0; do
		rm -f began go
		add quick
		start_worker --drain --newline -- sh -c "echo >began; $WAIT; exit $status"
		wait_for test -e began
		raft-each -g g --pause
		add next
		touch go
		wait_for queue '.left == 1 and .claims == []'
		raft-forget --yes --before="$(raft-dump -k jobs -n 1 --format=%i)"
		raft-each -g g --resume
		ends_with "$status" "$worker"
	done
}
