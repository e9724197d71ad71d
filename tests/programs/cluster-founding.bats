#!/usr/bin/env bats
# Who begins a cluster alone, and that nobody does who has lost his disk.

load helpers

setup() {
	local id
	cd "$BATS_TEST_TMPDIR" || return
	for id in 1 2 3; do
		free_port >"port-$id"
	done
	RAFT_ENDPOINTS=$(at 1),$(at 2),$(at 3)
	export RAFT_ENDPOINTS
}

at() { # ID
	printf '127.0.0.1:%s\n' "$(<"port-$1")"
}

# Start a member; wait until it serves, as clients soon give up where nobody
# listens. One that joins may have to wait for others.
serve() { # ID [OPTION...]
	local joins=
	[ -e "d$1/identity.json" ] || joins=${*:2}
	raft-node serve -D "d$1" --id="$1" -l "$(at "$1")" "${@:2}" \
		2>>"trace-$1" 3>&- &
	echo "$!" >"pid-$1"
	[[ "$joins" == *--join=* ]] || wait_for answers "$1"
}

answers() { # ID
	has_ended "$1" || curl -fsS "$(at "$1")/livez"
}

end() { # ID
	kill -9 "$(<"pid-$1")" 2>/dev/null || true
	wait "$(<"pid-$1")" 2>/dev/null || true
	rm "pid-$1"
}

# Wait until it has ended by itself; gives its exit status.
see_end() { # ID
	wait_for has_ended "$1" || return
	wait "$(<"pid-$1")"
}

teardown() {
	local pid
	for pid in pid-*; do
		[ ! -e "$pid" ] || end "${pid#pid-}" 2>/dev/null || true
	done
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 15 trace-* || true
}

has_voters() { # COUNT
	raft-status --wait=healthy -t 5s &&
		[ "$(raft-member list -J | grep -c '"kind":"voter"')" = "$1" ]
}

has_ended() { # ID
	! kill -0 "$(<"pid-$1")"
}

# One that began alone, and two that joined it.
grow() { # [OPTION OF THE FIRST...]
	serve 1 "$@"
	raft-status --wait=leader -e "$(at 1)"
	serve 2 --join="$(at 1)"
	serve 3 --join="$(at 1)"
	wait_for has_voters 3
	wait_for voters_are_committed 3
}

@test "founding: f14: a first member that lost its disk does not go on as the cluster" {
	local ended=0 id
	grow
	raft-append --resume=ck old
	for id in 1 2 3; do
		end "$id"
	done
	rm -r d1
	# The same command again. Clients that never knew the old cluster may
	# take the new one; those that did are told.
	serve 1
	raft-status --wait=leader -e "$(at 1)"
	raft-append -e "$(at 1)" 'of another cluster'
	run_in_vain 8 raft-append -t 5s --resume=ck old more
	[[ $stderr == *"this is cluster "*", not $(
		sed -n 's/^cluster //p' ck
	)"*"lost its disk and began another cluster"* ]]
	# The others are back: they go on without it, and it ends.
	serve 2 --join="$(at 1)"
	serve 3 --join="$(at 1)"
	see_end 1 || ended=$?
	[ "$ended" = 7 ]
	grep -q 'has another data directory for member 1 than d1' trace-1
	raft-append --resume=ck old more
	[ "$(raft-dump --raw)" = "old
more" ]
	# It stays down, whoever starts it again.
	run -7 raft-node serve -D d1 --id=1 -l "$(at 1)" --new-cluster
	[[ $output == *"raft-member remove 1 --certificate=keep, empty the directory"* ]]
	# As that says.
	repeat_after 6,7 raft-member remove 1
	rm -r d1
	serve 1 --join="$(at 2)"
	wait_for has_voters 3
	raft-dump --raw >lines
	[ "$(cat lines)" = "old
more" ]
	wait_for sh -c 'raft-dump --raw d1 | cmp - lines'
}

@test "founding: a first member without log and history says how to join again" {
	grow
	raft-append --print=none one
	wait_for grep -q one d1/machine/history.ndjson
	kill "$(cat pid-1)"
	see_end 1
	rm pid-1 d1/log/*.seg d1/machine/history.ndjson
	run -9 raft-node serve -D d1 --id=1 -l "$(at 1)"
	[[ $output == *'raft-member remove 1 --certificate=keep, empty the directory'*--join* ]]
}

@test "founding: who knew the cluster finds it beside one that began anew" {
	grow
	raft-append --resume=ck one
	end 2
	end 3
	end 1
	rm -r d1
	serve 1
	raft-status --wait=leader -e "$(at 1)"
	{ sleep 1 && serve 2 --join="$(at 1)" && serve 3 --join="$(at 1)"; } &
	raft-append --resume=ck one two
	wait "$!"
	[ "$(raft-dump --raw -e "$(at 2)")" = "one
two" ]
}

@test "founding: the new cluster is kept if the old one is told to end" {
	grow
	end 3
	end 2
	end 1
	rm -r d1
	serve 1 --new-cluster
	raft-append -e "$(at 1)" kept
	serve 2 --join="$(at 1)"
	see_end 1 || true
	end 2
	rm d1/old-cluster
	serve 1 --new-cluster
	raft-status --wait=leader -e "$(at 1)"
	[ "$(raft-dump -e "$(at 1)" --raw)" = kept ]
}

@test "founding: --new-cluster begins one, and then goes on with it" {
	local id
	serve 1 --new-cluster
	raft-append -e "$(at 1)" one
	id=$(jq -r .cluster d1/identity.json)
	end 1
	serve 1 --new-cluster
	raft-append -e "$(at 1)" --cluster="$id" two
	[ "$(raft-dump -e "$(at 1)" --raw)" = "one
two" ]
	[ "$(grep -c 'began a new cluster' trace-1)" = 1 ]
}

@test "founding: one that other hosts can reach begins none without --new-cluster" {
	local where port
	port=$(<port-1)
	for where in "-l 0.0.0.0:$port" "-l $(at 1),0.0.0.0:0" "--members=1=0.0.0.0:$port" \
		"-l $(at 1) --advertise=proxy.test:1" "-l $(at 1) --members=1=proxy.test:1"; do
		# shellcheck disable=SC2086 # Options are words.
		run -2 timeout 60 raft-node serve -D d1 --id=1 --insecure $where
		[[ $output == *'d1 belongs to no cluster'*'add --new-cluster'*--join* ]]
		[ ! -e d1/identity.json ]
	done
	serve 1 --advertise="proxy.test:$port" --new-cluster
	raft-append -e "$(at 1)" one
	end 1
	serve 1 --advertise="proxy.test:$port"
	[ "$(raft-dump -e "$(at 1)" --raw)" = one ]
	# The directory of another member that has never run is as good as empty.
	serve 2 --members="2=$(at 2),3=$(at 3)"
	end 2
	run -2 timeout 60 raft-node serve -D d2 --id=1 --insecure -l 0.0.0.0:0
	[[ $output == *'d2 belongs to no cluster'* ]]
}

@test "founding: --new-cluster makes a cluster that has grown degraded" {
	local first public=(--insecure -l "0.0.0.0:$(<port-1)" --advertise="$(at 1)")
	serve 1 "${public[@]}" --new-cluster
	raft-status -e "$(at 1)" --wait=healthy
	serve 2 --join="$(at 1)"
	wait_for has_voters 2
	first=$(at 1)
	export RAFT_ENDPOINTS=$first
	reports_problem "$first" new-cluster settings_warning
	run -1 raft-status -e "$(at 1)" --check
	end 1
	serve 1 "${public[@]}" --new-cluster
	raft-append -e "$(at 1)" one
	[[ $(field_of "$(at 1)" settings_warning) == *'replace --new-cluster with --join'* ]]
	end 1
	serve 1 "${public[@]}" --join="$(at 2)"
	raft-status -e "$(at 1)" --wait=healthy
}

@test "founding: --new-cluster is for one that is alone" {
	run -2 raft-node serve -D d1 --id=1 -l "$(at 1)" --new-cluster \
		--join="$(at 2)"
	[[ $output == *"without --join"* ]]
	run -2 raft-node serve -D d1 --id=1 --new-cluster \
		--cluster="1=$(at 1),2=$(at 2)"
	[[ $output == *"without others in --cluster"* ]]
	[ ! -e d1 ]
}

@test "founding: f14: a lone member without it says what it has done" {
	local first
	serve 1 --cluster="1=$(at 1)"
	raft-append -e "$(at 1)" one
	grep -q 'd1 was empty: began a new cluster' trace-1
	first=$(jq -r .cluster d1/identity.json)
	end 1
	rm -r d1
	serve 1 --cluster="1=$(at 1)"
	raft-status --wait=leader -e "$(at 1)"
	[ "$(jq -r .cluster d1/identity.json)" != "$first" ]
}

@test "founding: neither --join nor --cluster begins one on an empty disk" {
	local list
	list=1=$(at 1),2=$(at 2),3=$(at 3)
	grow --new-cluster
	raft-append one
	# From now on the first one is started like the others.
	end 1
	serve 1 --join="$(at 2)"
	wait_for has_voters 3
	raft-append two
	end 1
	rm -r d1
	run -7 raft-node serve -D d1 --id=1 -l "$(at 1)" --join="$(at 2)"
	[[ $output == *"raft-member remove 1 --certificate=keep, then start this again"* ]]
	[ ! -e d1/identity.json ]
	serve 1 --cluster="$list"
	sleep 2
	[ "$(field_of "$(at 1)" last)" = 0 ]
	run_in_vain 5 raft-append -e "$(at 1)" -t 3s never
	raft-append -e "$(at 2)" three
	[ "$(raft-dump -e "$(at 2)" --raw | tail -n 1)" = three ]
}

@test "founding: one that is alone still may be started with --join" {
	serve 1 --new-cluster
	raft-append -e "$(at 1)" one
	end 1
	serve 1 --join="$(at 2)"
	raft-append -e "$(at 1)" two
	serve 2 --join="$(at 1)"
	wait_for has_voters 2
}

@test "founding: a directory of a cluster that began in it joins no other" {
	serve 1 --new-cluster
	serve 2 --new-cluster
	raft-append -e "$(at 1)" one
	raft-append -e "$(at 2)" two
	end 1
	run -2 raft-node serve -D d1 --id=1 -l "$(at 1)" --join="$(at 2)"
	[[ $output == *"which began there"*"empty the directory"* ]]
}

@test "founding: a cluster that was never there before ends nobody" {
	serve 1
	raft-append -e "$(at 1)" one
	# A mistake: this does not add a member.
	serve 2 --cluster="1=$(at 1),2=$(at 2)"
	wait_for grep -q 'this is a member of' trace-2
	sleep 1
	raft-append -e "$(at 1)" two
}
