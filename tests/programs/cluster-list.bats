#!/usr/bin/env bats
# --cluster matters once: when a directory first takes part in something.

load helpers

setup() {
	local id
	cd "$BATS_TEST_TMPDIR" || return
	for id in 1 2 3 4 5 6; do
		free_port >"port-$id"
	done
	first=$(list 1 2 3)
	export RAFT_ENDPOINTS
}

at() { # PORT
	printf '127.0.0.1:%s\n' "$(cat "port-$1")"
}

list() { # PORT OF MEMBER 1, 2...
	local id=0 port text=
	for port; do
		id=$((id + 1))
		text=$text,$id=$(at "$port")
	done
	printf '%s\n' "${text#,}"
}

serve() { # DIR ID LIST
	raft-node serve -D "$1" --id="$2" --cluster="$3" 2>>"trace-$1" 3>&- &
	echo "$!" >"pid-$1"
}

end() { # DIR
	kill "$(cat "pid-$1")" 2>/dev/null || true
	wait "$(cat "pid-$1")" 2>/dev/null || true
	rm "pid-$1"
}

teardown() {
	local pid
	for pid in pid-*; do
		[ ! -e "$pid" ] || end "${pid#pid-}"
	done
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 15 trace-* || true
}

# Whether the members are listed at the addresses with these ports.
are_at() { # PORT...
	[ "$(raft-member list -J | jq -r .address | paste -sd ' ')" = \
		"$(for port; do printf 'http://%s\n' "$(at "$port")"; done |
			paste -sd ' ')" ]
}

members_are() { # ID...
	run_census 0 raft-member list -J
	[ "$(jq -r .id <<<"$output" | paste -sd ' ')" = "$*" ]
}

@test "list: members whose addresses have all changed find each other" {
	local id
	for id in 1 2 3; do serve "d$id" "$id" "$first"; done
	RAFT_ENDPOINTS=$(at 1)
	raft-status --wait=healthy
	raft-append --print=none old
	for id in 1 2 3; do end "d$id"; done
	for id in 1 2 3; do serve "d$id" "$id" "$(list 4 5 6)"; done
	RAFT_ENDPOINTS=$(at 4)
	raft-status --wait=healthy
	raft-append --print=none new
	[ "$(raft-dump --raw)" = "old
new" ]
	wait_for are_at 4 5 6 # Each tells the leader by itself.
	grep -q 'cluster differs from the list that d2 began with' trace-d2
}

@test "list: another list later changes nothing about who is a member" {
	local id
	for id in 1 2 3; do serve "d$id" "$id" "$first"; done
	RAFT_ENDPOINTS=$(at 1)
	raft-status --wait=healthy
	end d1
	serve d1 1 "$(list 1 2 3 4)"
	raft-status --wait=healthy
	members_are 1 2 3
	end d1
	serve d1 1 "$(list 1)"
	raft-status --wait=healthy
	members_are 1 2 3
	end d1
	raft-node serve -D d1 --id=1 -l "$(at 1)" 2>>trace-d1 3>&- &
	echo "$!" >pid-d1
	raft-status --wait=healthy
	members_are 1 2 3
	# Whose directory it is stays so, too.
	end d1
	run -2 raft-node serve -D d1 --id=2 --cluster="$first"
	[[ $output == *"d1 belongs to member 1 of cluster "* ]]
}

@test "list: wrong first options do not bind a directory that never ran" {
	local id
	serve d1 1 "$(list 1 2 4)"
	serve d2 3 "$first"
	wait_for grep -q 'listening on' trace-d1
	wait_for grep -q 'listening on' trace-d2
	end d1
	end d2
	for id in 1 2 3; do serve "d$id" "$id" "$first"; done
	raft-status --wait=healthy -e "$(at 1)"
	grep -q 'it has never run, and begins anew' trace-d1
	grep -q 'it has never run, and begins anew' trace-d2
}
