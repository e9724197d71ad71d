#!/usr/bin/env bats
#
# What a follower passes on to the leader: the whole request, and what its client
# may do.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Send `METHOD TARGET|HEADER|...` to the member at URL, with NAME as the body, and
# in place of KEY. Prints the status, and then the answer without what differs
# between two requests.
ask() { # URL NAME REQUEST
	local request=${3//KEY/$2} line headers code
	IFS='|' read -r line _ <<<"$request"
	headers=${request:${#line}}
	exec 5<>"/dev/tcp/127.0.0.1/${1##*:}"
	printf '%b HTTP/1.1%b\r\n%s\r\n%s\r\n%s\r\n\r\n%s' \
		"$line" "${headers//|/\\r\\n}" 'Host: localhost' \
		'Connection: close' "Content-Length: ${#2}" "$2" >&5
	timeout 60 cat <&5 >answer
	exec 5>&-
	read -r _ code _ <answer
	echo "$code"
	sed "/^Date:/d; s/$2/KEY/g; s/[0-9][0-9]*/N/g" answer | sort
}

# What the requests with NAMEs that begin with a LETTER have written.
entries_of() { # LETTER
	raft-dump -J | jq -c 'select(.data != "first") | del(.index, .term, .time)' |
		sed -n "s/$1-/KEY-/gp"
}

# Three members, of which the leader stays; what they say is encrypted with SAFE=1.
begin() {
	# shellcheck disable=SC2086 # Several options.
	cluster_start 3 $STEADY
	leader=$(raft-status --leader)
	follower=$(tr , '\n' <<<"$RAFT_ENDPOINTS" | grep -vx "$leader" | head -n 1)
}

# Ask the leader with the certificate in DIR below that of the cluster. Prints the
# status.
ask_as() { # DIR CURL-OPTION...
	local dir=$RAFT_TLS/$1
	shift
	curl -sS -o answer -w '%{http_code}\n' --cacert "$RAFT_TLS/ca.pem" \
		--cert "$dir/cert.pem" --key "$dir/key.pem" "$@"
}

@test "forwarded: a follower answers to any request as the leader does" {
	local leader follower long pad status got request count=0
	begin
	long=$(printf %07950d 0)
	pad=$(printf %07956d 0 | tr 0 '&')
	raft-append --print=none -K = {l,f}-{1..39}=first
	while read -r status request; do
		count=$((count + 1))
		ask "$leader" "l-$count" "$request" >of_leader
		read -r got <of_leader
		printf '%s: %s\n' "${request:0:70}" "$got"
		[ "$got" = "$status" ]
		ask "$follower" "f-$count" "$request" | diff of_leader -
	done <<-EOF
		400 PUT /v1/keys/KEY|If-Match:
		400 PUT /v1/keys/KEY|If-Match: |If-Match: *
		400 PUT /v1/keys/KEY|If-None-Match:
		400 PUT /v1/keys/KEY|Idempotency-Key:
		400 POST /v1/log|Idempotency-Key:
		400 DELETE /v1/keys/KEY|If-Match:
		412 PUT /v1/keys/KEY|If-None-Match: *
		200 PUT /v1/keys/KEY|If-Match: *
		200 PUT /v1/keys/KEY|If-Match:    *
		200 PUT /v1/keys/KEY|Idempotency-Key: KEY/1
		400 PUT /v1/keys/KEY|Idempotency-Key: \0303\0251/1
		200 POST /v1/log|Content-Type:
		200 POST /v1/log|Content-Type: application/json
		415 POST /v1/log?split=lines|Content-Encoding:
		200 POST /v1/log|Accept:
		200 POST /v1/log|Accept: application/json
		200 POST /v1/log|Accept: text/plain|Accept: application/json
		200 POST /v1/log|Raft-Wait-Ms: 0
		200 PUT /v1/keys/KEY|Raft-Wait-Ms: 0
		200 PUT /v1/keys/KEY|Accept: $long
		200 PUT /v1/keys/KEY?ttl=10s$pad
		431 PUT /v1/keys/KEY?ttl=10s${pad:4000}|Accept: $long
		414 PUT /v1/keys/KEY?ttl=10s$pad$pad
		400 PUT /v1/keys/KEY#7?ttl=10s
		400 PUT /v1/keys/KEY?ttl=10s&of#7
		400 DELETE /v1/keys/KEY#7
		200 PUT /v1/keys/KEY%237?ttl=10s
		400 PUT /v1/keys/KEY\t7
		400 PUT /v1/keys/KEY?ttl=10s&of=\t7
		200 PUT /v1/keys/KEY\0303\0251?ttl=10s
		400 PUT /v1/keys/KEY\0377
		400 PUT /v1/keys/KEY/../a
		400 PUT /v1/keys/KEY/%2e%2e/a
		400 PUT /v1/keys/KEY//a
		200 PUT /v1/keys/KEY/%41?
		400 PUT /v1/keys/KEY?ttl=10s?
		400 POST /v1/keys?if=KEY
		405 PUT /v1/log
		400 DELETE /v1/members/77?dry-run=1
	EOF
	[ "$count" -eq 39 ]
	entries_of l >by_leader
	grep -q '"ttl' by_leader
	entries_of f | diff by_leader -
}

@test "forwarded: the leader allows a client no more than its scope" {
	local leader follower scope at transfer='/v1/leader/transfer?dry_run=1'
	SAFE=1 begin
	leader=https${leader#http} follower=https${follower#http}
	for scope in read append admin; do
		raft-cert client -q --scope="$scope" "$RAFT_TLS" "$scope"
	done
	for at in "$leader" "$follower"; do
		[ "$(ask_as read -d x "$at/v1/log")" -eq 403 ]
		[ "$(ask_as append -d x "$at/v1/log")" -eq 200 ]
		[ "$(ask_as append -X PUT -d x "$at/v1/keys/a")" -eq 200 ]
		[ "$(ask_as append -d '{}' "$at$transfer")" -eq 403 ]
		[ "$(ask_as admin -d '{}' "$at$transfer")" -eq 200 ]
		# Who is no member gains nothing by naming a scope.
		[ "$(ask_as read -H 'Raft-Scope: admin' -d x "$at/v1/log")" -eq 403 ]
		[ "$(ask_as append -H 'Raft-Scope: admin' -d '{}' \
			"$at$transfer")" -eq 403 ]
	done
	# A follower that has let in somebody by mistake.
	for scope in none read everything; do
		[ "$(ask_as member-1 -H 'Raft-Forwarded: 1' \
			-H "Raft-Scope: $scope" -d x "$leader/v1/log")" -eq 403 ]
	done
	grep -q 'a client of member 1 has the scope none, and this needs' answer
	# This request names no client.
	[ "$(ask_as member-1 -H 'Raft-Forwarded: 1' -d x "$leader/v1/log")" -eq 200 ]
}

@test "forwarded: many clients append at a time, each with its own rights" {
	local leader follower id each
	each=$(rounds 30 8)
	SAFE=1 begin
	raft-cert client -q --scope=append "$RAFT_TLS" alice
	raft-cert token -q --scope=append "$RAFT_TLS" carl >secret
	printf 'Authorization: Bearer %s\n' "$(cat secret)" >header
	# On a busy machine they may have to wait for another leader.
	for id in $(seq "$each"); do
		curl -sSf --retry 99 --retry-delay 1 --retry-max-time 120 \
			--cacert "$RAFT_TLS/ca.pem" -H @header -d "$id" \
			-H "Idempotency-Key: carl-$id/1" \
			"https${follower#http}/v1/log" 3>&- &
		ask_as alice --retry 99 --retry-delay 1 --retry-max-time 120 \
			-d "$((id + each))" -H "Idempotency-Key: alice-$id/1" \
			"https${follower#http}/v1/log" 3>&- &
	done
	wait
	raft-dump --raw | sort -n | cmp - <(seq $((2 * each)))
}
