#!/usr/bin/env bats

# Members known by names, in a mount namespace with an /etc/hosts of its own.

load helpers

# Let NAMES, lines of /etc/hosts, be the only ones.
name() { # NAMES...
	printf '%s\n' "127.0.0.1 localhost" "$@" >/etc/hosts
}

# Member ID of three, on the address that its name has now.
start() { # ID
	raft-node serve -D "$BATS_TEST_TMPDIR/$1" --id="$1" --insecure \
		-l "$(getent hosts "n$1.test" | cut -d ' ' -f 1):$port" \
		--cluster="1=http://n1.test:$port,2=http://n2.test:$port,3=http://n3.test:$port" \
		--election-timeout-min=2s --election-timeout-max=3s \
		>"$BATS_TEST_TMPDIR/$1.trace" 2>&1 3>&- 4>&- &
	# shellcheck disable=SC2034 # The tests end it.
	pid[$1]=$!
}

# Its directory is free then.
crash() { # ID...
	local id
	for id; do kill -9 "${pid[id]}"; done
	for id; do wait "${pid[id]}" || true; done
}

# Run the commands of standard input where names can be changed.
with_names() {
	needs_namespaces
	cp /etc/hosts "$BATS_TEST_TMPDIR/hosts"
	# Else the answer for another name is not that there is none.
	echo 'hosts: files' >"$BATS_TEST_TMPDIR/sources"
	export -f name start crash wait_for
	export port
	port=$(free_port)
	RAFT_ENDPOINTS=http://n1.test:$port,http://n2.test:$port \
		unshare --map-root-user --mount --pid --fork --kill-child \
		bash -euc "mount --bind '$BATS_TEST_TMPDIR/hosts' /etc/hosts
			mount --bind '$BATS_TEST_TMPDIR/sources' /etc/nsswitch.conf
			$(cat)"
}

@test "names: a member that comes back elsewhere is found soon" {
	with_names <<-'end'
		name "127.0.1.1 n1.test" "127.0.1.2 n2.test" "127.0.1.3 n3.test"
		for id in 1 2 3; do start "$id"; done
		raft-status --wait=healthy
		crash 3
		sleep 1 # The others miss it.
		name "127.0.1.1 n1.test" "127.0.1.2 n2.test" "127.0.2.3 n3.test"
		start 3
		raft-status --wait=healthy -t 30s
		[ "$(grep -c 'no leader known' "$BATS_TEST_TMPDIR/3.trace")" -le 1 ]
	end
}

@test "names: members that have changed places are found" {
	with_names <<-'end'
		name "127.0.1.1 n1.test" "127.0.1.2 n2.test" "127.0.1.3 n3.test"
		for id in 1 2 3; do start "$id"; done
		raft-status --wait=healthy
		crash 2 3
		name "127.0.1.1 n1.test" "127.0.1.3 n2.test" "127.0.1.2 n3.test"
		start 2
		start 3
		raft-status --wait=healthy -t 30s
	end
}

@test "names: members that start before the names of the others are found" {
	with_names <<-'end'
		for id in 1 2 3; do
			name "127.0.1.$id n$id.test"
			start "$id"
			until grep -qs "cannot resolve the host's name" "$BATS_TEST_TMPDIR/$id.trace"; do
				sleep 0.1
			done
		done
		name "127.0.1.1 n1.test" "127.0.1.2 n2.test" "127.0.1.3 n3.test"
		raft-status --wait=healthy -t 60s
	end
}

@test "names: one raft-append finds a member that has moved" {
	with_names <<-'end'
		name "127.0.1.1 n1.test" "127.0.1.2 n2.test" "127.0.1.3 n3.test"
		for id in 1 2 3; do start "$id"; done
		raft-status --wait=healthy
		mkfifo "$BATS_TEST_TMPDIR/in"
		RAFT_ENDPOINTS=http://n3.test:$port raft-append --print=none \
			<"$BATS_TEST_TMPDIR/in" 3>&- &
		append=$!
		exec 4>"$BATS_TEST_TMPDIR/in"
		echo before >&4
		wait_for sh -c 'raft-dump --raw | grep -x before'
		crash 1 2 3
		sleep 1
		name "127.0.2.1 n1.test" "127.0.2.2 n2.test" "127.0.2.3 n3.test"
		for id in 1 2 3; do start "$id"; done
		echo after >&4
		exec 4>&-
		wait "$append"
		[ "$(raft-dump --raw)" = $'before\nafter' ]
	end
}
