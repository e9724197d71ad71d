#!/usr/bin/env bats
# raft-node serve ... -- PROGRAM: a program becomes a replicated machine.

load helpers

# Start three members with OPTIONS and a program.
serve() { # OPTIONS PROGRAM [ARG...]
	local exports
	exports=$(raft-cluster up -o "$STEADY $1" -- "${@:2}") || return
	eval "$exports"
}

# Whether a pid is no process any more, or one that nobody has waited for.
is_gone() { # PID
	[[ "$(ps -o stat= -p "$1")" =~ ^(Z.*)?$ ]]
}

@test "raft-node: a program by a relative path answers, and goes on after kill -9 of its leader" {
	mkdir "$BATS_TEST_TMPDIR/a b"
	cd "$BATS_TEST_TMPDIR/a b"
	cat >'kv 1.pl' <<-'END'
		#!/usr/bin/perl
		$| = 1;
		while (<STDIN>) {
			chomp;
			my ($do, $key, $value) = split / /, $_, 3;
			$all{$key} = $value if $do eq 'set';
			print $all{$key} // 'none', "\n";
		}
	END
	chmod +x 'kv 1.pl'
	serve '' './kv 1.pl'
	run -0 raft-append 'set a 1 2' 'get a' 'get b'
	[ "$output" = $'1 2\n1 2\nnone' ]
	cd /
	raft-cluster kill leader
	run -0 raft-append 'get a'
	[ "$output" = '1 2' ]
	raft-cluster restart all
	run -0 raft-append 'get a'
	[ "$output" = '1 2' ]
}

@test "raft-node: beside a program, only entries without a key must be one line" {
	serve '' cat
	raft-append -J <<<'{"data":"one"}' | holds '.index > 0'
	run -2 raft-append -J <<<'{"data":"one\ntwo"}'
	[[ $output = *'a newline'* ]]
	run -2 raft-append --in=1s $'one\ntwo'
	raft-append -J <<<'{"key":"jobs","data":"one\ntwo"}'
	# The record of a failed job has several lines.
	run -1 timeout 100 raft-each -g g -k jobs --drain --no-newline -- false
	[[ $output = *'kept as g/failed/'* ]]
}

@test "raft-node: a program that hangs does not outlive its member" {
	serve '' sh -c 'trap "" TERM; read -r x; echo $$; while :; do sleep 1000; done'
	pid=$(raft-append x)
	leader=$(leader_id)
	run ! is_gone "$pid"
	raft-cluster kill "$leader"
	wait_for is_gone "$pid"
}

@test "raft-node: sqlite3 answers with any number of lines, and its errors are in the trace" {
	serve "--marker='.print %m'" sqlite3 state.db
	run -0 raft-append 'create table t(a);' 'insert into t values(1),(2);' \
		'select a from t;'
	[ "$output" = $'\n\n1\n2' ]
	run -0 raft-append 'select other;'
	[ -z "$output" ]
	wait_for grep -q '^raft-node: program: .*no such column: other' \
		"$RAFT_CLUSTER_DIR/$(leader_id).trace"
	wait_for test -e "$RAFT_CLUSTER_DIR/1/program/state.db"
}

@test "raft-node: --one-shot runs a program for each entry, with its status" {
	serve --one-shot sh -s
	run -0 raft-append -1 <<<$'echo a >>all\nwc -l <all'
	[ "$output" = '0 1' ]
	run -0 raft-append 'cat all; exit 3'
	[ "$output" = '3 a' ]
	# Its folder is made anew from all entries.
	raft-cluster restart all
	run -0 raft-append 'cat all'
	[ "$output" = '0 a' ]
}

@test "raft-node: options for a program work in a file, and come back as they were" {
	cd "$BATS_TEST_TMPDIR"
	raft-node serve --dev --reply=marker --marker='print "%m\n"' \
		--save="save '%f'" --load='load "%f"' --query='cat all' \
		--print-config >first
	raft-node serve --config=first --print-config >second
	diff <(sed 's/  # .*//' first) <(sed 's/  # .*//' second)
	grep -qx 'one-shot = false  # first' second
	printf 'id = 1\ndata-dir = d\none-shot = yes\nmarker = %%m\n' >bad
	run -2 raft-node serve --config=bad -- cat
	[[ "$output" == *"--one-shot cannot be used with --reply or --marker"* ]]
}

@test "raft-node: a program that is not there, and options that make no sense are refused" {
	cd "$BATS_TEST_TMPDIR"
	local serve=(raft-node serve --id=1 -D d -l 127.0.0.1:0)
	run -2 "${serve[@]}" --one-shot
	[[ "$output" == *"are for a program"* ]]
	run -2 "${serve[@]}" --reply=words -- cat
	[[ "$output" == *"'words' is none of: line|marker|none"* ]]
	run -2 "${serve[@]}" --marker=.print -- cat
	[[ "$output" == *"must contain %m"* ]]
	run -2 "${serve[@]}" --save='save %f' -- cat
	[[ "$output" == *"--save and --load must be used together"* ]]
	run -2 "${serve[@]}" --reply=none --save=%f --load=%f -- cat
	[[ "$output" == *"cannot be used with --reply=none"* ]]
	run -2 "${serve[@]}" -- no-such-program
	[[ "$output" == *"no-such-program: no such program"* ]]
	printf '#!/bin/sh\ncat\n' >here
	chmod +x here
	run -2 "${serve[@]}" -- here
	[[ "$output" == *"for the one in this directory, put ./ before it"* ]]
	[ ! -e d ]
}
