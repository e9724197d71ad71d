#!/usr/bin/env bats
# raft-each: a group's position and its -k, forgotten entries, --skip and --remove.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load each

@test "raft-each: what a group has not done is not forgotten, unless forced" {
	local before
	cluster_start 1
	seq 100 | raft-append --print=none
	raft-each --drain -g a --no-newline -- sh -c 'read -r x; echo "$x" >>"$OUT"'
	# How far the group has come are entries, too.
	before=$(seq 101 200 | raft-append | sed -n 50p)
	run -7 raft-forget --yes --before="$before"
	[[ $output == *"forgot "* && $output == *"the group a is at entry "*--force* ]]
	raft-dump --raw | head -n 1 | grep -x 101
	run -7 raft-forget --yes --before="$before"
	run -0 raft-forget --yes --force --before="$before"
	run -3 raft-each --drain -g a --no-newline -- sh -c 'cat >>"$OUT"'
	[[ $output == *"were forgotten"* ]]
	raft-each --drain --skip -g a --no-newline -- sh -c 'read -r x; echo "$x" >>"$OUT"'
	tail -n 1 "$OUT" | grep -x 200
}

@test "raft-each: a group that has never had a job keeps its entries, too" {
	local last
	cluster_start 1
	raft-each --drain -k mail -g new --no-newline -- true
	last=$(seq 3 | raft-append -k mail | tail -n 1)
	[ "$(raft-status --groups -J | jq -c '[.group, .left]')" = '["new",3]' ]
	run -7 raft-forget --yes --before="$last"
	[[ $output == *"the group new is at entry"* ]]
	raft-each --remove --force -g new
	prints_nothing raft-status --groups -J
	raft-forget --yes --before="$last"
}

# Otherwise its next worker would be the first one, and pass over forgotten jobs.
@test "raft-each: a group that has only drained an empty queue has a position" {
	cluster_start 1
	raft-each --drain -k mail -g new --no-newline -- true
	[ -n "$(raft-dump --latest -k @each/new)" ]
}

@test "raft-each: raft-status --groups shows how far they are" {
	cluster_start 1
	seq 10 | raft-append --print=none
	raft-each --drain -g b --no-newline -- true
	raft-each --drain -g a --no-newline -- true
	start_worker -g a --no-newline -- true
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

@test "raft-each: what has failed in one group is no new work for another" {
	cluster_start 1
	raft-append bad
	for group in a:1 b:1 a:0 b:0; do
		expect_status "${group#*:}" raft-each --drain -g "${group%:*}" --no-newline -- \
			sh -c 'cat >>"$OUT"; exit 1'
	done
	[ "$(cat "$OUT")" = badbad ]
	# Unless that is what it is for.
	raft-each --drain -g c -k 'a/failed/*' --no-newline -- sh -c 'cat >"$OUT"'
	[ "$(cat "$OUT")" = bad ]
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
	start_worker -g a --no-newline -- sh -c 'echo "$(cat)" >>"$OUT"'
	wait_for grep -x 5 "$OUT"
	# The job is done when the group has only the range of the first worker.
	wait_for eval '[ "$(raft-each -g a --list -J | jq -r .data | paste -sd,)" = 1,2,3 ]'
	kill "$worker" "$first"
	wait "$worker" "$first" || [ "$?" -eq 143 ]
	raft-forget --yes --force --before="$index"
	run -3 raft-each --drain -g a --no-newline -- true
	raft-each --drain --skip -g a --no-newline -- sh -c 'echo "$(cat)" >>"$OUT"'
	[ "$(paste -sd' ' "$OUT")" = "4 5 3" ]
}

@test "raft-each --remove: forgets a group that has no workers" {
	cluster_start 1
	seq 3 | raft-append --print=none
	raft-each -g old --drain --no-newline -- cat >/dev/null
	raft-each -g busy --no-newline -- cat >/dev/null &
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
	[ "$(raft-each -g old --drain --no-newline -- cat)" = 123 ]
}

@test "raft-each: a group whose position or -k was erased stops until it is removed" {
	local key
	cluster_start 1
	raft-append -k a 1
	raft-each -g g -k a --drain --no-newline -- true
	for key in @each/g @each-selection/g; do
		erase_key "$key"
		run -125 timeout 100 raft-each -g g -k a --drain --no-newline -- cat
		[[ $output == *" of the group g was erased"*"raft-each --remove --force -g g" ]]
		raft-status --groups | grep '^g '
		run -7 raft-each --remove -g g
		raft-each --remove --force -g g
		[ "$(raft-each -g g -k a --drain --no-newline -- cat)" = 1 ]
	done
}

@test "raft-each: a group remembers its -k, and refuses another" {
	local other
	cluster_start 1
	raft-append -k a a1
	raft-append -k b b1
	[ "$(raft-each -g g -k a --drain --no-newline -- cat)" = a1 ]
	for other in b 'a*' ''; do
		run -125 --separate-stderr raft-each -g g ${other:+-k "$other"} --drain --no-newline -- cat
		[ -z "$output" ]
		[[ $stderr == *"the group g works on -k a, not on ${other:+-k }${other:-all entries}"* ]]
		[[ $stderr == *"use another group"*--new-key* && $stderr != *--remove* ]]
	done
	raft-append -k a a2
	[ "$(raft-each -g g -k a --drain --no-newline -- cat)" = a2 ]
	raft-each --remove -g g
	[ "$(raft-each -g g -k b --drain --no-newline -- cat)" = b1 ]
	# No -k is one, too.
	[ "$(raft-each -g all --drain --no-newline -- cat)" = a1b1a2 ]
	run -125 raft-each -g all -k a --drain --no-newline -- cat
	[[ $output == *"works on all entries, not on -k a"* ]]
}

@test "raft-each: of workers that begin together, only those with the same -k stay" {
	local i key
	cluster_start 1
	raft-append -k a a
	raft-append -k b b
	for i in {1..8}; do
		for key in a b a b; do
			raft-each -g "$i" -k "$key" --drain --no-newline -- sh -c 'cat >>"$OUT"' 2>/dev/null 3>&- &
		done
		wait
	done
	[[ $(cat "$OUT") =~ ^[ab]{8}$ ]]
}

# Such a group has a place, but nothing tells on what it works.
@test "raft-each: a group of an older version goes on, with a warning" {
	local next
	lift_guard
	cluster_start 1
	raft-append -k a a1
	next=$(($(raft-append -k b b1) + 1))
	curl -fsS -X PUT -d "$next next=$next" "$(url_of 1)/v1/keys/@each/g?reserved=1"
	raft-append -k a a2
	run -0 --separate-stderr raft-each -g g -k a --drain --no-newline -- cat
	[ "$output" = a2 ]
	[[ $stderr == *"now works on -k a, from entry $next on"* ]]
	run -0 --separate-stderr raft-each -g g -k a --drain --no-newline -- cat
	[ -z "$stderr" ]
	run -125 raft-each -g g -k b --drain --no-newline -- cat
}

@test "raft-each: a worker takes nothing more once its group works on something else" {
	cluster_start 1
	raft-append -k a a1 a2
	start_worker -g g -k a --no-newline -- sh -c 'cat >>"$OUT"' 2>"$OUT.err"
	wait_for grep a1a2 "$OUT"
	wait_for prints_nothing raft-each -g g --list -J
	raft-each -g g -k b --new-key --drain --no-newline -- true
	raft-append -k a a3
	wait_for eval '! kill -0 "$worker"'
	wait "$worker" || [ "$?" -eq 125 ]
	grep "the group g has changed its keys" "$OUT.err"
	[ "$(cat "$OUT")" = a1a2 ]
}

@test "raft-each: with certificates, who may append may work for a group" {
	SAFE=1 cluster_start 1
	raft-append -k a a1
	raft-cert client --scope=append "$RAFT_TLS" worker
	RAFT_TLS=$RAFT_TLS/worker raft-each -g g -k a --drain --no-newline -- sh -c 'cat >"$OUT"'
	[ "$(cat "$OUT")" = a1 ]
	RAFT_TLS=$RAFT_TLS/worker raft-each --remove -g g
}
