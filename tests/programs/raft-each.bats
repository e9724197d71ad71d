#!/usr/bin/env bats
# raft-each: every entry is done, whatever happens to the workers.

# shellcheck disable=SC2016,SC2086 # The command's own shell expands them; options
# are words.

load helpers

# Commands write here; each line in one write, so that lines stay whole.
setup() {
	export OUT=$BATS_TEST_TMPDIR/out
	: >"$OUT"
}

# Run a worker in the background, and set `worker` to its process.
start_worker() { # ARGUMENT...
	raft-each "$@" 3>&- &
	worker=$!
}

# Whether the numbers 1 to N are all in $OUT.
all_done() { # N
	sort -nu "$OUT" | cmp - <(seq "$1")
}

# Do the rest, and the jobs that have lost too many workers.
finish_after_kills() {
	raft-each --drain -g a -- sh -c 'echo "$(cat)" >>"$OUT"'
	raft-each -g a --failed -J >"$OUT.failed"
	holds -s 'all(.reason == "worker lost")' "$OUT.failed"
	raft-each -g a --retry
	raft-each --drain -g a -- sh -c 'echo "$(cat)" >>"$OUT"'
}

@test "raft-each: --help names what it does, and wrong usage exits 125" {
	run -0 --separate-stderr raft-each --help
	[[ $output == Usage:* ]]
	run -125 raft-each -- true
	[[ $output == *"give either -g GROUP or --latest"* ]]
	run -125 raft-each -g a --latest -- true
	run -125 raft-each -g a
	[[ $output == *"the command is missing"* ]]
	run -125 raft-each -g @a -- true
	run -4 raft-each --latest -e "127.0.0.1:$(free_port)" -t 1s -- true
}

@test "raft-each: a worker does each entry once, in order, and goes on behind it" {
	local count
	count=$(rounds 300 100)
	cluster_start 3
	seq "$count" | raft-append --print=none
	raft-append -k other no
	raft-each --drain -g all -- sh -c 'read -r x; echo "$x" >>"$OUT"'
	cmp "$OUT" <(seq "$count"; echo no)
	: >"$OUT"
	raft-append 301
	raft-each --drain -g all -- sh -c 'cat >>"$OUT"'
	[ "$(cat "$OUT")" = 301 ]
}

@test "raft-each: the command is told index, key and time, and may append" {
	local index
	cluster_start 1
	index=$(raft-append -k jobs/7 data)
	raft-append -k jobsearch no
	raft-each --drain -k 'jobs/*' -g a -- sh -c '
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
		raft-each --drain "$how" -- sh -c '
			tr "\0" "\n" <"/proc/$$/environ" | sed "s/=.*//" | md5sum >>"$OUT"'
		[ "$(wc -l <"$OUT")" -ge 5 ]
		[ "$(sort -u "$OUT" | wc -l)" -eq 1 ]
	done
}

@test "raft-each: entries may be scripts for the shell" {
	cluster_start 1
	raft-append 'echo 1 >>"$OUT"' 'echo 2 >>"$OUT"'
	raft-each --drain -g jobs -- sh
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
	run -0 --separate-stderr raft-each --drain -g a --tries=3 -- sh -c '
		read -r x || true; echo "$x" >>"$OUT"; [ "$x" != bad ]'
	[ "$(paste -sd' ' "$OUT")" = "1 bad bad bad 2" ]
	[[ $stderr == *"entry $index failed with status 1; kept as a/failed/$index"* ]]
	[ "$(raft-dump --latest --raw -k 'a/failed/*')" = bad ]
	# It is no new work for this group.
	: >"$OUT"
	raft-each --drain -g a -- sh -c 'cat >>"$OUT"'
	[ ! -s "$OUT" ]
}

@test "raft-each: a command that cannot be started fails no entry" {
	local index options
	cluster_start 1
	index=$(raft-append -k a 1)
	for options in '-g a' '-g a --drain --tries=3 --batch=2' --latest; do
		run -127 --separate-stderr raft-each $options -- ./missing
		[[ $stderr == "raft-each: ./missing: No such file or directory; entry $index "*"is not done" ]]
		run -126 --separate-stderr raft-each $options -- /
		[[ $stderr == "raft-each: /: Permission denied; entry $index "*"is not done" ]]
	done
	raft-each --drain -g a -- sh -c 'cat >>"$OUT"'
	[ "$(cat "$OUT")" = 1 ]
}

@test "raft-each: a job that exits with 127, or is ended by a signal, fails alone" {
	local first options
	cluster_start 1
	first=$(raft-append 'echo 1 >>"$OUT"')
	raft-append --print=none 'exit 126' ./missing 'kill $$' 'kill -9 $$' 'echo 2 >>"$OUT"'
	for options in -ga '-gb --tries=2'; do
		: >"$OUT"
		run -0 --separate-stderr raft-each --drain $options -- sh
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

@test "raft-each: with --latest, a job that exits with 127 or is ended by a signal fails alone" {
	cluster_start 1
	raft-append -k a ./missing
	raft-append -k b 'kill $$'
	raft-append -k c 'echo 1 >>"$OUT"'
	run -143 --separate-stderr raft-each --latest --drain -- sh
	[ "$(cat "$OUT")" = 1 ]
	[[ $stderr == *" of a failed with status 127; continuing"* ]]
	[[ $stderr == *" of b was ended by signal 15; continuing" ]]
}

@test "raft-each: the worker goes on when somebody ends a job that hangs" {
	cluster_start 1
	raft-append 'echo $$ >>"$OUT"; exec sleep 1000' 'echo next >>"$OUT"'
	start_worker -g a -- sh
	wait_for test -s "$OUT"
	kill "$(cat "$OUT")"
	wait_for grep -x next "$OUT"
	raft-append 'echo last >>"$OUT"'
	wait_for grep -x last "$OUT"
	[ "$(wc -l <"$OUT")" -eq 3 ]
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
}

# Who stops a service sends a signal to all of its processes.
@test "raft-each: a signal to the job and then to the worker ends the worker" {
	local job
	cluster_start 1
	raft-append 'echo $$ >>"$OUT"; exec sleep 1000'
	start_worker -g a -- sh 2>"$OUT.err"
	wait_for test -s "$OUT"
	job=$(cat "$OUT")
	kill "$job"
	while kill -0 "$job" 2>/dev/null; do :; done
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
	grep "was interrupted; a worker will run it again" "$OUT.err"
	[ "$(raft-each --drain -g a -- cat)" = 'echo $$ >>"$OUT"; exec sleep 1000' ]
}

@test "raft-each: a job that is told to stop is not done, even if it exits 0" {
	local job='trap "exit 0" TERM; echo >>"$OUT"; sleep 1000 & wait'
	cluster_start 1
	raft-append "$job"
	start_worker -g a -- sh
	wait_for test -s "$OUT"
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
	[ "$(raft-each --drain -g a -- cat)" = "$job" ]
}

# A job that uses the terminal has it for itself, and gets that signal alone.
@test "raft-each: Ctrl-C ends the worker, and the job is not done" {
	local job status
	cluster_start 1
	mkfifo "$OUT.keys"
	for job in : 'stty sane </dev/tty'; do
		: >"$OUT"
		raft-append "$job; echo >>\"\$OUT\"; exec sleep 1000"
		status=0
		env --default-signal=INT script -qefc 'raft-each -g a -- sh' \
			/dev/null <"$OUT.keys" >"$OUT.screen" 3>&- &
		{
			wait_for test -s "$OUT"
			printf '\003'
			wait_for eval '! kill -0 "$!"'
			wait "$!" || status=$?
		} >"$OUT.keys"
		[ "$status" -eq 130 ]
		grep "was interrupted; a worker will run it again" "$OUT.screen"
		[[ $(raft-each --drain -g a -- cat) == "$job; "* ]]
	done
}

@test "raft-each: killed at any moment, no entry is left out" {
	local most kills jobs
	kills=$(rounds 12 3) jobs=$(rounds 1000 250)
	cluster_start 3
	seq "$jobs" | raft-append --print=none
	for _ in $(seq "$kills"); do
		start_worker -g a --ttl=3s -- sh -c 'read -r x; echo "$x" >>"$OUT"'
		sleep "0.$((RANDOM % 9))"
		kill -9 "$worker"
		wait "$worker" || true
	done
	finish_after_kills
	all_done "$jobs"
	# Of each worker that was killed, at most the last range comes again.
	most=$(sort "$OUT" | uniq -c | sort -rn | awk 'NR == 1 { print $1 }')
	[ "$most" -le $((kills + 1)) ]
}

# What it sends: to get its key, the group's entry and the next entries, to take
# them, to its guard for each command, and to say that they are done.
# bats test_tags=full
@test "raft-each: killed before each thing that it sends, it leaves nothing out" {
	local call n status most=0
	needs_strace
	cluster_start 1
	for call in sendto sendmsg; do
		for n in {1..60}; do
			raft-append --print=none "$call-$n"
			status=0
			ASAN_OPTIONS=detect_leaks=0 strace -qqq -o /dev/null -e trace="$call" -e signal=none \
				-e inject="$call:signal=KILL:when=$n" \
				raft-each --drain -g a -- \
				sh -c 'read -r x; echo "$x" >>"$OUT"' || status=$?
			[ "$status" -ne 0 ] || break
		done
		most=$((most > n ? most : n))
		[ "$n" -gt 3 ]
	done
	[ "$most" -gt 8 ]
	finish_after_kills
	cmp <(sort -u "$OUT") <(raft-dump --raw | sort -u)
}

@test "raft-each: a worker that is told to end gives its range back at once" {
	cluster_start 1
	seq 5 | raft-append --print=none
	start_worker -g a --ttl=1h -- sh -c 'echo "$(cat)" >>"$OUT"; sleep 0.3'
	wait_for test -s "$OUT"
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
	raft-each --drain -g a -- sh -c 'echo "$(cat)" >>"$OUT"'
	all_done 5
}

# Each command has a lock for its range, until it ends or is killed. Another worker
# must not begin that range meanwhile.
@test "raft-each: eight workers share the work, while one after the other dies" {
	local i workers=()
	cluster_start 3
	seq 20000 | raft-append --print=none
	for i in {1..8}; do
		start_worker -g a --batch=100 --ttl=3s -- sh -c '
			lines=$(cat); first=${lines%%[!0-9]*}
			exec 9>"$OUT.lock-$first"
			flock -n 9 || echo "$first" >>"$OUT.twice"
			printf "%s\n" "$lines" >>"$OUT"'
		workers[i]=$worker
	done
	for i in {1..5}; do
		sleep 0.5
		kill -9 "${workers[i]}"
	done
	raft-each --drain -g a --batch=100 -- sh -c 'cat >>"$OUT"'
	kill "${workers[@]:6}"
	all_done 20000
	[ ! -e "$OUT.twice" ]
}

@test "raft-each: --latest runs for the newest of each key, then for what changes" {
	cluster_start 3
	raft-append -k a old
	raft-append -k a new
	raft-append -k b 1
	raft-append plain
	start_worker --latest -- sh -c 'echo "$RAFT_KEY=$(cat)" >>"$OUT"'
	wait_for grep -q b=1 "$OUT"
	raft-append -k a newer
	wait_for grep -q a=newer "$OUT"
	kill "$worker"
	[ "$(paste -sd' ' "$OUT")" = "a=new b=1 a=newer" ]
	run -3 raft-each --latest --drain -k b -- sh -c 'exit 3'
}

# Nothing is there when it starts, and each change comes once.
@test "raft-each: with --latest, it goes on when the cluster is back" {
	cluster_start 1
	start_worker --latest -t5s -k a -- sh -c 'echo "$(cat)" >>"$OUT"' \
		2>"$OUT.err"
	raft-append -k a old
	wait_for grep -x old "$OUT"
	raft-cluster kill 1
	wait_for grep -q 'trying again' "$OUT.err"
	raft-cluster restart 1
	raft-append -k a new
	wait_for grep -x new "$OUT"
	[ "$(paste -sd' ' "$OUT")" = "old new" ]
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
}

@test "raft-each --latest: runs a failed version again while it is the newest, and other keys meanwhile" {
	has_failed() { # VERSION COUNT
		[ "$(grep -cx "$1" "$OUT.failed")" -ge "$2" ]
	}
	cluster_start 1
	raft-append -K= a=a1 b=b1
	start_worker --latest --tries=2 -- sh -c 'version=$(cat)
		[ "$RAFT_KEY" != c ] && [ ! -e "$OUT.mended" ] &&
			echo "$version" >>"$OUT.failed" && exit 1
		echo "$version" >>"$OUT"'
	wait_for has_failed a1 3
	raft-append -K= b=b2 c=c1
	wait_for grep -x c1 "$OUT"
	touch "$OUT.mended"
	wait_for grep -x a1 "$OUT"
	wait_for grep -x b2 "$OUT"
	raft-append -k c c2
	wait_for grep -x c2 "$OUT"
	kill "$worker"
	[ "$(sort "$OUT" | xargs)" = 'a1 b2 c1 c2' ]
}

@test "raft-each --latest: goes on when changes were forgotten before it read them" {
	cluster_start 1
	raft-append -K= a=a1 b=b1
	start_worker --latest -- sh -c 'echo "$(cat)" >>"$OUT"'
	wait_for grep -x b1 "$OUT"
	raft-append -k a a2
	wait_for grep -x a2 "$OUT"
	# Without its connection, the worker gets nothing while it is stopped.
	kill -STOP "$worker"
	raft-cluster kill 1
	raft-cluster restart 1
	raft-append -k a a3
	raft-forget --yes --before="$(raft-append plain)"
	kill -CONT "$worker"
	wait_for grep -x a3 "$OUT"
	raft-append -k b b2
	wait_for grep -x b2 "$OUT"
	kill "$worker"
	[ "$(xargs <"$OUT")" = 'a1 b1 a2 a3 b2' ]
}

@test "raft-each: what a group has not done is not forgotten, unless forced" {
	local before
	cluster_start 1
	seq 100 | raft-append --print=none
	raft-each --drain -g a -- sh -c 'read -r x; echo "$x" >>"$OUT"'
	# How far the group has come are entries, too.
	before=$(seq 101 200 | raft-append | sed -n 50p)
	run -0 raft-forget --yes --before="$before"
	[[ $output == *"the group a has not done the entries from "*" on"* ]]
	raft-dump --raw | head -n 1 | grep -x 101
	run -7 raft-forget --yes --before="$before"
	run -0 raft-forget --yes --force --before="$before"
	run -3 raft-each --drain -g a -- sh -c 'cat >>"$OUT"'
	[[ $output == *"were forgotten"* ]]
	raft-each --drain --skip -g a -- sh -c 'read -r x; echo "$x" >>"$OUT"'
	tail -n 1 "$OUT" | grep -x 200
}

@test "raft-each: a group that has never had a job keeps its entries, too" {
	local last
	cluster_start 1
	raft-each --drain -k mail -g new -- true
	last=$(seq 3 | raft-append -k mail | tail -n 1)
	[ "$(raft-status --groups -J | jq -c '[.group, .left]')" = '["new",3]' ]
	run -7 raft-forget --yes --before="$last"
	[[ $output == *"the group new has not done the entries"* ]]
	raft-each --remove -g new
	prints_nothing raft-status --groups -J
	raft-forget --yes --before="$last"
}

@test "raft-each: raft-status --groups shows how far they are" {
	cluster_start 1
	seq 10 | raft-append --print=none
	raft-each --drain -g b -- true
	raft-each --drain -g a -- true
	start_worker -g a -- true
	wait_for eval 'raft-status --groups | grep -q "^a .* 1$"'
	run -0 raft-status --groups
	[[ ${lines[0]} == "GROUP "*"PLACE"*"LEFT"*"WORKERS" ]]
	[[ ${lines[1]} =~ ^a\ +[0-9]+\ +[0-9]+\ +1$ ]]
	[[ ${lines[2]} =~ ^b\ +[0-9]+\ +[0-9]+\ +0$ ]]
	# Nothing is left of a worker that waited for entries.
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
	prints_nothing raft-dump --latest -k '@each/@workers/*'
	raft-status --groups -J | holds 'select(.group == "b").workers == 0'
}

# What it sends then is lost. Such as that it takes the next entries, which it has
# at hand already.
# bats test_tags=full
@test "raft-each: told to end before each thing that it sends, it leaves a group whole" {
	local n status=143
	needs_strace
	cluster_start 1
	for ((n = 1; status == 143; n++)); do
		seq -f "$n-%g" 4 | raft-append --print=none
		status=0
		ASAN_OPTIONS=detect_leaks=0 strace -qqq -o /dev/null -e trace=sendto -e signal=none \
			-e inject=sendto:error=ECONNRESET:signal=TERM:when="$n" \
			raft-each --drain -g a -- \
			sh -c 'echo "$(cat)" >>"$OUT"' || status=$?
	done
	[ "$status" -eq 0 ]
	[ "$n" -gt 8 ]
	cmp <(sort -u "$OUT") <(raft-dump --raw | sort)
}

@test "raft-each: the last entry of a --batch is a line as well" {
	cluster_start 1
	seq 5 | raft-append --print=none
	raft-each --drain -g a --batch=2 -- sh -c '
		while read -r x; do echo "$x" >>"$OUT"; done'
	all_done 5
}

# The pauses before the 8th and the 9th try are longer than the lease lasts
# without being renewed.
@test "raft-each: between tries it keeps its entries, and ends when it is told" {
	cluster_start 1
	raft-append 1
	start_worker -g a --ttl=9s --tries=12 -- sh -c '
		echo "$RAFT_IF" >>"$OUT"; exit 1' 2>"$OUT.err"
	wait_for eval '[ "$(wc -l <"$OUT")" -eq 9 ]'
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
	[ "$(wc -l <"$OUT")" -eq 9 ]
	[ "$(sort -u "$OUT" | wc -l)" -eq 1 ]
	[ ! -s "$OUT.err" ]
}

@test "raft-each: cut off while a command runs, it goes on when the cluster is back" {
	cluster_start 1
	raft-append 1 2
	start_worker -g a --ttl=9s -- sh -c '
		cat >>"$OUT"; [ -e "$OUT.back" ] || sleep 100' 2>"$OUT.err"
	wait_for test -s "$OUT"
	raft-cluster pause all
	wait_for grep -q "the command ended" "$OUT.err"
	touch "$OUT.back"
	raft-cluster resume all
	wait_for grep -x 112 "$OUT"
	prints_nothing raft-each -g a --failed -J
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
}

@test "raft-each: frozen for longer than its lease, it goes on with a new one" {
	cluster_start 1
	start_worker -g a --ttl=3s -- sh -c 'cat >>"$OUT"'
	wait_for eval '[ -n "$(raft-dump --latest -k "@each/@workers/*")" ]'
	kill -STOP "$worker"
	wait_for prints_nothing raft-dump --latest -k '@each/@workers/*'
	kill -CONT "$worker"
	raft-append 1
	wait_for test -s "$OUT"
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
}

@test "raft-each: frozen with its guard while a command runs, it resumes with a new lease" {
	local guard
	cluster_start 1
	raft-append 1
	start_worker -g a --ttl=3s --drain -- sh -c '
		[ -e "$OUT.back" ] || { echo $$ >"$OUT.pid"; exec sleep 1000; }
		cat >"$OUT"'
	wait_for test -s "$OUT.pid"
	guard=$(pgrep -P "$worker")
	kill -STOP "$worker" "$guard"
	wait_for prints_nothing raft-dump --latest -k '@each/@workers/*'
	touch "$OUT.back"
	kill -CONT "$worker"
	wait "$worker"
	[ "$(cat "$OUT")" = 1 ]
	run ! kill -0 "$(cat "$OUT.pid")"
}

# The command ignores SIGTERM, so an entry that is begun then is done twice. If the
# machine is so slow that all of the lease is over, nothing can be seen.
@test "raft-each: stopped between two entries, it begins none with its old lease" {
	cluster_start 1
	seq 4 | raft-append --print=none
	trap '' TERM
	start_worker -g a --ttl=9s --drain -- sh -c '
		n=$(cat); echo "$n" >>"$OUT"
		[ "$n" != 2 ] || [ -e "$OUT.on" ] ||
			kill -STOP "$(ps -o ppid= "$PPID")"'
	trap - TERM
	wait_for grep -q "^State:.T" "/proc/$worker/status"
	sleep 6
	touch "$OUT.on"
	kill -CONT "$worker"
	wait "$worker"
	[ "$(grep -c 3 "$OUT")" -eq 1 ]
	all_done 4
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
			raft-each --drain -g a -- sh -c 'wc -c >>"$OUT"'
		[ "$(grep -cx 1000000 "$OUT")" -eq "$n" ]
	done
}

@test "raft-each: it stays while others write what it does not want" {
	local held
	cluster_start 1
	start_worker -g a -k mine --ttl=9s -- sh -c 'cat >>"$OUT"'
	wait_for eval '[ -n "$(raft-dump --latest -k "@each/@workers/*")" ]'
	held=$(raft-dump --latest -k '@each/@workers/*')
	# For longer than the lease.
	perl -e '$| = 1; for (1 .. 550) { print "x\n"; select undef, undef, undef, 0.02 }' |
		raft-append --print=none -k other
	[ "$(raft-dump --latest -k '@each/@workers/*')" = "$held" ]
	raft-append -k mine 1
	wait_for test -s "$OUT"
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
}

@test "raft-each: what has failed in one group is no new work for another" {
	cluster_start 1
	raft-append bad
	for group in a b a b; do
		raft-each --drain -g "$group" -- sh -c 'cat >>"$OUT"; exit 1'
	done
	[ "$(cat "$OUT")" = badbad ]
	# Unless that is what it is for.
	raft-each --drain -g c -k 'a/failed/*' -- sh -c 'cat >"$OUT"'
	[ "$(cat "$OUT")" = bad ]
}

@test "raft-each: without its guard it ends" {
	local status=0
	cluster_start 1
	start_worker -g a -- sh -c 'cat >>"$OUT"' 2>"$OUT.err"
	wait_for eval '[ -n "$(raft-dump --latest -k "@each/@workers/*")" ]'
	kill -9 "$(pgrep -P "$worker")"
	raft-append 1
	wait_for eval '! kill -0 "$worker"'
	wait "$worker" || status=$?
	[ "$status" -eq 125 ]
	grep -q "guard was killed" "$OUT.err"
	raft-each --drain -g a -- sh -c 'cat >>"$OUT"'
	[ "$(cat "$OUT")" = 1 ]
}

@test "raft-each: it names its guard, too, if that is killed during a run" {
	local status=0
	cluster_start 1
	raft-append 1
	start_worker -g a -- sh -c 'echo runs >"$OUT"; exec sleep 1000' 2>"$OUT.err"
	wait_for test -s "$OUT"
	kill -9 "$(pgrep -P "$worker")"
	wait "$worker" || status=$?
	[ "$status" -eq 125 ]
	grep "the command ended: the guard was killed" "$OUT.err"
}

# In containers all may be process 1 of a host of the same name.
# bats test_tags=full
@test "raft-each: two workers may have the same host name and process id" {
	needs_namespaces
	cluster_start 1
	for _ in 1 2; do
		unshare --map-root-user --pid --fork --kill-child \
			raft-each -g a -- true 3>&- &
	done
	wait_for eval 'raft-status --groups | grep -q "^a .* 2$"'
	kill -KILL %1 %2 # unshare ignores all others.
}

# One worker still has the first entries when others have done the next ones.
@test "raft-each: --skip repeats nothing that was done behind the gap" {
	local first index
	cluster_start 1
	raft-append --print=none 1 2
	index=$(raft-append 3)
	start_worker -g a --batch=3 -- sh -c 'cat >"$OUT.first"; sleep 100'
	first=$worker
	wait_for test -s "$OUT.first"
	raft-append --print=none 4 5
	start_worker -g a -- sh -c 'echo "$(cat)" >>"$OUT"'
	wait_for grep -x 5 "$OUT"
	# The job is done when the group has only the range of the first worker.
	wait_for eval 'raft-dump --latest --raw -k @each/a | grep -Ex "[0-9]+ next=[0-9]+ [^ ]+"'
	kill "$worker" "$first"
	wait "$worker" "$first" || [ "$?" -eq 143 ]
	raft-forget --yes --force --before="$index"
	run -3 raft-each --drain -g a -- true
	raft-each --drain --skip -g a -- sh -c 'echo "$(cat)" >>"$OUT"'
	[ "$(paste -sd' ' "$OUT")" = "4 5 3" ]
}

@test "raft-each --remove: forgets a group that has no workers" {
	cluster_start 1
	seq 3 | raft-append --print=none
	raft-each -g old --drain -- cat >/dev/null
	raft-each -g busy -- cat >/dev/null &
	worker=$!
	busy() { raft-status --groups | grep -q '^busy .* 1$'; }
	wait_for busy
	run ! raft-each --remove -g busy
	[[ $output == *"has 1 workers"* ]]
	kill "$worker"
	wait "$worker" || true
	raft-each --remove -g old
	run -1 grep -q '^old ' <(raft-status --groups)
	run ! raft-each --remove -g old
	[[ $output == *"there is no group old"* ]]
	# A new one of that name begins with the first entry.
	[ "$(raft-each -g old --drain -- cat)" = 123 ]
}

@test "raft-each: a group whose position or -k was erased stops until it is removed" {
	local key
	cluster_start 1
	raft-append -k a 1
	raft-each -g g -k a --drain -- true
	for key in @each/g @each-selection/g; do
		erase_key "$key"
		run -125 timeout 100 raft-each -g g -k a --drain -- cat
		[[ $output == *" of the group g was erased"*"raft-each --remove -g g" ]]
		raft-status --groups | grep '^g '
		raft-each --remove -g g
		[ "$(raft-each -g g -k a --drain -- cat)" = 1 ]
	done
}

@test "raft-each: a worker keeps its range if its own entry is erased" {
	local first
	cluster_start 1
	raft-append 1
	start_worker -g a --ttl=1h -- sh -c 'cat >"$OUT.first"; exec sleep 1000'
	first=$worker
	wait_for test -s "$OUT.first"
	erase_key '@each/@workers/*'
	raft-status --groups | grep '^a .* 1$'
	# A new worker looks for abandoned ranges before it takes new entries.
	raft-append 2
	start_worker -g a -- sh -c 'cat >>"$OUT"'
	wait_for grep 2 "$OUT"
	[ "$(cat "$OUT")" = 2 ]
	kill "$worker" "$first"
	wait "$worker" "$first" || [ "$?" -eq 143 ]
}

@test "raft-each: a group remembers its -k, and refuses another" {
	local other
	cluster_start 1
	raft-append -k a a1
	raft-append -k b b1
	[ "$(raft-each -g g -k a --drain -- cat)" = a1 ]
	for other in b 'a*' ''; do
		run -125 --separate-stderr raft-each -g g ${other:+-k "$other"} --drain -- cat
		[ -z "$output" ]
		[[ $stderr == *"the group g works on -k a, not on ${other:+-k }${other:-all entries}"* ]]
		[[ $stderr == *"use another group, or "*"raft-each --remove -g g" ]]
	done
	raft-append -k a a2
	[ "$(raft-each -g g -k a --drain -- cat)" = a2 ]
	raft-each --remove -g g
	[ "$(raft-each -g g -k b --drain -- cat)" = b1 ]
	# No -k is one, too.
	[ "$(raft-each -g all --drain -- cat)" = a1b1a2 ]
	run -125 raft-each -g all -k a --drain -- cat
	[[ $output == *"works on all entries, not on -k a"* ]]
}

@test "raft-each: of workers that begin together, only those with the same -k stay" {
	local i key
	cluster_start 1
	raft-append -k a a
	raft-append -k b b
	for i in {1..8}; do
		for key in a b a b; do
			raft-each -g "$i" -k "$key" --drain -- sh -c 'cat >>"$OUT"' 2>/dev/null 3>&- &
		done
		wait
	done
	[[ $(cat "$OUT") =~ ^[ab]{8}$ ]]
}

# Such a group has a place, but nothing tells on what it works.
@test "raft-each: a group of an older version goes on, with a warning" {
	local next
	cluster_start 1
	raft-append -k a a1
	next=$(($(raft-append -k b b1) + 1))
	curl -fsS -X PUT -d "$next next=$next" "$(url_of 1)/v1/keys/@each/g?reserved=1"
	raft-append -k a a2
	run -0 --separate-stderr raft-each -g g -k a --drain -- cat
	[ "$output" = a2 ]
	[[ $stderr == *"entries before $next are skipped"* ]]
	run -0 --separate-stderr raft-each -g g -k a --drain -- cat
	[ -z "$stderr" ]
	run -125 raft-each -g g -k b --drain -- cat
}

@test "raft-each: a worker takes nothing more once its group works on something else" {
	local keys
	cluster_start 1
	keys=$(url_of 1)/v1/keys
	raft-append -k a a1
	start_worker -g g -k a -- sh -c 'cat >>"$OUT"' 2>"$OUT.err"
	wait_for grep a1 "$OUT"
	# It was removed while nobody could see this worker.
	curl -fsS -X DELETE "$keys/@each-selection/g?reserved=1"
	raft-append -k a a2
	wait_for grep a1a2 "$OUT"
	curl -fsS -X PUT -d '-k b' "$keys/@each-selection/g?reserved=1"
	raft-append -k a a3
	wait_for eval '! kill -0 "$worker"'
	wait "$worker" || [ "$?" -eq 125 ]
	grep "works on -k b, not on -k a" "$OUT.err"
	[ "$(cat "$OUT")" = a1a2 ]
}

@test "raft-each: with certificates, who may append may work for a group" {
	SAFE=1 cluster_start 1
	raft-append -k a a1
	raft-cert client --scope=append "$RAFT_TLS" worker
	RAFT_TLS=$RAFT_TLS/worker raft-each -g g -k a --drain -- sh -c 'cat >"$OUT"'
	[ "$(cat "$OUT")" = a1 ]
	RAFT_TLS=$RAFT_TLS/worker raft-each --remove -g g
}
