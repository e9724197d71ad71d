#!/usr/bin/env bats
#
# Large requests take turns with a member's other work, and share its memory.

load helpers

JSON='Content-Type: application/x-ndjson'
HOG=$BATS_TEST_DIRNAME/../bench/hog.py

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ ! -e hog.pid ] || kill "$(cat hog.pid)" 2>/dev/null || true
	cluster_stop
}

# Start hog.py; it ends with the test.
hog_begin() { # ARGUMENT...
	python3 "$HOG" "$(url_of 1)" "$@" 3>&- &
	echo $! >hog.pid
}

hog() { # ARGUMENT...
	python3 "$HOG" "$(url_of 1)" "$@" 3>&-
}

# Print the status; the reply goes to ./reply.
post() { # PATH FILE [CURL_OPTION...]
	curl -sS -o reply -w '%{http_code}' --data-binary "@$2" "${@:3}" "$(url_of 1)$1"
}

held() {
	curl -fsS "$(url_of 1)/metrics" | awk '/^raftkit_http_request_memory_bytes/ { print $NF }'
}

holds_more_than() { # BYTES
	[ "$(held)" -gt "$1" ]
}

holds_at_most() { # BYTES
	[ "$(held)" -le "$1" ]
}

# Measured against all passes, so the speed of the machine does not matter.
has_no_long_pass() {
	awk '{ all += $1 } $1 > most { most = $1 } END { print most, all; exit !(4 * most < all) }' \
		passes
}

used_ms() { # ID
	awk '{ printf "%d\n", $1 / 1e6 }' "/proc/$(cat "$RAFT_CLUSTER_DIR/$1.pid")/schedstat"
}

has_refused() {
	curl -fsS "$(url_of 1)/metrics" | grep 'status="429"'
}

json_lines() { # COUNT
	seq "$1" | awk '{ printf "{\"key\":\"k/%d\",\"data\":\"%0100d\"}\n", $1, $1 }'
}

@test "busy: no pass of the reactor does most of a large request" {
	local -x HOG_MB
	HOG_MB=$(rounds 16 8)
	METERED=$PWD LD_PRELOAD=$RAFTKIT_TESTS/metered.so \
		ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 \
		cluster_start 1 --sync=off --disk-timeout=5m
	raft-append first
	: >passes
	[ "$(hog post 1 /v1/log values)" = '200 2' ]
	[ "$(hog post 1 '/v1/log?split=lines' controls)" = '200 2' ]
	has_no_long_pass
}

@test "busy: large JSON Lines keep their order, keys and numbers, and errors their line" {
	cluster_start 1 --sync=off
	json_lines 20000 >body
	[ "$(post /v1/keys body -H "$JSON" -H 'Idempotency-Key: s/1')" = 200 ]
	mv reply first
	curl -fsS "$(url_of 1)/v1/keys" >lines
	command jq -c '{key, data}' lines | cmp - body
	jq .index lines | cmp - first
	jq .seq lines | cmp - <(seq 20000)
	# A very slow member asks for a retry while it still compares.
	[ "$(post /v1/keys body -H "$JSON" -H 'Idempotency-Key: s/1' --retry 5)" = 200 ]
	cmp first reply
	echo '{"data":1}' >>body
	[ "$(post /v1/keys body -H "$JSON")" = 400 ]
	holds '.detail | startswith("line 20001: ")' reply
	[ "$(held)" -eq 0 ]
}

@test "busy: a large retry beside its first attempt adds nothing to the log" {
	local -x HOG_MB
	HOG_MB=$(rounds 16 5) # An entry for each.
	cluster_start 1 --sync=off --disk-timeout=5m
	[ "$(hog post 3 '/v1/log?split=lines' controls)" = '200 4' ]
	[ "$(field_of 1 last)" -lt $((2 * HOG_MB)) ]
}

@test "busy: a large repeat that differs in its last entry is refused" {
	local path count
	count=$(rounds 20000 10000)
	cluster_start 1 --sync=off
	for path in log keys; do
		json_lines "$count" >body
		[ $path = keys ] || sed -i 's/"key":[^,]*,//' body
		sed 1d body >rest
		[ "$(post /v1/$path rest -H "$JSON" -H "Idempotency-Key: $path/2")" = 200 ]
		sed -i '$s/"0/"1/' body
		[ "$(post /v1/$path body -H "$JSON" -H "Idempotency-Key: $path/1")" = 422 ]
		holds ".detail | startswith(\"number $count of\")" reply
	done
}

@test "busy: a client with some keys is checked for each line, and lists only its own" {
	SAFE=1 cluster_start 1 --sync=off --max-request-memory=1MiB
	raft-cert token --scope=append --keys='k/*' "$RAFT_TLS" some >secret
	raft-cert send "$RAFT_TLS"
	as_some() { # PATH [CURL_OPTION...]
		curl -sS -o reply -w '%{http_code}' --cacert "$RAFT_TLS/ca.pem" \
			-H "Authorization: Bearer $(cat secret)" "${@:2}" \
			"https://$(url_of 1 | sed 's|.*//||')$1"
	}
	seq 20000 | sed 's|.*|other/&=x|' | raft-append -K = --print=none
	json_lines 1000 >body
	[ "$(as_some /v1/keys -H "$JSON" --data-binary @body)" = 200 ]
	[ "$(as_some /v1/keys)" = 200 ]
	command jq -c '{key, data}' reply | cmp - body
	echo '{"key":"other/1","data":"y"}' >>body
	[ "$(as_some /v1/keys -H "$JSON" --data-binary @body)" = 403 ]
	[ "$(as_some '/v1/keys?key=other/1' -H "$JSON" -d 'not JSON')" = 403 ]
}

@test "busy: the last of 65,536 long keys is checked, at the leader and at a follower" {
	local id
	SAFE=1 cluster_start 2 --sync=off "$STEADY"
	raft-cert client -q --keys='k/*' "$RAFT_TLS" some
	raft-append -k first x
	write_with() { # LAST_LINE
		{ cat body && echo "$1"; } | curl -sS -o reply -w '%{http_code}' --data-binary @- \
			--cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/some/cert.pem" \
			--key "$RAFT_TLS/some/key.pem" \
			"https://$(url_of "$id" | sed 's|.*//||')/v1/keys?split=lines&separator=:"
	}
	seq -f "k/$(printf '\303\251%.0s' {1..30})%g:x" 65535 >body
	for id in 1 2; do
		[ "$(write_with other:x)" = 403 ]
		[ "$(write_with k//:x)" = 400 ]
		holds '.detail | startswith("entry 65536: ")' reply
	done
	[ "$(raft-dump --raw)" = x ]
	id=$(follower_id)
	sed -i '10001,$d' body
	[ "$(write_with k/last:y)" = 200 ]
	[ "$(raft-dump --by=some --raw | uniq -c | xargs)" = '10000 x 1 y' ]
}

@test "busy: the last of 65,536 long keys is checked for any client" {
	cluster_start 1 --sync=off
	seq -f "k/$(printf '\303\251%.0s' {1..100})%g:x" 65535 >body
	echo @reserved:x >>body
	[ "$(post '/v1/keys?split=lines&separator=:' body)" = 400 ]
	holds '.detail | startswith("entry 65536: ")' reply
	prints_nothing raft-dump
}

@test "busy: a write finds its lock among 20,000 others" {
	cluster_start 1 --sync=off
	seq -f '@lock/%g:web1 1' 20000 >body
	[ "$(post '/v1/keys?reserved=1&split=lines&separator=:' body)" = 200 ]
	echo '{"ID":"mine"}' >body
	[ "$(post /v1/keys/elsewhere body -X LOCK)" = 200 ]
	[ "$(post '/v1/keys/state?ID=mine' body)" = 200 ]
	[ "$(post '/v1/keys/state?ID=other' body)" = 412 ]
}

@test "busy: no pass of a follower opens all of its connections to the leader" {
	local id before
	METERED=$PWD LD_PRELOAD=$RAFTKIT_TESTS/metered.so SAFE=1 \
		ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 \
		cluster_start 3 --sync=off "$STEADY"
	raft-append -k first x
	id=$(follower_id)
	before=$(used_ms "$id")
	: >passes
	[ "$(python3 "$HOG" "$(url_of "$id" | sed 's|.*//|https://|')" put 200)" = '200 200' ]
	awk -v all=$(($(used_ms "$id") - before)) '4 * $1 > all { print $1, all; exit 1 }' passes
}

@test "busy: a follower goes on forwarding after a burst to a leader that is gone" {
	local id
	cluster_start 3 --sync=off --election-timeout-min=1s --election-timeout-max=2s
	raft-append -k first x
	id=$(follower_id)
	raft-cluster kill leader
	python3 "$HOG" "$(url_of "$id")" put 50 >statuses
	fails grep '^0 ' statuses
	repeat_after 22,28 curl -fsS -m 20 -X PUT -d x "$(url_of "$id")/v1/keys/last"
}

@test "busy: slow readers of the keys get 429, and other clients are served" {
	cluster_start 1 --sync=off --max-request-memory=8MiB
	seq 60000 | awk '{ printf "k/%d=%0200d\n", $1, $1 }' | raft-append -K = --print=none
	hog_begin get 40 /v1/keys 600
	wait_for holds_more_than $((4 << 20))
	holds_at_most $((9 << 20))
	raft-append small
	[ "$(curl -fsS --interface 127.0.0.2 "$(url_of 1)/v1/keys" | wc -l)" -eq 60000 ]
	wait_for has_refused
	kill "$(cat hog.pid)"
	rm hog.pid
	wait_for holds_at_most 0
}

@test "busy: readers that never read do not stop one that follows the log" {
	cluster_start 1 --sync=off --max-request-memory=8MiB
	head -c 1000000 /dev/zero | tr '\0' '\1' | raft-append -1
	hog_begin get 100 '/v1/log?follow&from=1' 600
	wait_for holds_more_than $((8 << 20))
	curl -sSN -D headers "$(url_of 1)/v1/log?follow&from=$(($(raft-append x) + 1))" \
		>followed 3>&- &
	wait_for grep 200 headers
	raft-append news
	wait_for grep news followed
	holds_more_than $((5 << 20))
}

@test "busy: conditions count as memory, and a refusal has no headers of an answer" {
	cluster_start 1 --sync=off --max-request-memory=1MiB
	head -c 100000 /dev/zero | raft-append -1
	# A body that is alone may exceed the limit. One this large has 25 s to arrive.
	exec 6<>"/dev/tcp/127.0.0.1/$(url_of 1 | sed 's/.*://')"
	printf 'POST /v1/log HTTP/1.1\r\nHost: localhost\r\nContent-Length: 16000000\r\n\r\n' >&6
	head -c 900000 /dev/zero >&6
	wait_for holds_more_than 900000
	curl -sS -D headers -o reply "$(url_of 1)/v1/log?from=1&wait=1s"
	grep '^HTTP/1.1 429' headers
	fails grep Raft-Next headers
	echo x >body
	[ "$(post "/v1/keys/k?$(yes if=a=0 | head -n 500 | paste -sd '&')" body)" = 429 ]
	[ "$(post '/v1/keys/k?if=a=0' body)" = 200 ]
	exec 6>&-
}
