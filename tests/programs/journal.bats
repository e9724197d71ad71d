#!/usr/bin/env bats
# Messages in systemd's journal. The file `journal` stands for it.

# shellcheck disable=SC2016 # The unit's own shell expands them.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	: >journal
	JOURNAL_STREAM=$(stat -c %d:%i journal)
	export JOURNAL_STREAM
}

teardown() {
	jobs -p | xargs -r kill -KILL 2>/dev/null || true
}

# Replace this shell by COMMAND, with the environment that a unit has.
as_unit() { # COMMAND [ARG...]
	exec sh -c 'export SYSTEMD_EXEC_PID=$$; exec "$@"' sh "$@" 2>journal
}

@test "journal: a member's messages have their priority, and no name" {
	as_unit raft-node serve -D d --id=1 -l 0 --new-cluster --witness-space=1G 3>&- &
	wait_for grep -q '^<6>listening on ' journal
	kill $!
	wait $!
	grep '^<4>option: .* has no effect' journal
	run -1 grep -v '^<[3-7]>' journal
}

@test "journal: each line of a fatal message is an error" {
	echo 'no-such = 1' >conf
	run -2 as_unit raft-node serve --config=conf
	[[ $(<journal) == '<3>conf: line 1: no setting'*$'\n<3>  names are'* ]]
	run -2 as_unit raft-node serve --id
	run -1 grep -v '^<3>' journal
	run -3 as_unit raft-backup absent
	[ "$(<journal)" = '<3>absent: no such directory' ]
}

@test "journal: a program that a script runs keeps its name" {
	run -2 as_unit sh -c 'raft-backup absent; raft-node serve; exit $?'
	grep '^<3>raft-backup: absent' journal
	grep '^<3>raft-node: -D DIR is missing' journal
}

@test "journal: messages that are redirected have their usual form" {
	run -2 as_unit sh -c 'exec raft-node serve 2>&1'
	[[ $output == 'raft-node: -D DIR is missing'* ]]
	run -3 as_unit sh -c 'exec raft-backup absent 2>&1'
	[ "$output" = 'raft-backup: absent: no such directory' ]
}

# Make the pipe `unread', keep it open as descriptor 5, and fill it.
stall() {
	[ -p unread ] || mkfifo unread
	exec 5<>unread
	run -1 dd if=/dev/zero of=unread bs=4096 oflag=nonblock
}

@test "journal: a member starts and serves while nobody reads it, and counts what it drops" {
	local url
	stall
	# The last option causes a warning before the start.
	raft-node serve -D d --id=1 -l 0 --new-cluster --ready-fd=6 --witness-space=1G \
		2>unread 6>ready 3>&- 5>&- &
	wait_for grep -q ready ready
	read -r _ url <ready
	raft-append -e "$url" one
	kill -HUP $!
	kill -USR1 $!
	raft-append -e "$url" two
	cat <&5 >journal 3>&- &
	wait_for grep -aE 'raft-node: standard error was full; messages dropped: [1-9]' journal
}

@test "journal: a member that fails exits while nobody reads it" {
	stall
	run -3 timeout 60 sh -c 'exec raft-node serve -D absent/d --id=1 -l 0 2>unread'
}

@test "journal: a member serves while nobody reads its terminal" {
	python3 - <<-'end'
		import http.client, os, pty, subprocess
		unread, terminal = pty.openpty()
		ready, to_ready = os.pipe()
		member = subprocess.Popen(
		    f"raft-node serve -v -D d --id=1 -l 0 --new-cluster --ready-fd={to_ready}".split(),
		    stderr=terminal, pass_fds=[to_ready])
		try:
		    url = open(ready).readline().split()[1]
		    link = http.client.HTTPConnection(url.removeprefix("http://"), timeout=20)
		    # Each request causes a message.
		    for _ in range(1000):
		        link.request("GET", f"/v1/keys/{'x' * 100}?x")
		        assert b"unknown parameter" in link.getresponse().read()
		finally:
		    member.kill()
	end
}
