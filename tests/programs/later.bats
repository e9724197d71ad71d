#!/usr/bin/env bats
# Delayed entries: raft-append --at, --in and --cancel, and POST /v1/later.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

waiting() { # [SOURCE]
	raft-dump --latest -k '@later/*' --format='%k %d\n' "$@"
}

nothing_waits() {
	local list
	list=$(waiting) && [ -z "$list" ]
}

# The time at which an entry is due that is appended with --at=TIME.
due() { # TIME
	local index
	index=$(raft-append -q --at="$1" x) || return
	raft-dump --all -i "$index:$index" --format='%k\n' | cut -d / -f 3
}

# Whether TIME is what date(1) makes of SAME, before or after it: midnight may pass.
is_due_at() { # TIME SAME
	local before got after
	before=$(date -d "$2" +%s)
	got=$(date -d "$(due "$1")" +%s)
	after=$(date -d "$2" +%s)
	[ "$got" = "$before" ] || [ "$got" = "$after" ]
}

@test "later: entries wait, are listed and cancelled, or reach the workers" {
	local index url
	cluster_start 3
	index=$(raft-append --at=2999-01-01T00:00Z -k mail/0 never)
	raft-append --in=300ms -k mail/1 one
	echo mail/2=two | raft-append --in=300ms -K=
	echo '{"key":"mail/3","data":"three"}' | raft-append --in=300ms -J
	url=$(url_of "$(follower_id)")
	repeat_after 22 curl -sSf -d four -H 'Idempotency-Key: curl/1' \
		"$url/v1/later?key=mail/4&in=300ms"
	wait_for raft-dump --latest -k mail/4
	[ "$(raft-each -k 'mail/*' -g g --drain --no-newline -- awk 1 | xargs)" = 'one two three four' ]
	[ "$(waiting)" = "@later/$index/2999-01-01T00:00:00.000Z/mail/0 never" ]
	RAFT_IF=lock=7 run -7 raft-append --cancel "$index"
	run -3 raft-append --cancel 1 "$index"
	[[ $output == *'entry 1 is not waiting'* ]]
	nothing_waits
	[ "$(raft-dump --raw | xargs)" = 'one two three four' ]
}

@test "later: a command that is repeated or refused adds nothing" {
	local first
	cluster_start 1
	first=$(seq 3 | raft-append --in=1d --session=s -k a)
	[ "$(seq 3 | raft-append --in=1d --session=s -k a)" = "$first" ]
	run -7 raft-append --session=s -k a 1
	run -7 raft-append --in=1d --session=s -k b 1
	seq 4 5 | raft-append --in=1d --resume=ck
	seq 4 6 | raft-append --in=1d --resume=ck
	run -7 raft-append --in=1d --if=a=1 no
	run -2 raft-append --in=1d --at=18:00 no
	run -2 raft-append --in=1d --ttl=1h -k a no
	run -2 raft-append --session=._raftkit-later_.1 no
	run -2 raft-append --in=1d -J <<<'{"key":"*","data":"no"}'
	run -2 raft-append --in=1d --all-or-nothing -K= a=no no
	run -2 raft-append --in=1d -k "$(printf %0201d 0)" no
	[[ $output == *'at most 200 bytes'* ]]
	raft-append --in=1d -k "$(printf %0200d 0)" 7
	[ "$(waiting | cut -d ' ' -f 2 | xargs)" = '1 2 3 4 5 6 7' ]
	prints_nothing raft-dump --raw
	# A name that a user might choose is an ordinary session.
	raft-append --session=raftkit-later-1 once
	raft-append --session=raftkit-later-1 once
	[ "$(raft-dump --raw)" = once ]
}

@test "later: a condition on the entry's own key is refused, and a session schedules it once" {
	cluster_start 1
	run -2 raft-append -k digest/7 --if=0 --in=1h job
	[[ $output == *--session* ]]
	run -2 raft-append -K= --if=digest/7=0 --in=1h --all-or-nothing other=job digest/7=job
	run -22 curl -fsS -d job "$(url_of 1)/v1/later?key=digest/7&if=digest/7=0&in=1h"
	nothing_waits
	for _ in 1 2; do raft-append -k digest/7 --if=other=0 --session=digest-7 --in=1h job; done
	[ "$(waiting | wc -l)" = 1 ]
}

@test "later: times are read as people type them" {
	local text now ahead
	cluster_start 1
	export TZ=EET-2
	[ "$(due '2999-11-23 07:12')" = 2999-11-23T05:12:00.000Z ]
	[ "$(due 2999-11-23T07:12:13.5+01:00)" = 2999-11-23T06:12:13.500Z ]
	[ "$(due $'2999-11-23 07:12 \r')" = 2999-11-23T05:12:00.000Z ]
	[ "$(due '2999-11-23 07:12:13 +0100')" = 2999-11-23T06:12:13.000Z ]
	curl -fsS -d x "$(url_of 1)/v1/later?at=2998-11-23T07:12:13.123456+01:00"
	waiting | grep /2998-11-23T06:12:13.123Z
	is_due_at 9000000000 @9000000000
	is_due_at 'Tomorrow  3:00' 'tomorrow 03:00'
	is_due_at tomorrow 'tomorrow 00:00'
	is_due_at 'today 18:30:05' 18:30:05
	# The next time that the clock shows it.
	now=$(date +%s)
	for ahead in 3600 82800; do
		text=$(date -d "@$((now + ahead))" +%T)
		is_due_at "$text" "@$((now + ahead))"
		text=$(TZ=UTC+11 date -d "@$((now + ahead))" +%T%:z)
		is_due_at "$text" "@$((now + ahead))"
		text=$(date -ud "@$((now + ahead))" '+%T UTC')
		is_due_at "$text" "@$((now + ahead))"
	done
	for text in '' UTC +02:00 10m 25:00 6:30pm 2999-02-30 'tomorrow noon' 202701050700 20270105070000; do
		run -2 raft-append --at="$text" no
		[[ $output == *'is not a time like'* ]]
	done
	run -0 --separate-stderr raft-append --at=2001-01-01 -k past x
	# shellcheck disable=SC2154 # Set by run.
	[[ $stderr == *'has passed; the entries are due at once' ]]
	wait_for raft-dump --latest -k past
}

@test "later: each entry is delivered once and in order, whoever is killed" {
	local at id
	cluster_start 3
	at=@$(($(date +%s) + 3))
	seq 30000 | raft-append -q --at="$at" -k jobs --print=none
	raft-append --at=2999-01-01 never
	raft-cluster kill all
	raft-cluster restart all
	# The leader dies as soon as the first entry is delivered.
	raft-dump -f -k jobs --raw -i 1: | head -n 1
	id=$(leader_id)
	raft-cluster kill "$id"
	raft-cluster restart "$id"
	wait_for is_last 30000
	raft-cluster kill all
	raft-cluster restart all
	raft-append --in=0 -k jobs 30001
	wait_for is_last 30001
	raft-dump --raw | cmp - <(seq 30001)
	[ "$(waiting | cut -d ' ' -f 2)" = never ]
	wait_for has_same_on_disk "$id"
}

has_same_on_disk() { # ID
	[ "$(waiting "$RAFT_CLUSTER_DIR/$1")" = "$(waiting)" ]
}

is_last() { # DATA
	[ "$(raft-dump --latest -k jobs --raw)" = "$1" ]
}
