#!/usr/bin/env bats
# raft-each: every entry is done, whichever process is killed or told to end.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load each

# Do the rest, and the jobs that have lost too many workers.
finish_after_kills() {
	raft-each --drain -g a --no-newline -- sh -c 'echo "$(cat)" >>"$OUT"'
	raft-each -g a --failed -J >"$OUT.failed"
	holds -s 'all(.reason == "worker lost")' "$OUT.failed"
	raft-each -g a --retry
	raft-each --drain -g a --no-newline -- sh -c 'echo "$(cat)" >>"$OUT"'
}

@test "raft-each: the worker goes on when somebody ends a job that hangs" {
	cluster_start 1
	raft-append 'echo $$ >>"$OUT"; exec sleep 1000' 'echo next >>"$OUT"'
	start_worker -g a --no-newline -- sh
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
	start_worker -g a --no-newline -- sh 2>"$OUT.err"
	wait_for test -s "$OUT"
	job=$(cat "$OUT")
	kill "$job"
	while kill -0 "$job" 2>/dev/null; do :; done
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
	grep "was interrupted; a worker will run it again" "$OUT.err"
	[ "$(raft-each --drain -g a --no-newline -- cat)" = 'echo $$ >>"$OUT"; exec sleep 1000' ]
}

@test "raft-each: a job that is told to stop is not done, even if it exits 0" {
	local job='trap "exit 0" TERM; echo >>"$OUT"; sleep 1000 & wait'
	cluster_start 1
	raft-append "$job"
	start_worker -g a --no-newline -- sh
	wait_for test -s "$OUT"
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
	[ "$(raft-each --drain -g a --no-newline -- cat)" = "$job" ]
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
		env --default-signal=INT script -qefc 'raft-each -g a --no-newline -- sh' \
			/dev/null <"$OUT.keys" >"$OUT.screen" 3>&- &
		{
			wait_for test -s "$OUT"
			printf '\003'
			wait_for eval '! kill -0 "$!"'
			wait "$!" || status=$?
		} >"$OUT.keys"
		[ "$status" -eq 130 ]
		grep "was interrupted; a worker will run it again" "$OUT.screen"
		[[ $(raft-each --drain -g a --no-newline -- cat) == "$job; "* ]]
	done
}

@test "raft-each: killed at any moment, no entry is left out" {
	local most kills jobs
	kills=$(rounds 12 3) jobs=$(rounds 1000 250)
	cluster_start 3
	seq "$jobs" | raft-append --print=none
	for _ in $(seq "$kills"); do
		start_worker -g a --ttl=3s --no-newline -- sh -c 'read -r x; echo "$x" >>"$OUT"'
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

# What it sends: to join, to take jobs, to its guard for each command, to say that
# they are done, and to leave.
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
				raft-each --drain -g a --no-newline -- \
				sh -c 'read -r x; echo "$x" >>"$OUT"' || status=$?
			[ "$status" -ne 0 ] || break
			[ "$status" -eq 137 ]
		done
		most=$((most > n ? most : n))
		[ "$n" -gt 3 ]
	done
	[ "$most" -gt 4 ] # A join, two takes and a leave.
	finish_after_kills
	cmp <(sort -u "$OUT") <(raft-dump --raw | sort -u)
}

@test "raft-each: a worker that is told to end gives its range back at once" {
	cluster_start 1
	seq 5 | raft-append --print=none
	start_worker -g a --ttl=1h --no-newline -- sh -c 'echo "$(cat)" >>"$OUT"; sleep 0.3'
	wait_for test -s "$OUT"
	kill "$worker"
	wait "$worker" || [ "$?" -eq 143 ]
	raft-each --drain -g a --no-newline -- sh -c 'echo "$(cat)" >>"$OUT"'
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
			raft-each --drain -g a --no-newline -- \
			sh -c 'echo "$(cat)" >>"$OUT"' || status=$?
	done
	[ "$status" -eq 0 ]
	[ "$n" -gt 5 ] # A join, three takes and a leave.
	cmp <(sort -u "$OUT") <(raft-dump --raw | sort)
}

@test "raft-each: without its guard it ends" {
	local status=0
	cluster_start 1
	start_worker -g a --no-newline -- sh -c 'cat >>"$OUT"' 2>"$OUT.err"
	wait_for eval '[ -n "$(raft-dump --latest -k "@each/@workers/*")" ]'
	kill -9 "$(pgrep -P "$worker")"
	raft-append 1
	wait_for eval '! kill -0 "$worker"'
	wait "$worker" || status=$?
	[ "$status" -eq 125 ]
	grep -q "guard was killed" "$OUT.err"
	raft-each --drain -g a --no-newline -- sh -c 'cat >>"$OUT"'
	[ "$(cat "$OUT")" = 1 ]
}

@test "raft-each: it names its guard, too, if that is killed during a run" {
	local status=0
	cluster_start 1
	raft-append 1
	start_worker -g a --no-newline -- sh -c 'echo runs >"$OUT"; exec sleep 1000' 2>"$OUT.err"
	wait_for test -s "$OUT"
	kill -9 "$(pgrep -P "$worker")"
	wait "$worker" || status=$?
	[ "$status" -eq 125 ]
	grep "the command ended: the guard was killed" "$OUT.err"
}
