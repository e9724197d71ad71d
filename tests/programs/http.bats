#!/usr/bin/env bats
# What HTTP clients, proxies and load balancers expect of a member.

load helpers

setup() {
	cluster_start 1
	url=$(url_of 1)
}

# Send the request whose lines are on stdin, and print all that comes.
raw() {
	local port=${url##*:}
	exec 5<>"/dev/tcp/127.0.0.1/$port"
	sed 's/$/\r/' >&5
	timeout 60 cat <&5
	exec 5>&-
}

# The status of a request.
status_of() { # CURL-OPTION...
	curl -sS -o /dev/null -w '%{http_code}' "$@"
}

@test "http: lines of JSON are known by all names of their type" {
	local type count=0
	for type in application/x-ndjson Application/X-NDJSON \
		application/ndjson 'application/x-ndjson;charset=utf-8' \
		application/jsonl application/jsonlines \
		application/x-jsonlines; do
		printf '{"data":"a"}\n{"data":"b"}\n' | curl -sSf -o /dev/null \
			-H "Content-Type: $type" --data-binary @- "$url/v1/log"
		count=$((count + 1))
		[ "$(raft-dump --raw | wc -l)" -eq $((2 * count)) ]
	done
	# Any other type is one entry as it stands.
	printf '{"data":"a"}\n{"data":"b"}' | curl -sSf -o /dev/null \
		-H 'Content-Type: application/json' --data-binary @- "$url/v1/log"
	[ "$(raft-dump --raw -n 1)" = $'{"data":"a"}\n{"data":"b"}' ]
}

@test "http: lines that are compressed are refused, not cut anywhere" {
	local file="$BATS_TEST_TMPDIR/lines.gz" member
	cluster_stop
	export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/three
	cluster_start 3 "$STEADY"
	seq 1000 | gzip >"$file"
	for member in 1 2 3; do
		run curl -sSi -H 'Content-Encoding: gzip' --data-binary "@$file" \
			"$(url_of "$member")/v1/log?split=lines"
		[[ "$output" == *" 415 "*"Accept-Encoding: identity"* ]]
		run curl -sSi -H 'Content-Encoding: gzip' --data-binary "@$file" \
			-H 'Content-Type: application/x-ndjson' \
			"$(url_of "$member")/v1/log"
		[[ "$output" == *" 415 "* ]]
	done
	prints_nothing raft-dump --raw
	# As one entry it is what was sent.
	curl -sSf -o /dev/null -H 'Content-Encoding: gzip' \
		--data-binary "@$file" "$(url_of 1)/v1/log"
	raft-dump --raw -n 1 | gzip -d | cmp - <(seq 1000)
}

@test "http: an append answers in the type that the client likes best" {
	local accept='application/json, text/plain, */*'
	[ "$(curl -sS -d x -H "Accept: $accept" "$url/v1/log" | jq .count)" -eq 1 ]
	accept='text/html;q=0.9, application/x-ndjson;q=0.5'
	curl -sS -d x -H "Accept: $accept" "$url/v1/log" | holds .index
	run curl -sS -d x "$url/v1/log"
	[[ "$output" =~ ^[0-9]+$ ]]
}

@test "http: a key in quotes is the same key" {
	local first
	first=$(curl -sSf -d x -H 'Idempotency-Key: s/1' "$url/v1/log")
	run curl -sSi -d x -H 'Idempotency-Key: "s/1"' "$url/v1/log"
	[[ "$output" == *"Idempotency-Replayed: true"*"$first" ]]
	[ "$(status_of -d x -H 'Idempotency-Key: "s/2' "$url/v1/log")" -eq 400 ]
}

@test "http: a POST needs no body, but an entry does" {
	raft-append one
	curl -sSf -X POST "$url/v1/snapshots" | holds .id
	run curl -sS -X POST "$url/v1/log"
	[ "$(jq -r .status <<<"$output")" -eq 400 ]
	[[ "$output" == *"Content-Length: 0"* ]]
	[ "$(raft-dump --raw)" = one ]
}

@test "http: 404 and 405 come whatever the body, and 405 with Allow" {
	local path
	head -c 100000 /dev/zero >"$BATS_TEST_TMPDIR/body"
	[ "$(status_of -T "$BATS_TEST_TMPDIR/body" "$url/v1/lag")" -eq 404 ]
	for path in status log/1 snapshots/latest; do
		run curl -sSi --data-binary "@$BATS_TEST_TMPDIR/body" \
			"$url/v1/$path"
		[[ "$output" == *" 405 "*"Allow: GET, HEAD"$'\r'* ]]
	done
	run curl -sSi -X DELETE "$url/v1/members"
	[[ "$output" == *" 405 "*"Allow: GET, HEAD, POST, PUT"$'\r'* ]]
	run curl -sSi "$url/v1/members/1"
	[[ "$output" == *" 405 "*"Allow: PUT, DELETE"$'\r'* ]]
	run curl -sSi -X PATCH "$url/v1/status"
	[[ "$output" == *" 405 "*"Allow: GET, HEAD"$'\r'* ]]
}

@test "http: HTTP/1.0 needs no Host and gets no chunks" {
	seq 20000 | raft-append --print=none
	run raw <<<$'GET /v1/log?raw HTTP/1.0\n'
	[[ "$output" == "HTTP/1.1 200 OK"*"Connection: close"* ]]
	[[ "$output" != *chunked* ]]
	[ "$(sed '1,/^\r$/d' <<<"$output")" = "$(seq 20000)" ]
}

@test "http: a proxy may ask for the whole URL, if it is ours" {
	local path
	for path in status 'log?from=1&limit=1'; do
		[ "$(status_of --noproxy '' -x "$url" "$url/v1/$path")" -eq 200 ]
	done
	run raw <<<$'GET http://rebound.example/v1/status HTTP/1.1\nHost: localhost\n'
	[[ "$output" == "HTTP/1.1 403 "* ]]
}

@test "http: what follows a HEAD is answered" {
	seq 20000 | raft-append --print=none
	curl -sSf -d '' "$url/v1/snapshots" >/dev/null
	run curl -sS -I "$url/v1/log" -I "$url/v1/snapshots/latest" \
		-I "$url/v1/status" --next -w '\n%{num_connects}' "$url/livez"
	[ "$status" -eq 0 ]
	[ "$(grep -c '^HTTP/1.1 200' <<<"$output")" -eq 3 ]
	[[ "$output" == *$'\nok\n\n0' ]]
}

@test "http: a snapshot that the client has is not sent again" {
	local tag size
	raft-append one
	curl -sSf -d '' "$url/v1/snapshots" >/dev/null
	curl -sSf -D "$BATS_TEST_TMPDIR/head" -o "$BATS_TEST_TMPDIR/snapshot" \
		"$url/v1/snapshots/latest"
	tag=$(sed -n 's/^ETag: \(.*\)\r/\1/p' "$BATS_TEST_TMPDIR/head")
	size=$(wc -c <"$BATS_TEST_TMPDIR/snapshot")
	grep -q "^Content-Length: $size" "$BATS_TEST_TMPDIR/head"
	for tag in "$tag" "W/$tag" "\"x\", $tag" '*'; do
		run curl -sSi -H "If-None-Match: $tag" "$url/v1/snapshots/latest"
		[[ "$output" == "HTTP/1.1 304 "*$'\r' ]]
	done
	[ "$(status_of -H 'If-None-Match: "x"' "$url/v1/snapshots/latest")" -eq 200 ]
	[ "$(status_of -H 'If-Match: *' "$url/v1/snapshots/latest")" -eq 200 ]
	[ "$(status_of -H 'If-Match: "x"' "$url/v1/snapshots/latest")" -eq 412 ]
}

@test "http: a long search shows the library's client that it goes on" {
	# Three MiB without what is looked for.
	awk 'BEGIN { for (i = 1; i <= 3000; i++) printf "%01000d\n", i }' |
		raft-append --print=none
	search="$url/v1/log?type=configuration&from=3"
	[ "$(curl -sSf -H 'Raft-Wait-Ms: 1000' "$search" | sort -u | wc -c)" -eq 1 ]
	# Others get lines of JSON alone.
	[ "$(curl -sSf "$search" | wc -c)" -eq 0 ]
	prints_nothing raft-dump -y configuration -i 3:
}

@test "http: the page is for browsers, and a terminal gets the verdict" {
	local verdict browser='Accept: text/html,application/xhtml+xml,*/*;q=0.8'
	run_census 0 raft-status
	verdict=${lines[-1]}
	run curl -sS "$url"
	[ "${lines[0]}" = "$verdict" ]
	[ "${lines[1]}" = 'the next failure can stop the cluster' ]
	[[ "$output" == *raft-status* && "$output" != *'<'* ]]
	run curl -sSi -H "$browser" "$url/?login"
	[[ "$output" == "HTTP/1.1 200 "*"Content-Security-Policy: default-src 'none';"* ]]
	[[ "$output" == *"<strong>healthy</strong>: the next failure"*"</html>" ]]
	run curl -sSI -H "$browser" "$url/"
	[[ "$output" == "HTTP/1.1 200 "*"text/html"* ]]
	run curl -sSi -d x "$url/"
	[[ "$output" == *" 405 "*"Allow: GET, HEAD"$'\r'* ]]
	[ "$(status_of "$url/index.html")" -eq 404 ]
	[ "$(status_of "$url/v1/recent?level=linearizable")" -eq 400 ]
}

@test "http: what many clients append at a follower comes back to each of them" {
	local follower i clients asks=()
	clients=$(rounds 60 20)
	cluster_stop
	export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/three
	cluster_start 3 "$STEADY"
	follower=$(url_of $((1 + $(leader_id) % 3)))
	cd "$BATS_TEST_TMPDIR"
	for i in $(seq "$clients"); do
		printf 'client %d\nsays \\0%o' "$i" "$((i % 4))" >"said.$i"
		curl -sSf --data-binary "@said.$i" "$follower/v1/log" >"index.$i" 3>&- &
	done
	wait
	[ "$(sort -un index.* | wc -l)" -eq "$clients" ]
	for i in $(seq "$clients"); do
		asks+=(-o "got.$i" "$follower/v1/log/$(<"index.$i")")
	done
	curl -sSf --fail-early "${asks[@]}"
	diff <(md5sum said.*) <(md5sum got.* | sed s/got/said/)
}

@test "http: the page of a follower has what only the leader knows" {
	local follower id
	cluster_stop
	export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/three
	# shellcheck disable=SC2086 # Options.
	cluster_start 3 $STEADY
	follower=$(url_of $((1 + $(leader_id) % 3)))
	wait_for eval "curl -sSf -H 'Accept: text/html' $follower |
		grep -q '<td>follower<td>0<'"
	# Alone it says no more than it knows.
	for id in 1 2 3; do
		[ "$(url_of "$id")" = "$follower" ] || raft-cluster kill "$id"
	done
	wait_for eval "curl -sSf $follower | grep -qx \
		'no-quorum: no leader; term [0-9]*, 1 of 3 members up'"
}

# Send a member's message that is one zstd frame with a block of 9 letters, and claims
# this size.
send_frame() { # SIZE-AS-FOUR-BYTES
	printf '\x28\xb5\x2f\xfd\xa0%b\x4b\x00\x00a' "$1" |
		curl -sS -H 'Content-Encoding: zstd' --data-binary @- "$url/v1/peer/append"
}

@test "http: a compressed message that is corrupt or expands too far is refused" {
	send_frame '\x09\x00\x00\x00' | holds '.detail | startswith("peer request")'
	send_frame '\x08\x00\x00\x00' | holds '.status == 400 and (.detail | test("corrupt"))'
	send_frame '\x01\x00\x00\x04' | holds '.status == 413'
}
