#!/usr/bin/env bats
#
# A client with a socket and a certificate, whose append at the socket gets no reply.

load library/examples

setup() {
	provide_library
	raft-cert new -q ca 127.0.0.1
	raft-cert client -q --keys='web/*' ca limited
	raft-cert client -q ca unlimited
	raft-node serve -D d --id=1 --new-cluster --tls=ca -l "127.0.0.1:0,unix:$PWD/member" \
		--ready-fd=5 5>ready 2>trace 3>&- &
	echo $! >>pids
	wait_for grep -q ready ready
	read -r _ url <ready
	raft-status -q --wait=leader --tls=ca -e "$url"
	python3 "$BATS_TEST_DIRNAME/lose_reply.py" local member 3>&- &
	echo $! >>pids
	wait_for test -S local
	export RAFT_ENDPOINTS=unix:$PWD/local,$url
}

teardown() {
	kill_listed pids
}

orders() {
	raft-dump --tls=ca -e "$url" -k web/orders --raw | xargs
}

@test "socket: a limited client exits 6 rather than repeat an append over TLS" {
	run -6 raft-append --tls=ca/limited -t 5s -k web/orders one
	[[ $output == *"limited to some keys can repeat it only with -e unix:$PWD/local,"* ]]
	[ "$(orders)" = one ]
	# An append that the socket has not got may go elsewhere.
	raft-append --tls=ca/limited -k web/orders two
	[ "$(orders)" = 'one two' ]
}

@test "socket: a limited client repeats an append there when the member is back" {
	raft-append --tls=ca/limited -t 0 -k web/orders one 3>&- &
	wait_for test ! -e local
	ln -s member local
	wait $!
	[ "$(orders)" = one ]
}

@test "socket: a limited client that repeats a failed call stays with the socket" {
	echo one >log
	raft-ship --tls=ca/limited -t 1s -f -k web/orders --state=state log 2>said 3>&- &
	echo $! >>pids
	wait_for grep -q 'only with -e unix:' said
	echo two >>log
	wait_for grep -q 'no endpoint reachable' said
	[ "$(orders)" = one ]
	ln -s member local
	has_both() { [[ $(orders) == *two ]]; }
	wait_for has_both
	[ "$(orders)" = 'one two' ]
}

@test "socket: any other client repeats an append over TLS, and it is applied once" {
	raft-append --tls=ca/unlimited -k web/orders one
	[ ! -e local ]
	[ "$(orders)" = one ]
}

@test "socket: the advice for a limited client repeats an append without a duplicate" {
	local session
	run -6 raft-append --tls=ca/limited -t 2s -k web/orders one
	[[ $output == *'To repeat safely'*'any -e that is named above'* ]]
	session=$(grep -o -e '--session=[^ ]*' <<<"$output")
	ln -s member local
	raft-append --tls=ca/limited "$session" -e "unix:$PWD/local" -k web/orders one
	[ "$(orders)" = one ]
}

# In Python, make a call whose reply is lost, and then another. The client's own session has
# begun before, with a deletion.
goes_on_after() { # CALL CALL
	raft-append --tls=ca -e "$url" -k web/answered x
	RAFT_TLS=$PWD/ca/limited python3 - <<-end
		import raftkit
		client = raftkit.Client(timeout=3)
		assert client.delete("web/answered")
		try:
		    client.$1
		    exit("the reply has come")
		except raftkit.OutcomeUnknown:
		    client.$2
	end
}

@test "socket: after an append without a reply, a limited client sends others elsewhere" {
	goes_on_after 'append("one", key="web/orders")' 'append("two", key="web/orders")'
	[ "$(orders)" = 'one two' ]
}

@test "socket: after a deletion without a reply, a limited client sends others elsewhere" {
	raft-append --tls=ca -e "$url" -K = web/a=1 web/b=2
	goes_on_after 'delete("web/a")' 'delete("web/b")'
	prints_nothing raft-dump -q --tls=ca -e "$url" --latest -k 'web/*'
}

@test "socket: after an entry without a reply, the queue of a limited client goes on elsewhere" {
	# shellcheck disable=SC2046 # The flags are words.
	cc -o queue "$BATS_TEST_DIRNAME/library/queue_doubt.c" $(pkg-config --cflags --libs raftkit)
	RAFT_TLS=$PWD/ca/limited RAFT_TIMEOUT=3s ./queue
	[ "$(orders)" = 'one two' ]
}
