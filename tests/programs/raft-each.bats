#!/usr/bin/env bats
# raft-each: what a command gets, and what happens when it fails.

# shellcheck disable=SC2016,SC2086 # The command's own shell expands them; options
# are words.

load helpers
load each

@test "raft-each: --help names what it does, and wrong usage exits 125" {
	run -0 --separate-stderr raft-each --help
	[[ $output == Usage:*--tries*'broken'* ]]
	run -125 raft-each --no-newline -- true
	[[ $output == *"give either -g GROUP or --latest"* ]]
	run -125 raft-each -g a --latest -- true
	run -125 raft-each -g a
	[[ $output == *"the command is missing"* ]]
	run -125 raft-each -g @a --no-newline -- true
	run -4 raft-each --latest -e "127.0.0.1:$(free_port)" -t 1s -- true
}

@test "raft-each: a worker does each entry once, in order, and goes on behind it" {
	local count
	count=$(rounds 300 100)
	cluster_start 3
	seq "$count" | raft-append --print=none
	raft-append -k other no
	raft-each --drain -g all --no-newline -- sh -c 'read -r x; echo "$x" >>"$OUT"'
	cmp "$OUT" <(seq "$count"; echo no)
	: >"$OUT"
	raft-append 301
	raft-each --drain -g all --no-newline -- sh -c 'cat >>"$OUT"'
	[ "$(cat "$OUT")" = 301 ]
}

@test "raft-each: the command is told index, key and time, and may append" {
	local index
	cluster_start 1
	index=$(raft-append -k jobs/7 data)
	raft-append -k jobsearch no
	raft-each --drain -k 'jobs/*' -g a --no-newline -- sh -c '
		printf "%s %s %s %s" "$RAFT_INDEX" "$RAFT_KEY" "$RAFT_TIME" \
			"$(cat)" >"$OUT" && raft-append -k result finished'
	[[ $(cat "$OUT") =~ ^"$index jobs/7 20"[0-9T:.-]+"Z data"$ ]]
	[ "$(raft-dump --latest --raw -k result)" = finished ]
}

# Otherwise a part of a key could become a variable, such as LD_PRELOAD.
@test "raft-each: every job has the same variables, however long its key is" {
	local key how
	cluster_start 1
	for key in k xxFOO=bar longer/key k/l; do
		raft-append -k "$key" 1
	done
	seq 9 | raft-append -k many --print=none
	for how in -ga --latest; do
		: >"$OUT"
		raft-each --drain "$how" --no-newline -- sh -c '
			tr "\0" "\n" <"/proc/$$/environ" | sed "s/=.*//" | md5sum >>"$OUT"'
		[ "$(wc -l <"$OUT")" -ge 5 ]
		[ "$(sort -u "$OUT" | wc -l)" -eq 1 ]
	done
}

@test "raft-each: entries may be scripts for the shell" {
	cluster_start 1
	raft-append 'echo 1 >>"$OUT"' 'echo 2 >>"$OUT"'
	raft-each --drain -g jobs --no-newline -- sh
	[ "$(paste -sd' ' "$OUT")" = "1 2" ]
}

# bats test_tags=full
@test "raft-each: --batch gives several entries as lines" {
	cluster_start 1
	seq 2500 | raft-append --print=none
	raft-each --drain -g a --batch=1000 -- sh -c 'wc -l >>"$OUT"'
	[ "$(paste -sd+ "$OUT" | bc)" -eq 2500 ]
	[ "$(wc -l <"$OUT")" -le 4 ]
}

@test "raft-each: what fails for good is kept below the group, and the rest goes on" {
	local index
	cluster_start 1
	raft-append 1
	index=$(raft-append bad)
	raft-append 2
	run -1 --separate-stderr raft-each --drain -g a --tries=3 --no-newline -- sh -c '
		read -r x || true; echo "$x" >>"$OUT"; [ "$x" != bad ]'
	[ "$(paste -sd' ' "$OUT")" = "1 bad bad bad 2" ]
	[[ $stderr == *"entry $index failed with status 1; kept as a/failed/$index"* ]]
	[ "$(raft-dump --latest --raw -k 'a/failed/*')" = bad ]
	# It is no new work for this group.
	: >"$OUT"
	raft-each --drain -g a --no-newline -- sh -c 'cat >>"$OUT"'
	[ ! -s "$OUT" ]
}

@test "raft-each: a command that cannot be started fails no entry" {
	local index options
	cluster_start 1
	index=$(raft-append -k a 1)
	for options in '-g a' '-g a --drain --tries=3 --batch=2' --latest; do
		run -127 --separate-stderr raft-each $options --newline -- ./missing
		[[ $stderr == "raft-each: ./missing: No such file or directory; entry $index "*"is not done" ]]
		run -126 --separate-stderr raft-each $options --newline -- /
		[[ $stderr == "raft-each: /: Permission denied; entry $index "*"is not done" ]]
	done
	raft-each --drain -g a --no-newline -- sh -c 'cat >>"$OUT"'
	[ "$(cat "$OUT")" = 1 ]
}

@test "raft-each: a job that exits with 127, or is ended by a signal, fails alone" {
	local first options
	cluster_start 1
	first=$(raft-append 'echo 1 >>"$OUT"')
	raft-append --print=none 'exit 126' ./missing 'kill $$' 'kill -9 $$' 'echo 2 >>"$OUT"'
	for options in -ga '-gb --tries=2'; do
		: >"$OUT"
		run -1 --separate-stderr raft-each --drain $options --no-newline -- sh
		[ "$(paste -sd' ' "$OUT")" = "1 2" ]
		[[ $stderr == *"entry $((first + 1)) failed with status 126; kept as "* ]]
		[[ $stderr == *"entry $((first + 2)) failed with status 127; kept as "* ]]
		[[ $stderr == *"entry $((first + 3)) was ended by signal 15; kept as "* ]]
		[[ $stderr == *"entry $((first + 4)) was ended by signal 9; kept as "* ]]
	done
	# What a signal has ended is not tried again silently.
	[[ $stderr == *"entry $((first + 3)) was interrupted; trying again"* ]]
	[ "$(raft-dump --latest --raw -k 'a/failed/*' | paste -sd' ')" = \
		'exit 126 ./missing kill $$ kill -9 $$' ]
}

@test "raft-each: the last entry of a --batch is a line as well" {
	cluster_start 1
	seq 5 | raft-append --print=none
	raft-each --drain -g a --batch=2 -- sh -c '
		while read -r x; do echo "$x" >>"$OUT"; done'
	all_done 5
}

# A large entry comes in several pieces.
# bats test_tags=full
@test "raft-each: if the connection breaks within an entry, it comes all the same" {
	local n
	needs_strace
	cluster_start 1
	head -c 1000000 /dev/zero | tr '\0' x >"$OUT.long"
	for n in {1..12}; do
		raft-append --print=none -1 <"$OUT.long"
		ASAN_OPTIONS=detect_leaks=0 strace -qqq -o /dev/null -e trace=recvfrom -e signal=none \
			-e inject=recvfrom:error=ECONNRESET:when="$n" \
			raft-each --drain -g a --no-newline -- sh -c 'wc -c >>"$OUT"'
		[ "$(grep -cx 1000000 "$OUT")" -eq "$n" ]
	done
}

@test "raft-each: a new group that drains says if its -k matches no entry" {
	cluster_start 1
	raft-append -k jobs 1
	run -0 raft-each -g a -k jbos -j3 --drain --no-newline -- true
	[ "$output" = 'raft-each: the new group a has no jobs: no entry of the log matches -k jbos' ]
	prints_nothing eval 'raft-each -g a -k jbos --drain --no-newline -- true 2>&1'
	prints_nothing eval 'raft-each -g b -k jobs --from=now --drain --no-newline -- true 2>&1'
}
