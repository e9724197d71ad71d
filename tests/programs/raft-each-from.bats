#!/usr/bin/env bats
# raft-each --from: where a new group begins.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load each

# Print the jobs that the group has left, on one line.
take() { # GROUP OPTION...
	raft-each -k app -g "$@" --batch=100 --drain -- cat >"$OUT.taken" &&
		xargs <"$OUT.taken"
}

takes() { # EXPECTED GROUP OPTION...
	run -0 --separate-stderr take "${@:2}"
	[ "$output" = "$1" ] && [ -z "$stderr" ]
}

has_no_groups() {
	prints_nothing raft-dump --latest -k '@each*'
}

has_clients() { # COUNT
	[ "$(ss -Htn state established "dport = :${RAFT_ENDPOINTS##*:}" | wc -l)" -ge "$1" ]
}

time_of() { # INDEX
	raft-dump -i "$1" --format=%T
}

# Append an entry with a later time than all before it, and print its index.
append_later() { # DATA
	sleep 0.01
	raft-append -k app "$1"
}

@test "raft-each --from: a new group begins now, at a time or at an index" {
	local index
	cluster_start 1
	raft-append -k app 1 2
	index=$(append_later 3)
	raft-append -k other no
	raft-append -k app 4
	takes '3 4' index --from="$index"
	takes '3 4' slots --from="$index" -j3
	takes '1 2 3 4' first --from=1
	takes '3 4' date --from="$(time_of "$index")"
	takes '1 2 3 4' ago --from=1h
	takes '' quiet --from=0s
	takes '' fresh --from=now
	raft-append -k app 5
	takes 5 quiet --from=0s
	takes 5 fresh --from=now
	raft-each -g all --from="$index" --batch=100 --drain -- cat >"$OUT"
	[ "$(xargs <"$OUT")" = '3 no 4 5' ]
	run -125 raft-each -g fresh -k other --from=now --drain --no-newline -- true
	[[ $output == *'works on -k app'* ]]
}

@test "raft-each --from: a group that exists does not move, as a terminal is told" {
	local line='raft-each -k app -g g --from=now -j2 --newline --drain -- cat'
	cluster_start 1
	run -0 env TERM=dumb script -qec "$line" /dev/null </dev/null
	[[ $output != *exists* ]]
	raft-append -k app 1
	run -0 env TERM=dumb script -qec "$line" /dev/null </dev/null
	[ "$(grep -c 'the group g exists, so --from does not move it' <<<"$output")" -eq 1 ]
	[[ $output == *'raft-each --remove -g g'* ]]
	raft-append -k app 2
	takes 2 g --from=1
	takes '' g --from=1h
	takes '' g --from=999999
	takes '' g --from=2999-01-01
}

@test "raft-each --from: either key of a group is enough for it to exist" {
	local keys
	lift_guard
	cluster_start 1
	keys=$(url_of 1)/v1/keys
	raft-append -k app 1
	curl -fsS -d '-k app' "$keys/@each-selection/starting?reserved"
	takes 1 starting --from=now
	curl -fsS -d '1 next=1' "$keys/@each/older?reserved"
	[ "$(take older --from=now)" = 1 ]
}

@test "raft-each --from: a group that was removed replays, failed jobs included" {
	local index
	cluster_start 1
	raft-append -k app 1
	index=$(raft-append -k app 2)
	raft-append -k app 3
	expect_status 1 raft-each -k app -g g --tries=1 --drain --no-newline -- grep -v 3
	raft-each -g g --remove
	takes '2 3' g --from="$index"
}

@test "raft-each --from: of several first workers, one creates the group" {
	local workers=()
	cluster_start 1
	raft-append -k app 0
	raft-cluster pause 1
	for _ in 1 2 3 4 5 6; do
		start_worker -k app -g g --from=now -t 0 --newline -- sh -c 'cat >>"$OUT"' 2>>"$OUT.said"
		workers+=("$worker")
	done
	wait_for has_clients 6
	raft-cluster resume 1
	wait_for eval 'raft-status --groups -J | holds ".workers == 6"'
	seq 20 | raft-append -k app
	wait_for all_done 20
	[ "$(raft-dump -k @each-selection/g --raw)" = '-k app' ]
	prints_nothing cat "$OUT.said"
	kill "${workers[@]}"
}

@test "raft-each --from: a forgotten point is refused, but only for a new group" {
	local old kept next from
	cluster_start 1
	old=$(raft-append -k app 1)
	takes 1 unit --from="$old"
	kept=$(append_later 2)
	next=$(append_later 3)
	takes '2 3' unit --from="$old"
	raft-forget --yes --before="$kept"
	for from in "$old" $((kept - 1)) 1h "$(time_of "$kept")"; do
		run -3 take new --from="$from" --skip
		[[ $output == *"forgotten; the first entry that is kept for workers is $kept"*'leave out --from'* ]]
	done
	takes '2 3' new --from="$kept"
	[ "$(take advised | paste -sd ' ')" = '2 3' ]
	takes 3 later --from="$(time_of "$next")"
	takes '' fresh --from=now
	raft-append -k app 4
	takes 4 unit --from="$old"
}

@test "raft-each --from: a point in the future or a wrong option creates no group" {
	local last
	cluster_start 1
	last=$(raft-append -k app 1)
	run -3 take g --from=$((last + 2))
	[[ $output == *"the last entry is $last"* ]]
	run -3 take g --from="$EPOCHSECONDS"
	[[ $output == *'For a time, write '*@* ]]
	run -125 take g --from=2999-01-01
	[[ $output == *'in the future'* ]]
	run -125 take g --from=0
	run -125 take g --from=
	run -125 take g --from=start
	[[ $output == *'now, an index or a time'* ]]
	run -125 take g --from=now --ttl=1s
	run -125 take g --from=now -k 'a*b'
	run -125 take @g --from=now
	run -125 take 'g*' --from=now
	has_no_groups
	takes '' g --from=$((last + 1))
}

@test "raft-each --from: only a group's worker takes it" {
	local mode
	for mode in --latest --table; do
		run -125 raft-each "$mode" --from=now --no-newline -- true
		[[ $output == *'--from needs -g GROUP and a command'* ]]
	done
	run -125 raft-each -g g --from=now --remove
	[[ $output == *'--from needs -g GROUP and a command'* ]]
	for mode in --failed --retry --drop --waiting --pause --resume; do
		run -125 raft-each -g g --from=now "$mode"
		[[ $output == *' only -g GROUP'* ]]
	done
}

@test "raft-each --from: a client with some keys can use it" {
	local index kept tls
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 1
	raft-cert -q client "$RAFT_TLS" web --keys='app,web/*'
	tls=--tls=$RAFT_TLS/web
	raft-append -k db old
	kept=$(raft-append -k db secret)
	raft-append -k app 1
	index=$(append_later 2)
	raft-append -k db secret
	raft-forget --yes --before="$kept"
	run -125 take web/g "$tls" --from=now -k db
	run -125 take db/g "$tls" --from=now
	run -3 take web/g "$tls" --from=1h
	[[ $output == *"the first entry that is kept for workers is $kept"* ]]
	has_no_groups
	takes '1 2' web/kept "$tls" --from="$kept"
	takes 2 web/time "$tls" --from="$(time_of "$index")"
	takes '' web/now "$tls" --from=now
	raft-append -k app 3
	takes 3 web/now "$tls" --from=now
}
