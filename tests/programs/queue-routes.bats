#!/usr/bin/env bats
#
# The routes by which a worker joins its group and takes jobs, as raft-http(5) has them.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	login=()
}

# shellcheck disable=SC2086 # Several options.
start() { # COUNT [OPTION...]
	cluster_start "$1" $STEADY "${@:2}"
	[ "$1" -eq 1 ] || lead_by 1
	url=$(url_of "$1")
}

# Send a request to $url, and write the file `reply'.
gets() { # STATUS PATH [BODY]
	[ "$(curl -gsS "${login[@]}" -o reply -w '%{http_code}' --data-binary "${3-}" "$url/v1/$2")" = "$1" ] ||
		! head -c 999 reply
}

# Join the group g, and set $worker.
join() { # [PARAMETERS]
	gets 200 "workers/g?key=jobs&ttl=1h&${1-}"
	worker=$(jq -r .worker reply)
}

take() { # PARAMETERS [BODY]
	gets 200 "take/g?worker=$worker&$1" "${2-}"
}

first_line() { # FILTER
	holds -n "input | $1" reply
}

jobs_are() { # DATA
	[ "$(jq -r '.data // empty' reply | xargs)" = "$1" ]
}

# Print an outcome for the first job of the last reply.
outcome() { # END [FIELDS]
	jq -cn --arg word "$1" "input | {claim, index: .ranges[0].index, \"end\": \$word} + {${2-}}" reply
}

is_refused() { # DETAIL PATH [BODY]
	gets 400 "${@:2}" && grep -qF "$1" reply || ! cat reply
}

has_lost_lease() {
	! raft-dump --latest -k '@each/@workers/*' --format='%k\n' | grep -qF "$worker"
}

# Whether COUNT connections to member ID are established.
has_connections() { # ID COUNT
	local to
	to=$(url_of "$1")
	[ "$(awk -v port="$(printf ':%04X$' "${to##*:}")" '$2 ~ port && $4 == "01"' /proc/net/tcp | wc -l)" -ge "$2" ]
}

@test "take: a worker gets jobs in order, and reports many in one line" {
	start 1
	raft-append -k jobs a b c
	raft-append -k other x
	raft-append -k jobs d
	join
	holds '.created and .ttl_ms == 3600000 and .["if"] == "@each/@workers/g/\(.worker)=\(.lease)"' reply
	take most=2
	jobs_are 'a b'
	take most=9 "$(outcome 'done' 'last: .ranges[-1].last')"
	jobs_are 'c d'
	take 'drain&wait=1s' "$(outcome 'done' 'last: 9007199254740991')"
	first_line '.claim == 0 and .drained and .ranges == []'
}

@test "take: a repeated take gets the same claim, and a heartbeat has no jobs" {
	start 1
	raft-append -k jobs a b
	join
	take most=1
	mv reply before
	take most=9
	cmp before reply
	take most=0
	head -n 1 before | cmp - reply
}

@test "take: a late outcome does not count for a later claim of its job" {
	local failure success
	start 1
	raft-append -k jobs a
	join tries=3
	take most=1
	failure=$(outcome status 'number: 7') success=$(outcome 'done')
	take most=1 "$failure"
	first_line '.ranges[0].failed == 1 and .ended[0].tries == 1'
	take most=1 "$failure"
	take most=1 "$success"
	first_line '.ranges[0].failed == 1'
	jobs_are a
}

@test "take: no worker reports on the claim of another" {
	local success owner
	start 1
	raft-append -k jobs a
	join
	take most=1
	success=$(outcome 'done') owner=$worker
	join
	take most=1 "$success"
	first_line '.claim == 0 and (.drained | not)'
	worker=$owner take most=1
	jobs_are a
}

@test "take: leave returns the rest, and a late take of that worker gets nothing" {
	start 1
	raft-append -k jobs a b c
	join
	take most=3
	take leave "$(outcome 'done')"
	gets 412 "take/g?worker=$worker&leave"
	gets 412 "take/g?worker=$worker"
	join
	take most=3
	jobs_are 'b c'
	first_line '.ranges[0].lost == 0'
}

@test "take: heartbeats keep the lease; without them, another worker gets the job" {
	local success condition
	start 1
	raft-append -k jobs a
	gets 200 'workers/g?key=jobs&ttl=5s'
	worker=$(jq -r .worker reply) condition=$(jq -r '.["if"]' reply)
	take most=1
	success=$(outcome 'done')
	for _ in 1 2 3 4 5 6 7; do
		sleep 1
		take most=0
	done
	gets 200 "keys/result?if=$condition" 1
	wait_for has_lost_lease
	gets 412 "take/g?worker=$worker" "$success"
	gets 412 "keys/result?if=$condition" 2
	join
	take 'wait=1s'
	jobs_are a
	first_line '.ranges[0].lost == 1'
}

@test "take: a job that has lost three workers is set aside with the last one's host" {
	local host
	start 1
	raft-append -k jobs a
	for host in web1 web2 web3; do
		join "host=$host"
		take 'wait=1s'
		jobs_are a
		curl -fsS -X DELETE "$url/v1/keys/@each/@workers/g/$worker?reserved"
	done
	wait_for reply_holds "$url/v1/work" '.queues[0].failed == 1'
	raft-each -g g --failed -J | holds '.host == "web3"'
}

@test "take: lines may end in CR LF, and a message is cut to its first line" {
	start 1
	raft-append -k jobs a b
	join tries=1
	take most=2
	take most=0 $'\r\n'"$(outcome status 'number: 7, message: "busy\r\nmore"')"$'\r\n\r\n'"$(
		outcome signal 'index: .ranges[0].last, number: 9, message: ("x" + "é" * 200)')"$'\r'
	first_line '.claim == 0 and (.ended | map(.state)) == ["failed", "failed"]'
	raft-dump --latest -k '@each-job/g/*' -J |
		holds -s 'map(.data | split("\n")[4]) == ["busy", "x" + "é" * 99]'
}

@test "take: a bad request is refused whole, and says what is wrong" {
	local good to
	start 1
	raft-append -k jobs a
	join
	take most=1
	good=$(outcome 'done') to="take/g?worker=$worker"
	is_refused 'line 2' "$to" "$good"$'\n{'
	is_refused 'line 1' "$to" "$good$good"
	is_refused 'no JSON object' "$to" '[]'
	is_refused 'no field \"status\"' "$to" "${good%\}},\"status\":1}"
	is_refused 'claim' "$to" '{"index":1,"end":"done"}'
	is_refused 'claim' "$to" '{"claim":"1","index":1,"end":"done"}'
	is_refused 'index' "$to" '{"claim":1,"index":-1,"end":"done"}'
	is_refused 'last is less' "$to" '{"claim":1,"index":2,"last":1,"end":"done"}'
	is_refused 'end=running' "$to" '{"claim":1,"index":1,"end":"running"}'
	is_refused 'number' "$to" '{"claim":1,"index":1,"end":"status","number":4294967296}'
	is_refused 'line 1' "$to" $'{"claim":1,"index":1,"end":"status",\xff"message":""}'
	yes '{"claim":1,"index":1,"end":"done"}' | head -n 10002 >many
	is_refused 'outcomes' "$to" @many
	is_refused 'at most 1s' "$to&wait=2s" "$good"
	is_refused 'most' "$to&most=-1" "$good"
	is_refused 'worker=' 'take/g' "$good"
	is_refused 'worker=' 'take/g?worker=a/b' "$good"
	is_refused 'reserved' "take/@g?worker=$worker" "$good"
	gets 412 "take/none?worker=$worker" "$good"
	take most=1
	jobs_are a
}

@test "join: a bad request creates no group" {
	start 1
	is_refused 'a lease lasts' 'workers/g?ttl=1s'
	is_refused 'tries' 'workers/g?tries=x'
	is_refused 'more than one try' 'workers/g?backoff=1s'
	is_refused 'longest backoff' 'workers/g?tries=2&backoff=1m&backoff_max=1s'
	is_refused 'an index, or now' 'workers/g?from=0'
	is_refused 'key' 'workers/g?key='
	is_refused 'at most' "workers/$(printf %0250d 0)"
	gets 404 'workers/g?from=999'
	prints_nothing raft-dump --latest -k '@each*'
	join
	is_refused 'jobs' 'workers/g?key=other'
}

@test "join: the worker's name needs no escaping, and the reply names all members" {
	start 2
	raft-append -k jobs a
	curl -fsS -D headers -d '' "$url/v1/workers/g?key=jobs&host=a%26b%2Bc%25d%23e%3Df,g%20/" >reply
	grep -F "$(url_of 1)" headers | grep '^Raft-Members'
	worker=$(jq -r .worker reply)
	[[ $worker =~ ^a_b_c_d_e_f_g__-[0-9a-f]+$ ]]
	take most=1
	jobs_are a
}

@test "take: a client needs the group's name and all of its keys" {
	local name success
	SAFE=1 start 2
	url=https://${url#*://}
	raft-cert -q client "$RAFT_TLS" both --keys='g,g/*,jobs'
	raft-cert -q client "$RAFT_TLS" name --keys='g,g/*'
	raft-cert -q client "$RAFT_TLS" keys --keys=jobs
	as() { login=(--cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/$1/cert.pem" --key "$RAFT_TLS/$1/key.pem"); }
	raft-append -k jobs secret
	as both
	join
	take most=1
	success=$(outcome 'done')
	for name in name keys; do
		as "$name"
		gets 403 'workers/g?key=jobs'
		gets 403 "take/g?worker=$worker" "$success"
	done
	# Nor can it take the group over for keys of its own.
	as name
	gets 403 'workers/g?key=g&new_key'
	as both
	gets 403 'workers/g?key=jobs*&new_key'
	take most=1
	jobs_are secret
}

@test "take: a claim outlasts its leader, and an outcome counts once" {
	local claim failure
	start 3
	raft-append -k jobs a
	join tries=3
	take most=1
	failure=$(outcome status)
	take most=1 "$failure"
	claim=$(jq -n input.claim reply)
	raft-cluster kill 1
	wait_for raft-dump -t 1s
	take most=1 "$failure"
	first_line ".claim == $claim and .ranges[0].failed == 1"
	jobs_are a
}

@test "take: waiting takes at any member outlast a transfer of the leadership" {
	local id waiters=()
	start 3
	for id in 1 2 3; do
		join
		(
			url=$(url_of "$id")
			mkdir "$id"
			cd "$id"
			until [ -e ../moved ]; do take 'wait=1s'; done
		) 3>&- &
		waiters+=($!)
	done
	lead_by 2
	lead_by 3
	: >moved
	for id in "${waiters[@]}"; do wait "$id"; done
}

# On a busy machine, a line of 48 MiB keeps a member from its heartbeats for many seconds.
# bats test_tags=full
@test "take: a follower and a witness pass on the longest line" {
	local id
	WITNESSED=1 start 3 --max-entry-bytes=8MiB
	# A new cluster may wait out a whole election timeout. After a restart, member 2 stands at once.
	raft-cluster kill all
	sed -i 's/min=5s/min=40s/; s/max=6s/max=41s/' "$RAFT_CLUSTER_DIR/options"
	grep max=41s "$RAFT_CLUSTER_DIR/options"
	raft-cluster restart all
	lead_by 1
	join
	head -c $((8 << 20)) /dev/zero | tr '\0' '\1' >data
	raft-append -1 -k jobs <data
	for id in 2 3; do
		url=$(url_of "$id")
		take 'wait=1s'
		[ "$(wc -c <reply)" -gt $((48 << 20)) ]
		tail -n 1 reply | jq -j .data | cmp - data
	done
}

@test "take: a worker that dies while its take waits gets no job, at any member" {
	local id dead
	WITNESSED=1 start 3
	join
	dead=$worker
	join
	for id in 1 2 3; do
		url=$(url_of "$id")
		expect_status 28 curl -s -m 0.3 -d '' "$url/v1/take/g?worker=$dead&wait=1s"
		raft-append -k jobs "$id"
		take most=1
		jobs_are "$id"
		take most=0 "$(outcome 'done')"
	done
}

@test "take: hundreds of idle workers at a follower wait together, on kept connections" {
	start 2
	join
	# shellcheck disable=SC2046 # Many URLs.
	curl -fsS --no-progress-meter -Z --parallel-immediate --parallel-max 300 -d '' \
		$(yes "$url/v1/take/g?worker=$worker&wait=1s" | head -n 1500) >replies 3>&- &
	wait_for has_connections 1 290
	gets 200 keys/other value
	wait $!
	[ "$(grep -c '"claim":0' replies)" -eq 1500 ]
	has_connections 1 290
}
