#!/usr/bin/env bats
# raft-each: a worker keeps its lease while it runs, and gets a new one if it loses it.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load each

# The pauses before the 8th and the 9th try are longer than the lease lasts
# without being renewed.
@test "raft-each: between tries it keeps its entries, and ends when it is told" {
	cluster_start 1
	raft-append 1
	start_worker -g a --ttl=9s --tries=12 --no-newline -- sh -c '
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
	start_worker -g a --ttl=9s --no-newline -- sh -c '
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
	start_worker -g a --ttl=3s --no-newline -- sh -c 'cat >>"$OUT"'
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
	start_worker -g a --ttl=3s --drain --no-newline -- sh -c '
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
	start_worker -g a --ttl=9s --drain --no-newline -- sh -c '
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

@test "raft-each: it stays while others write what it does not want" {
	local held
	cluster_start 1
	start_worker -g a -k mine --ttl=9s --no-newline -- sh -c 'cat >>"$OUT"'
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

@test "raft-each: a heartbeat that hangs costs no lease" {
	local port
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	raft-append 1
	port=$(free_port)
	touch withhold withheld
	python3 -B "$BATS_TEST_DIRNAME/withhold.py" "$port" "${RAFT_ENDPOINTS##*:}" most=0 3>&- &
	wait_for curl -sf "127.0.0.1:$port/livez"
	start_worker -g a -e "only=127.0.0.1:$port" --drain --no-newline -- sh -c '
		echo >>"$OUT"; until [ "$(wc -l <withheld)" -ge 5 ]; do sleep 0.1; done; rm withhold'
	wait_for eval '[ ! -e withhold ] || [ "$(wc -l <"$OUT")" -gt 1 ]'
	[ ! -e withhold ]
	wait "$worker"
	[ "$(wc -l <"$OUT")" -eq 1 ]
	kill %1
}

# In containers all may be process 1 of a host of the same name.
# bats test_tags=full
@test "raft-each: two workers may have the same host name and process id" {
	needs_namespaces
	cluster_start 1
	for _ in 1 2; do
		unshare --map-root-user --pid --fork --kill-child \
			raft-each -g a --no-newline -- true 3>&- &
	done
	wait_for eval 'raft-status --groups | grep -q "^a .* 2$"'
	kill -KILL %1 %2 # unshare ignores all others.
}

@test "raft-each: a worker keeps its range if its own entry is erased" {
	local first
	cluster_start 1
	raft-append 1
	start_worker -g a --ttl=1h --no-newline -- sh -c 'cat >"$OUT.first"; exec sleep 1000'
	first=$worker
	wait_for test -s "$OUT.first"
	erase_key '@each/@workers/*'
	raft-status --groups | grep '^a .* 1$'
	# A new worker looks for abandoned ranges before it takes new entries.
	raft-append 2
	start_worker -g a --no-newline -- sh -c 'cat >>"$OUT"'
	wait_for grep 2 "$OUT"
	[ "$(cat "$OUT")" = 2 ]
	kill "$worker" "$first"
	wait "$worker" "$first" || [ "$?" -eq 143 ]
}
