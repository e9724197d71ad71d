#!/usr/bin/env bats
# What raft-node tells the service manager that started it.

load helpers

PATH=$PATH:${RAFTKIT_TESTS:-$BATS_TEST_DIRNAME/../../build/plain/tests}

teardown() {
	jobs -p | xargs -r kill -KILL 2>/dev/null || true
	cluster_stop
}

# Run a member below a service manager whose socket is SOCKET, until it has said
# LINE; and end it. What it says is in the file told.
serve_until() { # SOCKET LINE [COMMAND...]
	local manager rc=0
	"${@:3}" notified "$1" raft-node serve -D d --id=1 -l 0 >told &
	manager=$!
	wait_for grep -q "$2" told || rc=1
	kill "$(pgrep -x notified -P "$manager" || echo "$manager")"
	wait "$manager" && return "$rc"
}

@test "raft-node: a service manager hears of readiness, life and the end" {
	cd "$BATS_TEST_TMPDIR"
	WATCHDOG_USEC=200000 serve_until "$PWD/socket" WATCHDOG=1
	# A slow start asks for more time before.
	[ "$(grep -m 1 -vE '^(EXTEND_TIMEOUT_USEC=|STATUS=Starting)' told)" = READY=1 ]
	grep -q '^STATUS=Serving at http://127.0.0.1:' told
	# A slow end asks for more time in between.
	[ "$(grep -xE 'STOPPING=1|STATUS=Stopp(ing|ed)' told)" = 'STOPPING=1
STATUS=Stopping
STATUS=Stopped' ]
}

@test "raft-node: a watchdog that nobody asked for is not told" {
	cd "$BATS_TEST_TMPDIR"
	serve_until "@raftkit-$$-$RANDOM" READY=1
	grep -q STOPPING=1 told
	run -1 grep WATCHDOG told
}

@test "raft-node: a start that takes long asks for more time" {
	needs_strace
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	yes "$(printf '%0999d' 0)" | head -n 8000 | raft-append --print=none
	raft-cluster down
	mv "$RAFT_CLUSTER_DIR/1" d
	# It reads that twice, in parts of 256 KiB. Whoever looks for leaks cannot
	# do so beside strace.
	ASAN_OPTIONS=detect_leaks=0 serve_until "@raftkit-$$-$RANDOM" READY=1 strace -f -o calls \
		-e trace=pread64 -e inject=pread64:delay_enter=250000
	[[ "$(sed -n 1p told)" == EXTEND_TIMEOUT_USEC=[1-9]* ]]
	[[ "$(sed -n 2p told)" == "STATUS=Starting: read "*" MB"* ]]
}

@test "raft-node: messages that find the service manager's socket full are repeated" {
	cd "$BATS_TEST_TMPDIR"
	WATCHDOG_USEC=3600000000 python3 - <<-'end'
		import contextlib, os, socket, subprocess
		manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
		manager.bind(f"\0raftkit-{os.getpid()}")
		with contextlib.suppress(BlockingIOError):
		    while True:
		        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
		            other.sendto(b"X=1", socket.MSG_DONTWAIT, manager.getsockname())
		os.environ["NOTIFY_SOCKET"] = f"@raftkit-{os.getpid()}"
		ready, tell = os.pipe()
		member = subprocess.Popen(
		    f"raft-node serve -D d --id=1 -l 0 --new-cluster --ready-fd={tell}".split(),
		    pass_fds=[tell])
		os.close(tell)
		try:
		    url = os.read(ready, 999).split()[1]
		    # After this, the member has tried to send both.
		    subprocess.run(["raft-append", "-e", url, "x"], check=True)
		    manager.settimeout(60)
		    missing = {b"READY=1", b"WATCHDOG=1"}
		    while missing:
		        missing -= set(manager.recv(999).splitlines())
		finally:
		    member.kill()
	end
}

@test "raft-node: the trace names the peers of an encrypted cluster with https" {
	SAFE=1 cluster_start 3
	id=$(follower_id)
	url=$(url_of "$id")
	raft-cluster kill "$id"
	wait_for grep -F "member $id (https://${url#*://}) cannot be reached" \
		"$RAFT_CLUSTER_DIR"/*.trace
}

@test "raft-node: a reload names the changed settings, which need a restart" {
	cd "$BATS_TEST_TMPDIR"
	printf '%s\n' 'id = 1' 'scrub = 1d' 'keep = 1G' >conf
	raft-node serve -D d -l 0 --new-cluster --config=conf 2>trace 3>&- &
	wait_for grep -q listening trace
	printf '%s\n' '# Edited.' 'scrub = 2d' 'id=1' 'local-users = read' >conf
	kill -HUP $!
	wait_for grep -q 'need a restart' trace
	echo nonsense >conf
	kill -HUP $!
	wait_for grep -q 'a restart would fail: conf: line 1' trace
	printf '%s\n' 'keep = 1G' 'scrub = 1d' 'id = 1' >conf
	kill -HUP $!
	kill $!
	wait $!
	[ "$(grep 'need a restart' trace)" = \
		'raft-node: conf: these changed settings need a restart: scrub local-users keep' ]
}
