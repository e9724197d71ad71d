#!/usr/bin/env bats
#
# A witness relays reads to the data members.

load helpers
load curl

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Let curl send all requests to the witness, with a new token.
use_token() { # NAME [OPTION...]
	local token url
	token=$(raft-cert token -q "${@:2}" "$RAFT_TLS" "$1") || return
	url=$(url_of 3)
	printf '%s\n' 'proto-default https' "cacert $RAFT_TLS/ca.pem" \
		"connect-to \"::${url#*://}\"" "oauth2-bearer $token" >.curlrc
	export CURL_HOME=$PWD
	wait_for curl -f 'localhost/v1/log?limit=0&level=stale'
}

gets() { # STATUS PATH [CURL-OPTION...]
	[ "$(curl -sS -o answer -w '%{http_code}' "${@:3}" "localhost$2")" = "$1" ]
}

@test "witness: a token has the same rights there as at a data member" {
	SAFE=1 WITNESSED=1 cluster_start 3 "$STEADY"
	use_token writer --scope=append
	run -0 bash -c "$(curl_examples localhost:7401)"
	examples_printed "$output"
	gets 200 /v1/snapshots -X POST
	gets 200 /v1/snapshots/latest -H "Raft-Cluster: $(curl -s localhost/v1/status | jq -r .cluster)"
	raft-snapshot inspect answer
	gets 200 /v1/work
	gets 200 '/v1/log?follow=1&limit=1' -H 'Raft-End: 1'
	[[ $(<answer) == *'"set a 1"}'$'\n''{"end":true}' ]]

	raft-append -k web/a mine
	use_token web --scope=append --keys='web/*'
	gets 200 '/v1/log?raw' -H 'Raft-Keys: *' -H 'Raft-Scope: member'
	[ "$(<answer)" = mine ]
	gets 403 /v1/keys/n
	gets 403 /v1/snapshots/latest
	gets 400 /v1/keys/web/a -H 'If-Match;'
	gets 200 /v1/keys/web/b -X PUT -d x -H 'Idempotency-Key: s/1'
	gets 200 /v1/sessions/s
	holds '.last_seq == 1' answer
	use_token reader --scope=read
	gets 200 /v1/sessions/s
	holds '.last_seq == 0' answer
}

@test "witness: it refuses a 257th read, unless a reader has left" {
	WITNESSED=1 cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	# In HTTP/1.0, as from nginx, a reader that has left cannot be probed.
	python3 - "$(url_of 3)" <<'end'
import socket, sys

def follow():
    s = socket.create_connection(("127.0.0.1", int(sys.argv[1].split(":")[2])))
    s.sendall(b"GET /v1/log?follow=1&key=none&level=stale HTTP/1.0\r\n\r\n")
    return s, int(s.recv(65536).split()[1])

readers = [follow() for _ in range(256)]
assert all(status == 200 for _, status in readers)
assert follow()[1] == 503
for s, _ in readers:
    s.shutdown(socket.SHUT_WR)
assert any(follow()[1] == 200 for _ in range(20))
end
}

@test "witness: it cuts a stream whose member dies, and reads on at the other" {
	local url index leader pid status=0
	WITNESSED=1 cluster_start 3
	url=$(url_of 3)
	index=$(raft-append -k color blue)
	wait_for applied_by 1 "$index"
	wait_for applied_by 2 "$index"
	curl -0 -sN -D head "$url/v1/log?follow=1" >followed 3>&- &
	pid=$!
	wait_for grep -q blue followed
	[ "$(grep -c '^X-Accel-Buffering: no' head)" -eq 1 ]
	leader=$(sed -n 's/^Raft-Node: \(.\).*/\1/p' head)
	raft-cluster kill "$leader"
	[ "$(curl -sf "$url/v1/keys/color?level=stale")" = blue ]
	wait "$pid" || status=$?
	[ "$status" -eq 56 ]

	# A leader that hangs is left when another one is elected.
	raft-cluster restart "$leader"
	raft-status --wait=healthy
	raft-cluster pause "$(leader_id)"
	[ "$(curl -sf -m "${PATIENCE:-120}" "$url/v1/keys/color?level=stale")" = blue ]
}

ticks_of() { # PID
	awk '{ print $14 + $15 }' "/proc/$1/stat"
}

@test "witness: it is idle while a reader pauses, and then relays the rest" {
	local pid
	WITNESSED=1 cluster_start 3 "$STEADY"
	seq -f %01000g 20000 | tee lines | raft-append --print=none
	pid=$(<"$RAFT_CLUSTER_DIR/3.pid")
	for _ in 1 2; do
		raft-dump -e "only=$(url_of 3)" --raw | {
			sleep 1
			before=$(ticks_of "$pid")
			sleep 1
			[ $(($(ticks_of "$pid") - before)) -lt 30 ]
			cmp - lines
		}
	done
}
