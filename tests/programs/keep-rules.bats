#!/usr/bin/env bats
# raft-node --keep=KEY=AGE, and what raft-dump says about forgotten entries.

load helpers

put() { # KEY DATA
	raft-append --print=none -k "$1" "$2"
}

forget_all() {
	repeat_after 7 raft-forget --yes -q --before="$(raft-append last)"
}

is_gone() { # TEXT
	raft-dump -J --all >"$BATS_TEST_TMPDIR/all" &&
		! grep -q "$1" "$BATS_TEST_TMPDIR/all"
}

no_file_has() { # TEXT
	is_gone "$1" && run -1 grep -rq "$1" "$RAFT_CLUSTER_DIR/1"
}

@test "raft-dump: a search says that older entries were forgotten" {
	cluster_start 1
	put app.conf 1
	run -0 --separate-stderr raft-dump -k app.conf --raw
	[ "$output|$stderr" = '1|' ]
	seq 1000 | raft-append --print=none
	raft-forget --yes --before=900
	run -0 --separate-stderr raft-dump -k app.conf
	[ -z "$output" ]
	[[ $stderr == 'raft-dump: entries before 900 were forgotten; --latest '* ]]
	run -0 --separate-stderr raft-dump --since=1d
	[ "$stderr" = 'raft-dump: entries before 900 were forgotten' ]
	put app.conf 2
	run -0 --separate-stderr raft-dump -k app.conf -n 2 --raw
	[[ $output == 2 && $stderr == *forgotten* ]]
	# Here nothing is missing, or the user does not want to know.
	[ "$(raft-dump -k app.conf -n 1 --raw 2>&1)" = 2 ]
	[ "$(raft-dump -k app.conf --latest --raw 2>&1)" = 2 ]
	[ "$(raft-dump -k app.conf -q --raw 2>&1)" = 2 ]
	run -0 raft-dump --since=2100-01-01 --raw
	[ -z "$output" ]
}

@test "raft-dump: omits no kept entry if the log is forgotten between its requests" {
	local dump n
	needs_strace
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1 --keep=app.conf=forever
	# First nothing was forgotten yet; then -n has asked for the bounds; then for the entries.
	for n in 1 2 3; do
		raft-append --print=none -k app.conf "a$n" "b$n" "c$n"
		ASAN_OPTIONS=detect_leaks=0 strace -D -o "calls$n" -e trace=sendto \
			-e inject=sendto:signal=STOP:when="$n" \
			raft-dump -k app.conf -n 3 --raw >out 3>&- &
		dump=$!
		wait_for grep 'stopped by SIGSTOP' "calls$n"
		forget_all
		kill -CONT "$dump"
		wait "$dump"
		[ "$(xargs <out)" = "a$n b$n c$n" ]
	done
}

@test "raft-dump: a client with some keys gets its kept entries" {
	SAFE=1 cluster_start 1 '--keep=web/*=forever' '--keep=db/*=forever'
	raft-cert -q client "$RAFT_TLS" web --keys='web/*'
	raft-append --print=none -K= web/a=1 db/a=2 web/a=3 db/a=4
	forget_all
	[ "$(raft-dump --tls="$RAFT_TLS/web" --raw -k web/a | xargs)" = '1 3' ]
	[ "$(raft-dump --tls="$RAFT_TLS/web" --raw | xargs)" = '1 3' ]
}

@test "keep: the history of a key reads as before, under each leader" {
	local id before secret
	cluster_start 3 --keep=app.conf=forever
	secret=$(raft-append -k app.conf secret)
	printf 'a"\0\377' | raft-append --print=none --one -k app.conf
	for id in 1 2 3; do
		put audit "entry$id"
		put app.conf "version$id"
		before=$(raft-dump -J -k app.conf)
		lead_by "$id"
		forget_all
		[ "$(raft-dump -J -k app.conf)" = "$before" ]
		[ "$(raft-dump --raw --latest -k app.conf)" = "version$id" ]
	done
	is_gone 'entry[12]'
	put app.conf version4
	[ "$(raft-dump --raw -k 'app*' -n 3 | xargs)" = 'version2 version3 version4' ]
	[ "$(raft-dump --raw -i "$secret")" = secret ]
	run -3 raft-dump -i "$secret:"
	# A new group runs each kept entry once, although each cut has copied it.
	before=$(raft-dump -k app.conf --format='%i\n')
	[ "$(raft-each -g new -k app.conf --drain --format='%i\n' -- cat)" = "$before" ]
	before=$(raft-dump -J -k app.conf)
	raft-snapshot save -o "$BATS_TEST_TMPDIR/snap"
	[ "$(raft-dump -J -k app.conf "$BATS_TEST_TMPDIR/snap")" = "$before" ]
	raft-forget --yes --erase "$secret"
	wait_for is_gone secret
	[ "$(raft-dump -J -k app.conf)" = "$(tail -n +2 <<<"$before")" ]
}

@test "keep: entries of some keys expire, and all others stay" {
	cluster_start 1 --keep=1GiB '--keep=audit/*=1s'
	put app.conf 1
	put jobs first
	[ "$(raft-each -g idle -k jobs --drain --no-newline -- cat)" = first ]
	raft-append --print=none plain
	printf '%s\n' secret newest | raft-append --print=none -k audit/login
	put app.conf 2
	wait_for no_file_has secret
	raft-cluster restart 1
	[ "$(raft-dump --raw | grep -v newest | xargs)" = '1 first plain 2' ]
	[ "$(raft-dump --raw --latest -k audit/login)" = newest ]
	# The group has neither held that back, nor missed anything.
	put jobs second
	run -0 raft-each -g idle -k jobs --drain --no-newline -- cat
	[ "$output" = second ]
}

@test "keep: rules come from options and from the file" {
	local file=$BATS_TEST_TMPDIR/conf wrong
	printf '%s\r\n' 'keep = audit/* = 90d' 'keep = 7d' 'keep = a=b=forever' \
		'keep = app.conf=1d' >"$file"
	run -0 raft-node serve --print-config --config="$file" --keep=30d \
		--keep=app.conf=0
	[ "$(sed -n 's/^keep = \(.*\)  #.*/\1/p' <<<"$output" | paste -sd,)" = \
		'30d,app.conf=0,audit/* = 90d,a=b=forever' ]
	for wrong in a=1GiB a=30 a=30m a=10ms a= =1d 'a*b=1d' "'a/*'=1d"; do
		run -2 raft-node serve --print-config --keep="$wrong"
	done
	run -2 raft-node serve --print-config --keep=k{1..65}=1d
	[[ $output == *'at most 64 rules'* ]]
}

@test "keep: an age and a size may be written as people do, and a cluster has one size" {
	local value
	for value in 30d,20GiB '30d, 20GiB' 'logs/*=30d,20GiB' 'logs/* = 30 days , 20 GiB' \
		'logs/*=forever,20GiB'; do
		raft-node serve -D none --id=1 --print-config "--keep=$value" | grep -F "$value"
	done
	for value in 20GiB,30d '30d,' 30d,0 30d,1KiB 30d,1d 30d,20GiB,1d 'logs/*=20GiB' 1,5GiB; do
		run -2 raft-node serve -D none --id=1 --print-config "--keep=$value"
	done
	for value in 10GiB 'a=1d,10GiB'; do
		run -2 raft-node serve -D "$BATS_TEST_TMPDIR/data" --id=1 -l 0 \
			"--keep=$value" '--keep=logs/*=30d,20GiB'
		[[ $output == *'keep has two sizes'* ]]
	done
	cluster_start 1 '--keep=20GiB --keep=a=1d,20GiB --keep=b=7d,20480MiB'
}

@test "keep: raft-forget passes a queue without jobs, and stops at the first job of another" {
	local job
	cluster_start 1
	put jobs 'done'
	raft-each -k jobs -g idle --drain --no-newline -- true
	raft-each -k mail -g mailers --drain --no-newline -- true
	seq 1000 | raft-append -k logs/web --print=none
	job=$(raft-append -k mail waiting)
	put mail newer
	seq 1001 2000 | raft-append -k logs/web --print=none
	run -7 raft-forget --yes --keep=1KiB
	[[ $output == *"the group mailers is at entry $job,"* ]]
	raft-dump -q -k logs/web --raw | cmp - <(seq 1001 2000)
	[ "$(raft-each -k mail -g mailers --newline --drain -- cat | xargs)" = 'waiting newer' ]
	run -0 --separate-stderr raft-forget --yes --keep=1KiB
	[[ $stderr != *group* ]]
	put jobs new
	[ "$(raft-each -k jobs -g idle --drain --no-newline -- cat)" = new ]
	raft-status --check
}
