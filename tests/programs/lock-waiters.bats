#!/usr/bin/env bats
#
# Waiters for a lock are woken one at a time, by their tickets.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

key_url() {
	echo "$(url_of "$(leader_id)")/v1/keys/k"
}

# Wait for the key's deletion, and then add the ticket to ./told.
await() { # TICKET
	curl -sS -o /dev/null -w "$1 %{http_code}\n" "$url?wait=30s&ticket=$1" >>told 3>&- &
}

has_waiters() { # URL COUNT
	curl -sS -o /dev/null -D - "$1?wait=1ms&ticket=999999" |
		grep "^Raft-Waiters: $(($2 + 1))."
}

take() { # TICKET
	curl -sS -o /dev/null -w '%{http_code}' -X PUT -d x "$url?if=0&ticket=$1"
}

has_lines() { # COUNT FILE
	[ "$(wc -l <"$2")" -eq "$1" ]
}

hold_lock() {
	raft-lock --ttl=60s L -- sh -c 'touch held; until [ -e go ]; do sleep 0.5; done' 3>&- &
	wait_for test -e held
}

key_requests() {
	curl -fsS "$(url_of 1)/metrics" |
		awk '/^raftkit_http_requests_total.*v1.keys/ { n += $NF } END { print n }'
}

@test "waiters: a new holder wakes none, and all are told if the key stays free" {
	local url ticket
	cluster_start 1
	url=$(key_url)
	[ "$(take new)" = 200 ]
	for ticket in 7 3 5 9 8 4 6; do await $ticket; done
	wait_for has_waiters "$url" 7
	curl -fsS -X PUT -d 'another holder' "$url"
	has_waiters "$url" 7
	curl -fsS -X DELETE "$url"
	wait
	[ "$(grep -c 404 told)" -eq 7 ]
	[ "$(curl -sS -o /dev/null -w '%{http_code}' "$url?ticket=0")" = 400 ]
}

@test "waiters: a free key is kept for a moment for the ticket that has lost" {
	local url begun_us
	cluster_start 1 --sync=off
	url=$(key_url)
	[ "$(take new)" = 200 ]
	[ "$(take 5)" = 412 ]
	begun_us=${EPOCHREALTIME/[.,]/}
	curl -fsS -X DELETE "$url" --next -fsS -X PUT -d x "$url?if=0&ticket=6"
	[ $((${EPOCHREALTIME/[.,]/} - begun_us)) -gt 450000 ]
	[ "$(take 5)" = 412 ]
}

@test "waiters: a hand-over takes a few requests, and all get the lock" {
	local before
	cluster_start 1 --sync=off
	hold_lock
	for _ in {1..30}; do raft-lock --ttl=60s L -- echo >>got 3>&- & done
	wait_for has_waiters "$(url_of 1)/v1/keys/@lock/L" 30
	before=$(key_requests) SECONDS=0
	touch go
	wait
	has_lines 30 got
	# Each also asks again every five seconds.
	[ $(($(key_requests) - before)) -le $((30 * (5 + SECONDS / 5))) ]
}

@test "waiters: a crowd in long polls outlives its leader" {
	cluster_start 3 --sync=off
	hold_lock
	for _ in {1..64}; do
		raft-lock --ttl=60s -t 12s L -- echo >>got 3>&- &
	done
	# Their second polls are long. Repeated at the new leader, they would
	# outlast their timeout.
	sleep 19
	raft-cluster kill leader
	sleep 17
	touch go
	wait
	has_lines 64 got
}
