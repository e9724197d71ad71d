#!/usr/bin/env bats
#
# The section EXAMPLES of each program's page, as it is printed; session.py has the rules.

load helpers
load printed

teardown() {
	kill_listed "$BATS_TEST_TMPDIR/pids"
	cluster_stop
}

# Run the sessions of a page in an empty directory, beside a new cluster of one member.
page_works() { # PROGRAM
	cluster_start 1
	mkdir "$BATS_TEST_TMPDIR/work"
	cd "$BATS_TEST_TMPDIR/work" || return
	python3 -B "$BATS_TEST_DIRNAME/session.py" "$BATS_TEST_DIRNAME/../../man/$1.1.md" 3>&-
}

@test "examples: each program's page has that section" {
	prints_nothing grep -Lx '## EXAMPLES' "$BATS_TEST_DIRNAME"/../../man/*.1.md
}

@test "examples: wrong output and a command that fails are noticed" {
	local session
	cd "$BATS_TEST_TMPDIR"
	for session in '0:$ seq 3\n1\n...' '1:$ seq 3\n1\n2' '1:$ echo a b\na c...' '1:$ false'; do
		# shellcheck disable=SC2016 # The backquotes are Markdown's.
		printf '\n## EXAMPLES\n```\n%b\n```\n' "${session#?:}" >page
		run "-${session%%:*}" python3 -B "$BATS_TEST_DIRNAME/session.py" page
	done
}

@test "examples: raft-append(1)" {
	page_works raft-append
}

@test "examples: raft-dump(1)" {
	page_works raft-dump
}

@test "examples: raft-ship(1)" {
	page_works raft-ship
}

@test "examples: raft-each(1)" {
	page_works raft-each
}

@test "examples: raft-each(1) begins with builds, of which one is cancelled" {
	local first
	cluster_start 1
	cd "$BATS_TEST_TMPDIR"
	# shellcheck disable=SC2016 # For that script.
	printf '%s\n' '#!/bin/sh' 'touch "$1"' '[ "$1" != v1.1 ] || exec sleep 600' >build
	chmod +x build
	sh -c "exec $(block_with raft-each.1 ./build)" 3>&- &
	echo $! >>pids
	command_with raft-each.1 'raft-append -k builds' | sh >indexes
	read -r first <indexes
	wait_for test -e v1.1
	block_with raft-each.1 '--cancel 17' |
		sed "1d; s/ 17\$/ $first/; s/ 18 19 / $(sed 1d indexes | xargs) /" | sh -e >printed
	grep -E "^ *$first +running .* v1.1\$" printed
	grep -x built printed
	raft-each -g ci --list -J "$first" | holds '.state == "cancelled"'
}

@test "examples: raft-lock(1)" {
	page_works raft-lock
}

@test "examples: raft-once(1)" {
	page_works raft-once
}

@test "examples: raft-status(1)" {
	page_works raft-status
}

@test "examples: raft-backup(1)" {
	page_works raft-backup
}

@test "examples: raft-snapshot(1)" {
	page_works raft-snapshot
}

@test "examples: raft-forget(1)" {
	page_works raft-forget
}
