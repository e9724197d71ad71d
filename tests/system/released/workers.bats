#!/usr/bin/env bats

# Released workers of raft-each and ours share a group.

# shellcheck disable=SC2016 # The command's own shell expands them.

load ../../programs/helpers

setup() {
	OLD=$(sh "$BATS_TEST_DIRNAME/build.sh" 458e4b4)
	export OUT=$BATS_TEST_TMPDIR/out
	cluster_start 1
}

@test "workers: old and new ones do each entry once" {
	local old job='echo "$(cat)" >>"$OUT"'
	seq 300 | raft-append -k jobs --print=none
	"$OLD/raft-each" -g g -k jobs --ttl=1h --drain -- sh -c "$job" 3>&- &
	old=$!
	raft-each -g g -k jobs --ttl=1h --drain -j2 -- sh -c "$job"
	wait "$old"
	sort -n "$OUT" | cmp - <(seq 300)
}

@test "workers: an old raft-lock holds the first slot, and waits for it" {
	run -0 "$OLD/raft-lock" a -- env -u RAFT_IF raft-lock --slots=2 a -- printenv RAFT_IF
	[[ $output == @lock/a/@2=* ]]
	raft-lock --slots=2 --until-back a true
	run -124 "$OLD/raft-lock" --no-wait a true
}

@test "workers: old and new reboot locks exclude each other, also on one host" {
	local old
	old=$(sh "$BATS_TEST_DIRNAME/build.sh" 3a34355c)/raft-lock
	run -124 "$old" --until-back a -- env -u RAFT_IF raft-lock --no-wait --slots=2 --until-back a true
	raft-lock --break="$(uname -n)" a
	raft-lock --until-back=forever a true
	run -124 "$old" --no-wait --until-back a true
	run -124 "$OLD/raft-lock" --no-wait a true
	run -0 "$old" --release a
	[[ $output == *'has not rebooted'* ]]
}

@test "workers: each takes over the job of the other" {
	local job='cat >>"$OUT"; kill -9 "$WORKER"; sleep 1000' program
	raft-append -k jobs 1
	for program in "$OLD/raft-each" raft-each; do
		run -137 sh -c 'WORKER=$$ exec "$@"' sh "$program" -g g -k jobs -- sh -c "$job"
	done
	"$OLD/raft-each" -g g -k jobs --drain -- sh -c 'cat >>"$OUT"'
	[ "$(cat "$OUT")" = 111 ]
}

@test "workers: what an old one has set aside is listed, and retried once" {
	local index
	index=$(raft-append -k jobs/a 1)
	"$OLD/raft-each" -g g -k 'jobs/*' --drain -- false
	raft-each -g g --failed -J |
		holds ".index == $index and .data == \"1\" and .reason == null"
	raft-each -g g --retry
	prints_nothing "$OLD/raft-each" -g g -k 'jobs/*' --drain -- cat
	for _ in 1 2; do
		raft-each -g g -k 'jobs/*' --drain -- sh -c 'echo "$RAFT_INDEX $RAFT_KEY $(cat)" >>"$OUT"'
		raft-each -g g --retry
	done
	[ "$(cat "$OUT")" = "$index jobs/a 1" ]
}

@test "workers: --table follows a released member" {
	local table index
	cluster_stop
	export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/old
	PATH=$OLD:$PATH cluster_start 1
	raft-append -k t/a 1
	raft-each --table -k 't/*' -- sh -c 'echo "$(cut -f2 | paste -sd,)." >"$OUT"' 3>&- &
	table=$!
	wait_for grep -Fx 1. "$OUT"
	index=$(raft-append -k t/b 2)
	raft-forget --yes --before="$index"
	wait_for grep -Fx 1,2. "$OUT"
	curl -fsS -X DELETE "$(url_of 1)/v1/keys/t/a"
	wait_for grep -Fx 2. "$OUT"
	erase_key t/b
	wait_for grep -Fx . "$OUT"
	kill "$table"
}

@test "workers: with a leader of 3a34355c, they wait, pause and change failed jobs themselves" {
	local old
	old=$(sh "$BATS_TEST_DIRNAME/build.sh" 3a34355c)
	cluster_stop
	export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/old
	PATH=$old:$PATH cluster_start 1
	seq 300 | raft-append -k jobs --print=none
	raft-each -g g -k jobs --drain -j3 --tries=2 --backoff=100ms -- sh -c '
		n=$(cat); [ "$n" != 150 ] || sleep 2; [ $((n % 50)) -ne 7 ] && echo "$n" >>"$OUT"'
	raft-each -g g --pause
	raft-each -g g --retry
	raft-append -k jobs 301
	run -124 --separate-stderr timeout 2 raft-each -g g -k jobs --drain -- cat
	[ -z "$output" ]
	raft-each -g g --resume
	"$old/raft-each" -g g -k jobs --drain -- sh -c 'echo "$(cat)" >>"$OUT"'
	sort -n "$OUT" | cmp - <(seq 301)
}

@test "workers: old ones take the jobs that a new one has returned, or let wait" {
	local old pid job='echo "$(cat)" >>"$OUT"'
	old=$(sh "$BATS_TEST_DIRNAME/build.sh" 3a34355c)
	seq 100 | raft-append -k jobs --print=none
	raft-each -g g -k jobs --tries=2 --backoff=1h -- sh -c '
		n=$(cat); [ "$n" != 5 ] || exit 1; echo "$n" >>"$OUT"; [ "$n" != 50 ] || exec sleep 1000' 3>&- &
	pid=$!
	wait_for grep -x 50 "$OUT"
	"$OLD/raft-each" -g g -k jobs -- sh -c "$job" 3>&- &
	wait_for grep -x 100 "$OUT"
	run -1 raft-each -g g --pause
	raft-each -g g --resume
	wait_for eval '[ "$(wc -l <"$OUT")" -ge 99 ]'
	kill "$pid" "$!"
	wait "$pid" "$!" || true
	"$old/raft-each" -g g -k jobs --drain -- sh -c "$job"
	sort -nu "$OUT" | cmp - <(seq 100)
}
