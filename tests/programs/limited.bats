#!/usr/bin/env bats
#
# A client that is limited to some keys gets no byte of another's entry through a queue.
# limited.py has the property; SEED repeats its choices.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Start members with certificates, and the client `web', which has web/*.
start() { # COUNT [OPTION...]
	SAFE=1 cluster_start "$@"
	raft-cert -q client "$RAFT_TLS" web --keys='web/*'
	at=$(url_of 1)
	at=https://${at#*://}/v1
}

web() { # COMMAND [ARG...]
	RAFT_TLS=$RAFT_TLS/web "$@"
}

# Print the status of a request of that client.
status_for() { # CLIENT CURL-OPTION...
	curl -sS -o reply -w '%{http_code}' --cacert "$RAFT_TLS/ca.pem" \
		--cert "$RAFT_TLS/$1/cert.pem" --key "$RAFT_TLS/$1/key.pem" "${@:2}"
}

search() { # EPISODES
	local urls
	mapfile -t urls < <(sed 's/.* //' "$RAFT_CLUSTER_DIR/members")
	python3 "$BATS_TEST_DIRNAME/limited.py" --seed="${SEED:-$RANDOM}" --episodes="$1" \
		--admin="$RAFT_TLS/member-1" --limited="$RAFT_TLS/web" "${urls[@]}"
}

@test "limited: no random request gets a byte of another's entry" {
	start 1 '--keep=db/1*=30d'
	search 300
}

@test "limited: nor does a request that a follower passes on" {
	start 3 "$STEADY"
	lead_by 1
	search "$(rounds 100 30)"
}

@test "limited: a failed key does not make another's entry a job" {
	local secret
	start 1
	secret=$(raft-append -k db/password hunter2)
	web raft-append -k web/jobs mine
	web raft-each -q -g web/g -k web/jobs --arg --drain true
	web raft-append -k "web/g/failed/$secret" x
	web raft-each -g web/g --drop "$secret"
	prints_nothing web raft-each -q -g web/g --list -J
	run -8 web raft-each -g web/g --list "$secret"
	[[ $output == *"job $secret of the group web/g has a key that the client lacks"* ]]
	raft-each -g web/g --list -J "$secret" | holds '.state == "cancelled" and .data == null'
}

@test "limited: a client cannot write the leader's keys of a group that does not exist yet" {
	local key
	start 1
	for key in @each/web/g @each-selection/web/g @each-{job,retry}/web/g/1 @each/@workers/web/g/w; do
		[ "$(status_for web -X PUT -d x "$at/keys/$key?reserved")" = 403 ]
		holds ".detail == \"only the leader writes $key\"" <reply
		[ "$(status_for web -d x "$at/later?reserved&in=1s&key=$key")" = 403 ]
	done
	for key in @each-job/web/g/{paused,warn-after,succeeded}; do
		[ "$(status_for web -X PUT -d 1 "$at/keys/$key?reserved")" = 200 ]
	done
}

@test "limited: after --new-key, the jobs of the old key stay with that key" {
	local waiting cancelled
	start 1
	raft-cert -q client "$RAFT_TLS" both --keys='web/*,db/jobs'
	waiting=$(raft-append -k db/jobs secret1)
	expect_status 1 raft-each -g web/g -k db/jobs --arg --drain false
	raft-each -g web/g --retry
	cancelled=$(raft-append -k db/jobs secret2)
	raft-each -g web/g --cancel "$cancelled"
	raft-each -g web/g --pause
	[ "$(status_for both -X POST "$at/workers/web/g?key=web/jobs&new_key&ttl=3s")" = 200 ]
	raft-each -g web/g --resume
	prints_nothing web raft-each -q -g web/g --list -J
	run -8 web raft-each -g web/g --list "$cancelled"
	[ "$(status_for both "$at/jobs/web/g?index=$cancelled")" = 200 ]
	holds '.data == "secret2" and .key == "db/jobs"' <reply
	run -125 web raft-each -g web/g -k web/jobs --newline --drain cat
	[[ $output == *"job $waiting of the group web/g has a key that the client lacks"* ]]
	[[ $output != *secret* ]]
	run -0 raft-each --tls="$RAFT_TLS/both" -q -g web/g -k web/jobs --newline --drain cat
	[ "$output" = secret1 ]
}

@test "limited: a client reads its failed job after the job's entry is forgotten" {
	local mine other
	start 1
	mine=$(raft-append -k web/jobs mine) other=$(raft-append -k db/jobs secret)
	expect_status 1 raft-each -g web/g -k web/jobs --arg --drain false
	expect_status 1 raft-each -g web/h -k db/jobs --arg --drain false
	repeat_after 7 raft-forget --yes -q --before=$((other + 1))
	[ "$(web raft-dump --latest -k 'web/*' --raw | paste -sd,)" = mine,mine ]
	web raft-each -g web/g --failed -J | holds ".index == $mine and .data == \"mine\""
	run -8 web raft-dump --latest -k 'web/h/failed/*'
	[[ $output == *'web lacks keys that the group web/h works on'* ]]
	web raft-each -g web/g --retry
	[ "$(web raft-each -q -g web/g -k web/jobs --newline --drain cat)" = mine ]
}

@test "limited: a group on the failed jobs of another needs the keys of those jobs" {
	start 1
	raft-cert -q client "$RAFT_TLS" named --keys='web/h/failed/*,dead,dead/*'
	raft-append -k db/jobs secret
	expect_status 1 raft-each -g web/h -k db/jobs --arg --drain false
	expect_status 1 raft-each -g web/dead -k 'web/h/failed/*' --arg --drain false
	prints_nothing web raft-dump -q -k 'web/*' --raw
	prints_nothing web raft-each -q -g web/dead --failed -J
	[ "$(raft-each --tls="$RAFT_TLS/named" -q -g dead -k 'web/h/failed/*' --newline --drain cat)" = secret ]
}
