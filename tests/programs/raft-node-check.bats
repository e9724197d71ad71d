#!/usr/bin/env bats
# raft-node check: whether a program can be served, and what helps if not.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir tmp
	export TMPDIR=$PWD/tmp
}

# Whatever it has found, it leaves nothing behind.
teardown() {
	prints_nothing ls -A "$TMPDIR"
}

# Check a program with the built-in lines: STATUS is expected.
check() { # STATUS [OPTION...] -- PROGRAM [ARG...]
	run "-$1" --separate-stderr raft-node check "${@:2}" </dev/null
}

# The command line that was printed last is to pass, as it is quoted there.
passes_as_printed() {
	local printed=raft-node\ serve\ ...${output##*raft-node serve ...}
	eval "run -0 ${printed/serve .../check} </dev/null"
	[[ "$output" != *"not ok"* ]]
}

@test "raft-node check: a program that answers each line passes" {
	cat >count.sh <<-'END'
		while IFS= read -r line; do
			n=$((n + 1))
			printf '%s\n' "$n ${#line}"
		done
	END
	check 0 -- sh count.sh
	[ -z "$stderr" ]
	[[ "$output" != *"not ok"* ]]
	[ "${lines[-1]}" = "raft-node serve ... -- sh $PWD/count.sh" ]
}

finds_late_answers() {
	# shellcheck disable=SC2016 # For awk.
	check 1 -- mawk '{ print "it'\''s " $1 }' || return
	[[ "$output" == *"not ok - one answer to each entry, at once: it answers only when its input ends; -W interactive helps"* ]]
}

@test "raft-node check: a program with a buffer gets the option that helps" {
	# The check cannot tell that if the program gets no processor for two seconds.
	wait_for finds_late_answers
	passes_as_printed
	check 1 -- sed 's/a/b/'
	[ "${lines[-1]}" = 'raft-node serve ... -- sed -u s/a/b/' ]
	check 1 -- cut -c 1-4
	[ "${lines[-1]}" = 'raft-node serve ... -- stdbuf -oL cut -c 1-4' ]
}

@test "raft-node check: $| = 1 is tried for a line and for a file of perl" {
	check 1 -- perl -pe 's/a/b/'
	[[ "$output" == *'$| = 1 at its beginning helps'* ]]
	passes_as_printed
	echo 'while (<>) { print }' >copy.pl
	check 1 -- perl copy.pl
	passes_as_printed
}

@test "raft-node check: sqlite3 and bc get a marker that ends what is open" {
	check 1 -- sqlite3 state.db
	[[ "$output" == *"--reply=marker --marker="*" --save="* ]]
	passes_as_printed
	[[ "$output" == *"ok - the same answers from a saved state"* ]]
	check 1 -- bc
	passes_as_printed
}

@test "raft-node check: a program that wants all of its input gets --one-shot" {
	check 1 -- wc -c
	[ "${lines[-1]}" = 'raft-node serve ... --one-shot -- wc -c' ]
}

@test "raft-node check: answers by chance are found, and mended if that is known" {
	check 1 -- sh -c 'while read -r line; do echo $$; done'
	[[ "$output" == *"not ok - the same answers from each copy"* ]]
	[[ "$output" != *"raft-node serve"* ]]
	check 1 -- sh -c 'while read -r line; do date +%s; done'
	[[ "$output" == *"not ok - the same answers from each copy"* ]]
	# shellcheck disable=SC2016 # For perl.
	check 1 -- perl -ne '$| = 1; $h{$_}++ for 1 .. 9; print keys %h, "\n"'
	[[ "$output" == *"sort the keys, or set PERL_HASH_SEED=0"* ]]
	passes_as_printed
}

@test "raft-node check: lines come from standard input, and odd ones besides" {
	cat >own.sh <<-'END'
		while IFS= read -r line; do
			case $line in
			good*) echo "$line" ;;
			'') ;;
			*) exit 3 ;;
			esac
		done
	END
	run -1 raft-node check -- sh own.sh <<<$'good 1\ngood 2'
	[[ "$output" == *"ok - one answer to each entry, at once"* ]]
	[[ "$output" == *"not ok - an answer to an empty line: no answer to ''"* ]]
	[[ "$output" == *"not ok - an answer to a line of 64 KiB: 'xxx"*"it exited with 3"* ]]
}

@test "raft-node check: a long line may take longer than a short one" {
	cat >slow.sh <<-'END'
		while read -r line; do
			[ "${#line}" -lt 60000 ] || sleep 1.6
			echo ok
		done
	END
	check 0 -- sh slow.sh
}

@test "raft-node check: a state that is not all of it is found" {
	cat >sum.sh <<-'END'
		while read -r do what; do
			case $do in
			save) echo "$n" >"$what" ;;
			load) ;;
			*) n=$((n + 1)) ;;
			esac
			echo "$n"
		done
	END
	check 1 --save='save %f' --load='load %f' -- sh sum.sh
	[[ "$output" == *"not ok - the same answers from a saved state"* ]]
	# shellcheck disable=SC2016 # For the script.
	sed -i 's/load) ;;/load) read -r n <"$what" ;;/' sum.sh
	check 0 --save='save %f' --load='load %f' -- sh sum.sh
	[[ "$output" == *"ok - the same answers from a saved state"* ]]
}

@test "raft-node check: a program that ends, hangs or speaks first is told so" {
	check 1 -- true
	[[ "$output" == "not ok - it starts, and waits in silence: it exited with 0; "* ]]
	check 1 -- sh -c 'echo hello; cat'
	[[ "$output" == *"it says 'hello'"* ]]
	check 1 -- sleep 1000
	[[ "$output" == *"no answer to 'set apple 1'"* ]]
	check 2 -- no-such-program
}

@test "raft-node check: a signal ends it with all that it has started" {
	local check status=0
	cat >many.sh <<-'END'
		setsid sleep 1000 &
		echo $! >>"$1"
		cat >/dev/null
	END
	raft-node check -- sh many.sh "$PWD/pids" </dev/null >out &
	check=$!
	wait_for test -s pids
	kill "$check"
	wait "$check" || status=$?
	[ "$status" -eq 143 ]
	while read -r pid; do
		[ ! -e "/proc/$pid" ]
	done <pids
}
