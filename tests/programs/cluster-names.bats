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

# From now on no lookup ends, as nobody writes to the pipe.
silence_names() {
	mkfifo "$BATS_TEST_TMPDIR/silence"
	mount --bind "$BATS_TEST_TMPDIR/silence" /etc/hosts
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
	export -f name start silence_names crash wait_for repeat_after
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

@test "names: a leader is elected although the name server has failed with the old one" {
	with_names <<-'end'
		name "127.0.1.1 n1.test" "127.0.1.2 n2.test" "127.0.1.3 n3.test"
		export RAFT_ENDPOINTS=127.0.1.1:$port,127.0.1.2:$port,127.0.1.3:$port
		for id in 1 2 3; do start "$id"; done
		raft-status --wait=healthy
		repeat_after 6,7 raft-member transfer 1
		# After a restart, they have never called one another.
		for id in 2 3; do
			crash "$id"
			start "$id"
			raft-status --wait=healthy
		done
		silence_names
		crash 1
		raft-append x
	end
}

@test "names: a renewal waits for no lookup, even at another member" {
	with_names <<-'end'
		cd "$BATS_TEST_TMPDIR"
		name "127.0.1.1 n1.test" "127.0.1.2 n2.test" "127.0.1.3 n3.test"
		for id in 1 2 3; do start "$id"; done
		raft-status --wait=healthy
		repeat_after 6,7 raft-member transfer 1
		raft-lock --ttl=30s deploy -- sh -c 'touch held; exec sleep 600' 2>said 3>&- &
		holder=$!
		wait_for test -e held
		silence_names
		crash 1
		# Only a renewal that arrives can tell the holder of this.
		key="http://127.0.1.2:$port/v1/keys/@lock/deploy?reserved=1"
		deletes() {
			code=$(curl -sS -o reply -w '%{http_code}' -X DELETE "$key") || return
			[[ $code != 50[34] ]] || return "$NOT_YET"
			# After 504, an earlier request may have deleted it.
			[[ $code == 20? || $code == 404 ]]
		}
		repeat_after "$NOT_YET" deletes
		wait_for sh -c "curl -sS -w '%{http_code}' '${key%\?*}' | grep 404$"
		wait "$holder" || [ $? = 123 ]
		grep 'its entry was deleted' said
	end
}

@test "names: raft-status cannot tell while a lookup has not ended" {
	with_names <<-'end'
		silence_names
		said=$(env -u RAFT_TIMEOUT raft-status --plugin) || [ $? = 3 ]
		[[ $said == "RAFT UNKNOWN - cannot tell "*"timed out while resolving the host's name" ]]
	end
}
