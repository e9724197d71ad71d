#!/usr/bin/env bats
# What a newcomer types first, and the habits of flock, xargs, tail and journalctl.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	cluster_stop
}

@test "guesses: a habit from another program gets a hint of its own" {
	local wanted command
	while read -r wanted command; do
		# shellcheck disable=SC2086 # Words of a command.
		run ! $command </dev/null
		output=${output%%Usage:*}
		[[ ${output#*: } == *"$wanted"* && $output != *'did you mean'* ]]
	done <<-'end'
		sh raft-lock name -c true
		124 raft-lock -E 1 name true
		--slots raft-lock -s name true
		xargs raft-each -g g -I{} true
		--batch raft-each -g g -n1 true
		-f raft-dump -F
		tac raft-dump -r
		-i raft-dump -c 5
		DIR raft-dump -D dir
		--format raft-dump -o json
		grep raft-dump --grep=x
		--stats raft-dump --count
		--latest raft-dump --keys
		-k raft-dump --prefix=a
		raft-each raft-dump --cursor-file=x
		-k raft-dump jobs
		--delete raft-forget -k a
	end
}

@test "guesses: the usage or an example answers other habits" {
	local wanted command
	while read -r wanted command; do
		# shellcheck disable=SC2086 # Words of a command.
		run ! $command </dev/null
		[[ $output == *Usage:*"$wanted"* ]]
	done <<-'end'
		--release raft-lock -u name
		--work raft-lock --list
		--work raft-lock --status
		-j4 raft-each -g g -P 4 true
		--work raft-each -g g --count
		[-n raft-dump -3
		[-n raft-dump --tail 3
		--work raft-status jobs
		[-i raft-dump --from=3
		[-n raft-dump --limit=3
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

@test "guesses: a suggestion that may be another word comes with the usage" {
	run -2 raft-dump --start=3
	[[ ${lines[0]} == *'did you mean --stale?' ]]
	[[ $output == *'[-i '* ]]
}

programs() {
	basename -a "$RAFTKIT_BIN"/raft-*
}

@test "guesses: every program suggests the option that was misspelled" {
	local program
	for program in $(programs); do
		run ! "$program" --versoin
		[[ ${lines[0]} == "$program: unknown option --versoin"*'; did you mean --version?' ]]
		[ "${#lines[@]}" -eq 2 ]
	done
}

@test "guesses: without a near option, every program shows its usage and examples on one screen" {
	local program help
	for program in $(programs); do
		help=$("$program" --help)
		run ! --separate-stderr "$program" --zzzzzz
		[ -z "$output" ]
		[[ ${stderr_lines[0]} == "$program: unknown option --zzzzzz"* ]]
		[ "${stderr_lines[1]}" = "${help%%$'\n'*}" ]
		[[ $stderr == *"xamples:${help#*xamples:}"$'\n'"Try '$program --help'." ]]
		[ "${#stderr_lines[@]}" -le 23 ]
	done
}

@test "guesses: a wrong or missing command lists the commands" {
	local program command words
	for program in raft-cert raft-cluster raft-member raft-node raft-setup raft-snapshot; do
		for words in ls ''; do
			run -2 "$program" $words
			for command in $("$program" --complete '' | cut -f 1); do
				grep -E "^  $command |raft-cluster ([a-z]*\|)*$command" <<<"$output"
			done
		done
	done
	[ "$command" = restore ]
}

@test "guesses: a word from a description suggests no option, in scripts too" {
	run -2 raft-dump --from=3
	[ "${output#*$'\n'}" = "$(raft-dump --zzzzqq 2>&1 | sed 1d)" ]
	run -2 raft-cluster up --members=5
	[[ ${lines[1]} == 'usage: raft-cluster up '*'-n N'* ]]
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
	run -125 raft-each -k jobs -g a --drain -- true '{}.bak'
	[[ $output == *--arg* ]]
	run -0 raft-lock busy -- raft-lock --release busy
	[[ $output == *'the lock stays held'* ]]
	prints_nothing raft-lock --release busy
}
