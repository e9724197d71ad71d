#!/usr/bin/env bats
# raft-each --table: the command always gets a whole and current table.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers

# Each run adds a line to $OUT: its table, as `KEY=VALUE,...`.
RECORD='echo "$(tr "\t\n" =,)" >>"$OUT"'

setup() {
	export OUT=$BATS_TEST_TMPDIR/out
	: >"$OUT"
	pids=()
}

teardown() {
	kill "${pids[@]}" 2>/dev/null || true
	cluster_stop
}

start() { # COMMAND [ARG...]
	"$@" 2>>"$OUT.err" 3>&- &
	pids+=($!)
}

last_is() { # TABLE
	[ -s "$OUT" ] && [ "$(tail -n 1 "$OUT")" = "$1" ]
}

has_runs() { # COUNT
	[ "$(wc -l <"$OUT")" -ge "$1" ]
}

# Take the lock web/b and never renew it, unless a run has seen it already.
shows_lease() {
	grep -q web/b=b:80 "$OUT" && return
	curl -X PUT -H 'If-None-Match: *' -d b:80 \
		"$(url_of 1)/v1/keys/@lock/web/b?reserved=1&ttl=3s" || return
	return "$NOT_YET"
}

@test "raft-each --table: wrong usage exits 125, and so does no cluster" {
	local options
	for options in '--table --latest' '--table -g a' '--table -j2' \
		'--table --batch=2' '--table --tries=2' '--table -J -0' '--latest -0'; do
		# shellcheck disable=SC2086 # Options are words.
		run -125 raft-each $options --no-newline -- true
		[[ $output == *"raft-each --help"* ]]
	done
	RAFT_TIMEOUT='' run -125 raft-each --table -e "127.0.0.1:$(free_port)" -- echo ran
	[[ $output == *"cannot reach"* && $output != *ran* ]]
}

@test "raft-each --table: rows are sorted, and no value forges one" {
	cluster_start 1
	printf 'x\nt/z\tforged\r\\\0t/y\t\377é' | raft-append -1 -k t/b
	raft-append -k 't/a b' ''
	raft-append -k t/a 1
	raft-append -k other 2
	raft-each --table --drain -k 't/*' -- cat >"$OUT"
	printf '%s\t%s\n' t/a 1 't/a b' '' t/b 'x\nt/z\tforged\x0d\\\x00t/y\t\xffé' |
		cmp - "$OUT"
	raft-each --table --drain -0 -k 't/*' -- cat >"$OUT"
	printf 't/a\t1\0t/a b\t\0t/b\tx\nt/z\tforged\r\\\\x00t/y\t\377é\0' | cmp - "$OUT"
	raft-each --table --drain -J -k 't/*' -- cat >"$OUT"
	raft-dump --latest -J -k 't/*' | tac | cmp - "$OUT"
	[ "$(raft-each --table --drain -- cut -f1 | paste -sd,)" = 'other,t/a,t/a b,t/b' ]
	[ "$(raft-each --table --drain -k none -- wc -c)" = 0 ]
	[ "$(raft-each --table --drain -- printenv RAFT_INDEX)" = "$(raft-dump -n 1 --format=%i)" ]

	: >"$OUT"
	run -3 raft-each --table --drain --tries=2 -- sh -c 'echo >>"$OUT"; exit 3'
	[ "$(wc -l <"$OUT")" = 2 ]
	run -127 raft-each --table -- "$OUT.none"
	run -125 raft-each --table -k 'a*b' -- true
}

@test "raft-each --table: runs at the start and for each change, and not otherwise" {
	local index
	cluster_start 1
	start raft-each --table -J -k 't/*' -- sh -c \
		'jq -r "[.key, .data] | @tsv" | { '"$RECORD"'; }'
	wait_for last_is ''
	raft-append -k t/a 1
	wait_for last_is t/a=1,
	raft-append -k t/a 1
	index=$(raft-append -k other 1)
	raft-forget --yes --before="$index"
	raft-append -k t/b 2
	wait_for last_is t/a=1,t/b=2,
	curl -fsS -X DELETE "$(url_of 1)/v1/keys/t/a"
	wait_for last_is t/b=2,
	erase_key t/b
	wait_for last_is ''
	[ "$(paste -sd' ' "$OUT")" = ' t/a=1, t/a=1,t/b=2, t/b=2, ' ]
}

@test "raft-each --table: a lock leaves the table when its lease ends" {
	cluster_start 1
	start raft-each --table -k '@lock/web/*' -- sh -c "$RECORD"
	start raft-lock --ttl=1h --data=a:80 web/a -- sleep 1000
	wait_for last_is @lock/web/a=a:80,
	# A slow machine may miss a whole lease.
	repeat_after "$NOT_YET" shows_lease
	wait_for last_is @lock/web/a=a:80,
	kill "${pids[1]}"
	wait_for last_is ''
}

@test "raft-each --table: quick changes come together, and steady ones do not starve it" {
	local i
	cluster_start 1
	start raft-each --table -k n -- sh -c "$RECORD"'
		until [ -e "$OUT.go" ]; do sleep 0.1; done'
	wait_for has_runs 1
	for i in 1 2 3 4 5; do
		raft-append -k n "$i"
	done
	touch "$OUT.go"
	wait_for last_is n=5,
	[ "$(wc -l <"$OUT")" = 2 ]
	start bash -c 'i=5; while :; do echo $((++i)); sleep 0.02; done |
		raft-append -k n --print=none & trap "kill $!" TERM; wait'
	wait_for has_runs 4
	tail -n +2 "$OUT" | tr -d n=, | sort -cnu
}

@test "raft-each --table: a failed command is tried until the current table is installed" {
	cluster_start 1
	raft-append -k a good
	start raft-each --table -- sh -c "$RECORD"'
		[ ! -e "$OUT.fail" ] && tail -n 1 "$OUT" >"$OUT.installed"'
	wait_for grep -x a=good, "$OUT.installed"
	touch "$OUT.fail"
	raft-append -k a bad
	wait_for has_runs 3
	grep -x 'raft-each: sh failed with status 1; trying again' "$OUT.err"
	# The failed run may have replaced a part of the previous table.
	raft-append -k a good
	wait_for last_is a=good,
	rm "$OUT.installed" "$OUT.fail"
	wait_for grep -x a=good, "$OUT.installed"
}

@test "raft-each --table: changes that were forgotten during a run are not missed" {
	local index
	cluster_start 1
	raft-append -k t/a 1
	raft-append -k t/b 2
	start raft-each --table -k 't/*' -- sh -c "$RECORD"'
		until [ -e "$OUT.go" ]; do sleep 0.1; done'
	wait_for has_runs 1
	curl -fsS -X DELETE "$(url_of 1)/v1/keys/t/a"
	index=$(raft-append plain)
	raft-forget --yes --before="$index"
	touch "$OUT.go"
	wait_for last_is t/b=2,
	[ "$(wc -l <"$OUT")" = 2 ]
}

@test "raft-each --table: its command does not outlive it" {
	cluster_start 1
	start raft-each --table -- sh -c 'trap "echo ended >>\"$OUT\"; exit" TERM
		echo began >>"$OUT"; while :; do sleep 0.1; done'
	wait_for last_is began
	kill -9 "${pids[0]}"
	wait_for last_is ended
}

@test "raft-each --table: survives a lost leader, and waits without a majority" {
	local first second
	cluster_start 3
	raft-append -k a 1
	# It exits 125 if its first request times out.
	start sh -c 'until [ -s "$OUT" ]; do "$@" & trap "kill $!" TERM; wait $!
		[ $? -eq 125 ] || break; done' sh \
		raft-each --table -t2s -k a -- sh -c "$RECORD"
	wait_for last_is a=1,
	first=$(leader_id)
	second=$((first % 3 + 1))
	raft-cluster kill "$first"
	raft-append -t2m -k a 2
	wait_for last_is a=2,
	: >"$OUT.err"
	raft-cluster kill "$second"
	wait_for grep -q 'trying again' "$OUT.err"
	# This member has only the first value.
	raft-cluster restart "$first"
	raft-append -t2m -k a 3
	wait_for last_is a=3,
	[ "$(paste -sd' ' "$OUT")" = 'a=1, a=2, a=3,' ]
}
