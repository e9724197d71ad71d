#!/usr/bin/env bats
# What users of flock, xargs, tail and journalctl type first.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	cluster_stop
}

@test "guesses: a habit from another program gets a hint that names the right way" {
	local wanted command
	while read -r wanted command; do
		# shellcheck disable=SC2086 # Words of a command.
		run ! $command </dev/null
		[[ $output == *"; "*"$wanted"* && $output != *'did you mean'* ]]
	done <<-'end'
		sh raft-lock name -c true
		124 raft-lock -E 1 name true
		--slots raft-lock -s name true
		--release raft-lock -u name
		--work raft-lock --list
		--work raft-lock --status
		-j raft-each -g g -P 4 true
		xargs raft-each -g g -I{} true
		--batch raft-each -g g -n1 true
		--work raft-each -g g --count
		--last raft-dump -3
		-f raft-dump -F
		tac raft-dump -r
		-i raft-dump -c 5
		DIR raft-dump -D dir
		--format raft-dump -o json
		--last raft-dump --tail 3
		grep raft-dump --grep=x
		--stats raft-dump --count
		--latest raft-dump --keys
		-k raft-dump --prefix=a
		raft-each raft-dump --cursor-file=x
		-k raft-dump jobs
		--work raft-status jobs
		--delete raft-forget -k a
	end
}

@test "guesses: only a similar option is suggested" {
	run -2 raft-dump --folow
	[[ $output == *'did you mean --follow?'* ]]
	run -2 raft-dump --jsno
	[[ $output == *'did you mean --json?'* ]]
	run -2 raft-dump --sort
	[[ $output != *'did you mean'* ]]
}

@test "guesses: raft-lock -n, save FILE and now work" {
	cluster_start 1
	raft-lock busy -- env -u RAFT_IF sh -c 'raft-lock -n busy true; [ $? = 124 ]'
	raft-snapshot save backup
	raft-snapshot inspect backup
	run -2 raft-snapshot save -o one two
	raft-append a
	[ "$(raft-dump --until=now --raw)" = a ]
}

@test "guesses: ordinary JSON, {} and --release of a held lock get a hint" {
	cluster_start 1
	run -2 raft-append -J <<<'{"message":"hello"}'
	[[ $output == *'leave out -J'* ]]
	raft-append -k jobs a
	run -0 raft-each -k jobs -g a --drain -- true '{}.bak'
	[[ $output == *'xargs -0'* ]]
	[ "$(raft-each -k jobs -g b --drain -- xargs -0 -I '{}' echo '{}' 2>&1)" = a ]
	run -0 raft-lock busy -- raft-lock --release busy
	[[ $output == *'the lock stays held'* ]]
	prints_nothing raft-lock --release busy
}
