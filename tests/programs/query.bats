#!/usr/bin/env bats
# GET /v1/query: questions to a member's program, beside the log
# shellcheck disable=SC2016 # For the member's shell, and for sed.

load helpers

# Three members, whose program keeps all lines in a file. A question is a command
# of sed.
serve() { # QUERY
	local exports
	exports=$(raft-cluster up ${SAFE:+-s} -n 3 -o "$STEADY --query='$1'" -- \
		sh -c 'while IFS= read -r l; do echo "$l" >>all; echo ok; done') ||
		return
	eval "$exports"
}

# Ask member ID; what follows are curl's options and the URL's end.
ask() { # ID END [OPTION...]
	curl -sS "${@:3}" "$(url_of "$1")/v1/query$2"
}

@test "query: every member's program knows at once what was acknowledged" {
	local i id count
	count=$(rounds 20 6)
	serve 'sed -n "$(cat)" all'
	for i in $(seq "$count"); do
		raft-append --print=none "line $i"
		id=$((1 + i % 3))
		[ "$(ask "$id" '?q=$p')" = "line $i" ]
	done
	[ "$(ask 1 '' --data-binary '2,3p')" = $'line 2\nline 3' ]
	ask 2 '?q=1p&level=stale' -i | grep -q '^Raft-Level: stale'
	# Questions are no entries.
	[ "$(raft-dump --raw | wc -l)" -eq "$count" ]
}

@test "query: what a command says when it fails is the detail" {
	serve 'cat >&2; exit 3'
	run -0 ask 1 '?q=no%20such%20table' -w '%{http_code}'
	[[ "$output" == *"no such table"*500 ]]
}

@test "query: slow questions delay no entries, and clients that leave make room" {
	local asks=()
	serve 'sh -s'
	for _ in {1..8}; do
		asks+=("$(url_of 1)/v1/query")
	done
	curl -s -Z --parallel-immediate -d 'echo >>begun; sleep 1000' "${asks[@]}" 3>&- &
	wait_for eval '[ "$(wc -l <"$RAFT_CLUSTER_DIR/1/program/begun")" -eq 8 ]'
	run -0 raft-append a
	kill "$!"
	wait "$!" || true
	[ "$(ask 1 '' -d 'echo yes')" = yes ]
	# A stop waits for none of them.
	run -0 timeout 60 raft-cluster down
}

@test "query: a minority refuses, but tells what it has" {
	local leader
	serve 'cat all'
	raft-append --print=none a
	leader=$(leader_id)
	raft-cluster kill $((1 + leader % 3))
	raft-cluster kill $((1 + (leader + 1) % 3))
	run -0 ask "$leader" '?q=' -w '%{http_code}'
	[[ "$output" == *no-leader*503 ]]
	[ "$(ask "$leader" '?q=&level=stale')" = a ]
}

@test "query: who may read may ask, also with a body" {
	local end by
	SAFE=1 serve 'cat all; cat'
	raft-append --print=none a
	raft-cert client -q --scope=read "$RAFT_TLS" bob
	by=(--cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/bob/cert.pem"
		--key "$RAFT_TLS/bob/key.pem" --data-binary b)
	end=$(url_of 2 | sed 's/^http:/https:/')/v1
	[ "$(curl -sS "${by[@]}" "$end/query")" = $'a\nb' ]
	[[ "$(curl -sS "${by[@]}" "$end/log")" == *"this needs append"* ]]
}
