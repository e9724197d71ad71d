#!/usr/bin/env bats
# The example of raftkit-containers(7). The tests share one cluster, and run in order.

load ../../programs/helpers

# The function `kill' skips the processes of containers, as they do not descend from the test.
# It is not needed here: podman.sh gives the tests a PID namespace of their own.
unset -f kill

ROOT=$BATS_TEST_DIRNAME/../../..

# Older versions of podman-compose name the project after its directory.
setup_file() {
	mkdir "$BATS_FILE_TMPDIR/raftkit"
	setup
	cp "$ROOT/cmd/files/share/doc/raftkit/examples/container/compose.yaml" .
	compose down -v
}

setup() {
	cd "$BATS_FILE_TMPDIR/raftkit" || return
}

teardown() {
	local id
	[ -z "$BATS_TEST_COMPLETED" ] || return 0
	podman ps -a
	for id in 1 2 3; do
		podman logs --tail 15 "raftkit_raft${id}_1" || true
	done
}

teardown_file() {
	setup
	compose down -v
}

# podman-compose prints each command that it runs, and exits 0 even if they fail.
without_noise() {
	sed -E '/^(\[|podman |exit code|using podman|\*\* )|systemd connection/d'
}

compose() { # ARG...
	podman-compose "$@" </dev/null 3>&- 2>&1 | without_noise
}

# Run the Nth example of the manual page.
as_printed() { # N
	local commands
	commands=$(awk -v n="$1" '/^```/ { fences++; next } fences == 2 * n - 1' \
		"$ROOT/man/raftkit-containers.7.md")
	[ -n "$commands" ]
	sh -exc "$commands" </dev/null 3>&- 2>&1 | without_noise
}

# As an application does. podman-compose would hide the exit status, and add output.
client() { # COMMAND [ARG...]
	podman run --rm --read-only --network=raftkit_default -v raftkit_client:/etc/raftkit:ro \
		-e RAFT_TIMEOUT localhost/raftkit "$@" 3>&-
}

volumes() { # ARG...
	local name mounts=()
	for name in raft1 raft2 raft3 authority client; do
		mounts+=(-v "raftkit_$name:/volumes/$name")
	done
	podman run --rm --network=none "${mounts[@]}" localhost/raftkit raftkit-volumes "$@" 3>&-
}

inspect() { # ID TEMPLATE
	podman inspect -f "$2" "raftkit_raft$1_1"
}

address_of() { # ID
	inspect "$1" '{{.NetworkSettings.Networks.raftkit_default.IPAddress}}'
}

path_of() { # VOLUME
	podman volume inspect -f '{{.Mountpoint}}' "raftkit_$1"
}

# Without systemd, podman does not run health checks by itself.
is_healthy() { # ID
	podman healthcheck run "raftkit_raft$1_1"
}

is_waiting() { # ID
	podman logs "raftkit_raft$1_1" 2>&1 | grep 'waiting: this volume has no member'
}

# Remove these volumes while the cluster is down.
lose() { # VOLUME...
	compose down
	podman volume rm "${@/#/raftkit_}"
	compose up -d
}

# The cluster's id and its authority.
identity() {
	client raft-status -J | jq -r '.status | [.cluster, .authority] | @tsv' | sort -u
}

# All three are voters of the first cluster, which has every entry, and takes another.
is_whole() {
	client raft-status --wait=healthy
	wait_for eval 'client raft-member list | grep "^quorum 2 of 3, 3 up"'
	[ "$(identity)" = "$(cat "$BATS_FILE_TMPDIR/identity")" ]
	append "after test $BATS_TEST_NUMBER"
	client raft-dump --raw | cmp - "$BATS_FILE_TMPDIR/entries"
}

append() { # LINE
	client raft-append "$1"
	printf '%s\n' "$1" >>"$BATS_FILE_TMPDIR/entries"
}

@test "containers: the commands of the manual start a cluster" {
	as_printed 2
	echo hello >"$BATS_FILE_TMPDIR/entries"
	client raft-status --wait=healthy
	identity >"$BATS_FILE_TMPDIR/identity"
	is_whole
	podman logs raftkit_raft1_1 >"$BATS_TEST_TMPDIR/trace" 2>&1
	grep 'listening on https://raft1:7400' "$BATS_TEST_TMPDIR/trace"
	fails grep 'no socket' "$BATS_TEST_TMPDIR/trace"
}

@test "containers: a member has no privileges, a read-only root, and needs a certificate" {
	run -0 podman exec raftkit_raft2_1 cat /proc/1/status
	[[ $output =~ Uid:.7400.*CapBnd:.0{16}.*NoNewPrivs:.1 ]]
	podman exec raftkit_raft2_1 grep '^[^ ]* / [^ ]* ro,' /proc/mounts
	run -127 podman exec raftkit_raft2_1 sh -c gcc # It stays in the first stage.
	run -8 podman exec raftkit_raft2_1 env -u RAFT_TLS raft-dump
}

@test "containers: the cluster survives down and up with new addresses" {
	local id old=()
	for id in 1 2 3; do
		old[id]=$(address_of $id)
	done
	compose down
	compose up -d
	for id in 1 2 3; do
		[ "$(address_of $id)" != "${old[id]}" ]
	done
	is_whole
}

@test "containers: a killed leader is restarted" {
	local id
	[[ $(client raft-status --leader) =~ raft([123]) ]]
	id=${BASH_REMATCH[1]}
	kill -KILL "$(inspect "$id" '{{.State.Pid}}')"
	append 'after the kill'
	wait_for eval "inspect $id '{{.RestartCount}} {{.State.Status}}' | grep -x '1 running'"
	is_whole
}

@test "containers: a frozen member is unhealthy in a cluster that works" {
	local first member
	first=$(inspect 3 '{{.State.Pid}}')
	member=$(pgrep -P "$first" -x raft-node)
	wait_for is_healthy 3
	# Process 1 first, or it would resume the member.
	kill -STOP "$first" "$member"
	append 'without raft3'
	run -1 is_healthy 3
	wait_for is_healthy 1
	kill -CONT "$member" "$first"
	wait_for is_healthy 3
}

@test "containers: members stop with status 0, and the last one is healthy without a quorum" {
	podman stop -t 120 raftkit_raft1_1 raftkit_raft2_1
	[ "$(inspect 1 '{{.State.ExitCode}}')" = 0 ]
	[ "$(inspect 2 '{{.State.ExitCode}}')" = 0 ]
	wait_for fails client raft-status --wait=leader -t 2s
	wait_for is_healthy 3
	podman start raftkit_raft1_1 raftkit_raft2_1 3>&-
	is_whole
}

@test "containers: a member that answers is unhealthy if it has lost its log" {
	podman stop raftkit_raft3_1
	rm -r "$(path_of raft3)/data"
	podman start raftkit_raft3_1 3>&-
	wait_for eval 'podman exec raftkit_raft3_1 raftkit-health | grep "another data directory"'
	run -1 is_healthy 3
}

@test "containers: a member whose volume is lost does not start until it is replaced" {
	lose raft3
	wait_for is_waiting 3
	run -1 is_healthy 3
	append 'without raft3'
	run -7 volumes new
	run -7 volumes replace raft2
	run -2 volumes replace raft4
	prints_nothing ls -A "$(path_of raft3)"
	volumes replace raft3
	is_whole
	wait_for is_healthy 3
}

@test "containers: raft1 is replaced as the manual says, and has the same authority" {
	lose raft1
	wait_for is_waiting 1
	run -7 volumes new
	as_printed 3
	is_whole
	cmp "$(path_of raft1)/tls/ca-key.pem" "$(path_of authority)/tls/ca-key.pem"
}

@test "containers: authority and client are replaced, and replaced members start again" {
	local old
	lose authority client
	volumes replace authority
	cmp "$(path_of raft1)/tls/ca-key.pem" "$(path_of authority)/tls/ca-key.pem"
	volumes replace client
	old=$(cat "$(path_of client)/tls/cert.pem")
	volumes replace client
	[ "$(cat "$(path_of client)/tls/cert.pem")" != "$old" ]
	is_whole
}

@test "containers: no second authority is made if both copies of its key are lost" {
	lose raft1 authority
	wait_for is_waiting 1
	run -3 volumes replace raft1
	run -7 volumes new
	append 'without the authority'
}

@test "containers: up creates no cluster if all volumes are lost" {
	local id
	lose raft1 raft2 raft3 authority client
	for id in 1 2 3; do
		wait_for is_waiting $id
		prints_nothing ls -A "$(path_of raft$id)"
	done
	prints_nothing ls -A "$(path_of authority)"
	podman stop -t 120 raftkit_raft1_1
	[ "$(inspect 1 '{{.State.ExitCode}}')" = 0 ]
}
