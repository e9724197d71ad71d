#!/usr/bin/env bats
# What raft-node serve refuses at its start.

load helpers

@test "raft-node: a descriptor to say ready to has to be open" {
	run -2 raft-node serve --id=1 -D "$BATS_TEST_TMPDIR/d" \
		-l 127.0.0.1:0 --ready-fd=77
	[ ! -e "$BATS_TEST_TMPDIR/d" ]
	[[ "$output" == *"--ready-fd=77: it is not open"*"77>FILE"* ]]
}

@test "raft-node: an address that others reach needs --insecure" {
	run -2 raft-node serve --id=1 -D "$BATS_TEST_TMPDIR/d" -l 0.0.0.0:0
	[[ "$output" == *"0.0.0.0 is not a loopback address"*"--insecure"* ]]
}

@test "raft-node: --config reads what --print-config prints" {
	cd "$BATS_TEST_TMPDIR"
	raft-node serve -D ' a "disk" #1' --id=3 --insecure --new-cluster \
		--heartbeat-interval=50ms --disk-timeout='1m 30s' \
		--trailing-bytes='64 MiB' --trailing-entries=5,000 \
		--print-config >first
	raft-node serve --config=first --print-config >second
	diff <(sed 's/  # .*//' first) <(sed 's/  # .*//' second)
	grep -qx 'data-dir = " a ""disk"" #1"  # first' second
	grep -qx 'new-cluster = true  # first' second
	grep -qx 'new-cluster = true  # option' first
	grep -qx 'join =   # default' second
	RAFT_DATA_DIR=d raft-node serve --print-config >third
	grep -qx 'data-dir = d  # RAFT_DATA_DIR' third
	run -1 grep -v '  # .' first second third
	grep -qx 'heartbeat-interval = 50ms  # first:[0-9]*' second
	grep -qx 'disk-timeout = 1m 30s  # first:[0-9]*' second
	grep -qx 'trailing-bytes = 64 MiB  # first:[0-9]*' second
	grep -qx 'trailing-entries = 5,000  # first:[0-9]*' second
}

@test "raft-node: --members and --tls-key are names of --cluster and --key" {
	cd "$BATS_TEST_TMPDIR"
	printf 'members = 1=a:1\ntls-key = a.pem\n' >config
	run -0 raft-node serve --config=config --print-config
	[[ $output == *$'\ncluster = 1=a:1  # config\n'*$'\nkey = a.pem  # config\n'* ]]
	run -0 raft-node serve --config=config --members=1=b:1 --tls-key=b.pem --print-config
	[[ $output == *$'\ncluster = 1=b:1  # option\n'*$'\nkey = b.pem  # option\n'* ]]
}

@test "raft-node: --help shows how to skip, and skip comes first" {
	[[ $(raft-node --help) == *'raft-node skip '* ]]
	run -2 raft-node -q skip 7
	[[ $output == *'skip must be the first argument'* ]]
}

@test "raft-node: a file may have the options without a value" {
	cd "$BATS_TEST_TMPDIR"
	printf 'id = 1\ninsecure = no\nlisten = 0.0.0.0:0\ndata-dir = d\n' >no
	run -2 raft-node serve --config=no
	[[ "$output" == *"0.0.0.0 is not a loopback address"* ]]
	printf 'id = 1\ninsecure = maybe\n' >maybe
	run -2 raft-node serve --config=maybe
	[[ "$output" == *"maybe: line 2: no setting \`insecure = maybe'"* ]]
	[[ "$output" == *"true or false"* ]]
}

@test "raft-node: a port alone is one of this machine, for clients, too" {
	cd "$BATS_TEST_TMPDIR"
	mkfifo ready
	raft-node serve --dev -l 0 --ready-fd=3 3>ready 2>trace &
	node=$!
	read -r _ url <ready
	[[ "$url" == http://127.0.0.1:* ]]
	run raft-append -e "${url##*:}," one
	kill "$node"
	wait "$node"
	[ "$status" -eq 0 ]
	run -2 raft-node serve --dev -l :7401
	[[ "$output" == *"':7401': not HOST:PORT"* ]]
}

@test "raft-node: ends in order though nobody reads its trace any more" {
	local reader node status=0
	cd "$BATS_TEST_TMPDIR"
	mkfifo trace ready
	head -n 1 <trace &
	reader=$!
	raft-node serve --dev -l 127.0.0.1:0 --ready-fd=3 2>trace 3>ready &
	node=$!
	read -r _ url <ready
	wait "$reader"
	raft-append -e "$url" one
	kill "$node"
	wait "$node" || status=$?
	[ "$status" -eq 0 ]
}

# Whether it is the program, and no longer the shell that starts it, and would
# notice SIGINT and SIGTERM, bits 1 and 14 of that.
catches_both() { # PID
	[ "/proc/$1/exe" -ef "$(command -v raft-node)" ] &&
		grep -q '^SigCgt:.*[4-7c-f]..[2367abef]$' "/proc/$1/status"
}

@test "raft-node: told to end before it serves it exits 0" {
	local signal node status
	mkfifo "$BATS_TEST_TMPDIR/config"
	for signal in TERM INT; do
		# It waits for somebody to write its settings.
		env --default-signal=INT raft-node serve --dev \
			--config="$BATS_TEST_TMPDIR/config" &
		node=$!
		wait_for catches_both "$node"
		kill -s "$signal" "$node"
		status=0
		wait "$node" || status=$?
		[ "$status" -eq 0 ]
	done
}

@test "raft-node: --dev removes the directory of a killed run, and no other" {
	local name
	local -A pid dir
	export TMPDIR=$BATS_TEST_TMPDIR/tmp
	mkdir "$TMPDIR"
	cd "$BATS_TEST_TMPDIR"
	for name in killed running next; do
		raft-node serve --dev -l 0 --ready-fd=3 3>"$name" 2>trace &
		pid[$name]=$!
		wait_for test -s "$name"
		dir[$name]=$(readlink "/proc/$!"/fd/* | grep -m 1 'scratch\.[^/]*$')
		if [ "$name" = running ]; then
			[ -d "${dir[killed]}" ]
			kill -9 "${pid[killed]}"
			wait "${pid[killed]}" || true
		fi
	done
	ls "$TMPDIR" >left
	kill "${pid[running]}" "${pid[next]}"
	wait "${pid[running]}" "${pid[next]}"
	diff left <(basename -a "${dir[running]}" "${dir[next]}" | sort)
	prints_nothing ls -A "$TMPDIR"
}

# bats test_tags=full
@test "raft-node: --dev removes its files from overlayfs, and none behind a link or a mount" {
	needs_namespaces
	cd "$BATS_TEST_TMPDIR"
	mkdir lower upper tmp
	# shellcheck disable=SC2016 # For that shell.
	run unshare --map-root-user --mount --pid --fork --kill-child sh -exc '
		mount -t tmpfs none lower
		mount -t tmpfs none upper
		mkdir upper/changes upper/work
		mount -t overlay -o lowerdir=lower,upperdir=upper/changes,workdir=upper/work \
			none tmp || exit 77
		mkfifo ready
		TMPDIR=$PWD/tmp raft-node serve --dev -l 127.0.0.1:0 --ready-fd=3 3>ready &
		read -r _ <ready
		cd tmp/raft-scratch.*
		mkdir mounted ../linked
		mount -t tmpfs none mounted
		ln -s ../linked link
		touch mounted/stays link/stays
		kill $!
		wait $!
		[ "$(echo */* * ../linked/*)" = "mounted/stays mounted ../linked/stays" ]'
	[ "$status" -ne 77 ] || skip 'overlayfs cannot be mounted here'
	[ "$status" -eq 0 ]
}

@test "raft-node: messages about the list of members say --members" {
	cd "$BATS_TEST_TMPDIR"
	run -2 raft-node serve -D d --id=2 --members=1=127.0.0.1:1 -l 127.0.0.1:0
	[[ $output == *'--members does not name member 2'* ]]
	run -2 raft-node serve -D d --id=1 --members=1=127.0.0.1:1 --join=127.0.0.1:2
	[[ $output == *'--join cannot be used with --members'* ]]
	echo 'members = 1=a:1' >config
	run -0 raft-node serve --config=config --members=1=b:1 --members=1=c:1 --print-config
	[[ $output == *"--members takes one value: '1=b:1' is ignored"* ]]
	[[ $output == *"config: \`members = 1=a:1' is ignored"* ]]
}

@test "raft-node: a new member traces that its log has no entries" {
	cluster_start 1
	grep 'log has no entries; committed up to 0' "$RAFT_CLUSTER_DIR/1.trace"
	raft-append hello
	raft-cluster restart 1
	wait_for grep -E 'log has entries 1 to [1-9]' "$RAFT_CLUSTER_DIR/1.trace"
}
