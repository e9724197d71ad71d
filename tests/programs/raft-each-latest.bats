#!/usr/bin/env bats
# raft-each --latest: the command runs for the newest entry of each key.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load each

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
