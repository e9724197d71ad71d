#!/bin/sh
# busy.sh - the rows with costly clients, long logs and crowds; for row.sh
# shellcheck disable=SC2154 # work, here, row and metered are row.sh's.

print_value() { # ROW UNIT VALUE [FLOOR [ERRORS]]
	jq -nc --arg row "$1" --arg unit "$2" --argjson value "$3" \
		--argjson floor "${4:-null}" --argjson errors "${5:-0}" \
		'{row: $row, unit: $unit, value: $value, floor: $floor, errors: $errors}
		| if .floor then .ratio = .value / .floor else . end'
}
quotient() { # DIVIDEND DIVISOR
	awk "BEGIN { print ($1) / ($2) }"
}

# A cluster whose passes are timed, and whose members have 1 GiB of address space.
metered_cluster() { # RAFT-CLUSTER-OPTION...
	trap 'raft-cluster kill -d "$work/c" all; rm -f "$work/slow"' EXIT
	METERED=$work LD_PRELOAD=$metered prlimit --as=1073741824 \
		raft-cluster up -d "$work/c" "$@" >"$work/env"
	# shellcheck disable=SC1091
	. "$work/env"
}
reactor_us() { # ID
	awk '{ printf "%.0f\n", $1 / 1000 }' "/proc/$(pid_of "$1")/schedstat"
}
term() {
	raft-status -J | jq -s 'map(.status.term) | max'
}
requests() {
	for id in $(ids); do
		curl -fsS "$(url_of "$id")/metrics"
	done | awk '/^raftkit_http_requests_total/ && !/v1.peer/ { n += $NF } END { print n + 0 }'
}
witness() {
	ids | tail -n 1
}
connections() {
	awk '/^Tcp: [0-9]/ { print $7 }' /proc/net/snmp
}

# The longest pass of any member during COMMAND. Errors are elections. The row fails if
# a member ends.
longest_pass() { # COMMAND [ARG...]
	before=$(term)
	sleep 3
	: >"$work/passes"
	"$@" >&2
	raft-append -t 60s last >/dev/null
	raft-status --wait=healthy -t 60s >/dev/null
	print_value "$row" ms "$(echo 1 | sort -n - "$work/passes" | tail -n 1)" null \
		"$(($(term) - before))"
}
run_hog() { # leader|follower|witness HOG-ARGUMENT...
	url=$(url_of "$("$1")")
	shift
	python3 "$here/hog.py" "https://${url#*://}" "$@"
}

# That beside hog.py at one member.
hog() { # leader|follower|witness KEYS HOG-ARGUMENT...
	if [ "$1" = witness ]; then metered_cluster -s -w; else metered_cluster -s; fi
	seq "$2" | awk '{ printf "k/%d=%050d\n", $1, $1 }' |
		raft-append -K = -t 60s --print=none
	role=$1
	shift 2
	longest_pass run_hog "$role" "$@"
}

# The same with a client that has 50 patterns, and uses the last one.
hog_limited() { # HOG-ARGUMENT...
	metered_cluster -s
	raft-cert client --scope=append --keys="$(seq -f 'big/x%g*,' 49 | tr -d '\n')big/*" \
		"$RAFT_TLS" some >&2
	export HOG_TLS="$RAFT_TLS/some"
	longest_pass run_hog leader "$@"
}

# The same with the largest entries.
hog_large() { # HOG-ARGUMENT...
	metered_cluster -s -o --max-entry-bytes=8MiB
	longest_pass run_hog leader "$@"
}

# Write COUNT keys of raftkit's programs. KEY has a %.0f for their number.
records() { # COUNT KEY DATA
	url=$(url_of "$(leader)")
	seq -f "$2	$3" "$1" | split -l 50000 - "$work/records."
	for file in "$work"/records.*; do
		curl -fsS --retry 9 --cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/cert.pem" \
			--key "$RAFT_TLS/key.pem" --data-binary "@$file" -o /dev/null \
			"https://${url#*://}/v1/keys?reserved=1&split=lines&separator=%09"
		rm "$file"
	done
}

# Each change of a kind of record makes the member list all of that kind again.
survey_and_forget() {
	for _ in 1 2 3; do
		for folder in once lock each; do records 1 "@$folder/%.0f" '1 next=1'; done
		records 1 '1/failed/%.0f' x
		raft-status --work -t 300s >/dev/null || [ $? -eq 1 ]
	done
	run_hog leader post 20 '/v1/keys/state?ID=none' byte
	raft-forget --yes --force -t 300s --before=2
}

# The longest pass while the work is shown, a lock is searched, and an entry is
# forgotten. There are so many jobs, locks, groups, and jobs that are set aside.
hog_records() { # JOBS LOCKS GROUPS FAILED
	metered_cluster -s
	raft-append first >/dev/null
	records "$1" '@once/%.0f' 'done web1 status=0 try=1 since=2026-01-01T00:00:00.000Z'
	records "$2" '@lock/%.0f' 'web1 1'
	records "$3" '@each/%.0f' '1 next=1'
	records "$4" '1/failed/%.0f' x
	longest_pass survey_and_forget
}

# The longest pass while a token is issued beside so many others, and a member joins.
hog_tokens() { # TOKENS
	metered_cluster -s
	for id in $(ids); do cp "$RAFT_TLS/ca-key.pem" "$RAFT_TLS/member-$id"; done
	seq "$1" | awk '{ printf "%064x append host-%d\n", $1, $1 }' >>"$RAFT_TLS/tokens"
	raft-cert token "$RAFT_TLS" first >/dev/null
	sleep 10
	longest_pass issue_and_join
}
issue_and_join() {
	raft-cert token "$RAFT_TLS" second >/dev/null
	raft-member invite 4 127.0.0.1:1 | raft-cert join "$work/c/joined"
	sleep 10
}

# The longest pass while so many leases expire together.
hog_leases() { # LEASES
	metered_cluster -s
	seq -f '%0250g=x' "$1" | raft-append -K = --ttl=8s --print=none
	longest_pass sleep 10
}

# The longest pass while entries of a megabyte are erased.
hog_erasure() { # ENTRIES
	metered_cluster -s -o --sign-head=1s
	seq -f %01000000g "$1" | raft-append -t 60s >"$work/indexes"
	sleep 10
	longest_pass erase_all
}
erase_all() {
	xargs raft-forget --yes -t 300s --erase <"$work/indexes"
	raft-dump -t 300s -n 1 >/dev/null
}

# The longest pass while a sound worker runs jobs that are on their last try, beside the idle
# workers of a failing host.
hog_last_tries() { # JOBS WORKERS
	metered_cluster
	cd "$work" || return
	make_last_tries "$@"
	longest_pass succeed_singly 500
	kill "$idle"
}

# The longest pass while clients wait for a job, other keys are written, and that job succeeds.
hog_awaits() { # CLIENTS
	metered_cluster
	raft-each -q -g g -k jobs --drain --no-newline -- true
	longest_pass await_and_succeed "$1" "$(raft-append -k jobs x)"
}
await_and_succeed() { # CLIENTS JOB
	python3 "$here/hog.py" "$(url_of "$(leader)")" get "$1" "/v1/jobs/g?index=$2&wait=30s" 15 &
	sleep 5
	put_other_keys 2000
	raft-each -q -g g -k jobs --drain --no-newline -- true
	wait $!
}

# The longest pass while a group with so many failed jobs is removed.
hog_removal() { # JOBS
	metered_cluster
	cd "$work" || return
	fail_jobs "$1" no_retry
	longest_pass raft-each -g g --remove
	raft-dump --latest -k '@each-job/*' >left
	[ ! -s left ]
}

# New connections for each answer, while the members are 25 times slower. Errors are
# appends without an answer.
storm() { # CLIENTS APPENDS
	metered_cluster -s -o '--heartbeat-interval=1s --election-timeout-min=10s
		--election-timeout-max=11s'
	url=$(raft-status --leader -t 60s)
	raft-append -t 60s first >/dev/null
	touch "$work/slow"
	before=$(connections)
	answers=$(for _ in $(seq "$1"); do
		seq "$2" | raft-append -t 25s -w 1 -e "$url,$RAFT_ENDPOINTS" &
	done | wc -l)
	print_value "$row" connections "$(quotient "$(connections) - $before" "$answers")" \
		null "$(($1 * $2 - answers))"
}

search_ms() { # RAFT-DUMP-OPTION...
	before=$(reactor_us 1)
	raft-dump -t 300s --raw "$@" >"$work/found"
	[ "$(cat "$work/found")" = rare ]
	quotient "$(reactor_us 1) - $before" 1000
}

# The reactor's time to find the last entry by its key, and by its author. The floor
# is the first search after a restart, which reads the whole history. Then a new
# group finds that entry.
rare() { # ENTRIES
	metered_cluster -s -n 1
	lines "$1" | raft-append -k usual -t 60s --print=none
	raft-cert token --scope=append "$RAFT_TLS" visitor >"$work/token"
	raft-cert send "$RAFT_TLS" >&2
	raft-append --cacert="$RAFT_TLS/ca.pem" --tls= --token-file="$work/token" \
		-k rare rare >/dev/null
	raft-snapshot take -t 300s >/dev/null
	raft-cluster restart 1
	raft-dump -t 300s --latest -k rare >/dev/null
	floor=$(search_ms -k rare)
	print_value "$row-key" ms "$(search_ms -k rare)" "$floor"
	print_value "$row-by" ms "$(search_ms --by=visitor)" "$floor"
	raft-cluster restart 1
	start=$(now)
	[ "$(raft-each -k rare -g new --drain --no-newline -- cat)" = rare ]
	print_seconds "$row-group" "$start" "$(now)"
}

# Requests of clients for each hand-over of a lock. Errors are waiters that did not
# get it.
herd() { # WAITERS
	: >"$work/got"
	raft-lock L -- sh -c "touch $work/held; until [ -e $work/go ]; do sleep 0.1; done" &
	until [ -e "$work/held" ]; do sleep 0.1; done
	for _ in $(seq "$1"); do
		raft-lock -t 60s L -- echo >>"$work/got" &
	done
	sleep 20
	before=$(requests)
	touch "$work/go"
	wait
	print_value "$row" requests "$(quotient "$(requests) - $before" "$1")" null \
		"$(($1 - $(wc -l <"$work/got")))"
	rm "$work/held" "$work/go"
}

# A member with so many tokens more, in the directory $work/NAME.
token_cluster() { # NAME TOKENS
	eval "$(raft-cluster up -s -n 1 -d "$work/$1")"
	raft-cert token "$RAFT_TLS" first >/dev/null 2>&1
	seq "$2" | awk '{ printf "%064x append host-%d\n", $1, $1 }' >>"$RAFT_TLS/tokens"
	raft-cert token "$RAFT_TLS" last >"$work/$1.token" 2>/dev/null
}
token_read_us() { # NAME
	eval "$(raft-cluster env -d "$work/$1")"
	url=$(raft-status --leader) before=$(reactor_us 1)
	curl -fsS --cacert "$RAFT_TLS/ca.pem" -H "Authorization: Bearer $(cat "$work/$1.token")" \
		"https://${url#*://}/v1/log/1#[1-1000]" >/dev/null
	quotient "$(reactor_us 1) - $before" 1000
}

# The reactor's time for a read with a token. The floor is the same with two tokens.
# They take turns.
tokens() { # TOKENS
	trap 'for c in few many; do raft-cluster kill -d "$work/$c" all; rm -r "${work:?}/$c"; done' EXIT
	token_cluster few 0
	token_cluster many "$1"
	for _ in $(seq 15); do
		floor=$(token_read_us few)
		value=$(token_read_us many)
		print_value "$row" us "$value" "$floor"
	done
}

refused() { # COMMAND [ARG...]
	if "$@" >/dev/null 2>&1; then return 1; fi
}

# The time in which a new group sets jobs aside while keys, leases and sessions are at
# their limits. The floor is the same before. Errors: no warning, or --resume fails.
full() { # JOBS
	seq "$1" | raft-append -k jobs --print=none
	seq 3 | raft-append --resume="$work/resume" --print=none
	start=$(now)
	raft-each -k jobs -g before --drain --no-newline -- false 2>/dev/null || :
	floor=$(quotient "$(now) - $start" 1)
	seq 11000 | sed 's|.*|lease/&=x|' >"$work/lines"
	refused raft-append -K = --ttl=1h -w 100 <"$work/lines"
	seq 1100000 | sed 's|.*|k/&=x|' >"$work/lines"
	refused raft-append -K = -w 1000 <"$work/lines"
	seq 10001 | sed "s|.*|next\\nurl $(url_of "$(leader)")/v1/log\\ndata x\\n\
header \"Idempotency-Key: s&/1\"|" | sed 1d | curl -fsS -K - >/dev/null
	errors=0
	refused raft-status --check || errors=$((errors + 1))
	start=$(now)
	raft-each -k jobs -g after --drain --no-newline -- false 2>/dev/null || :
	took=$(quotient "$(now) - $start" 1)
	[ "$(raft-each -g after --failed | wc -l)" -ge "$1" ]
	seq 5 | raft-append --resume="$work/resume" --print=none || errors=$((errors + 1))
	print_value "$row" s "$took" "$floor" "$errors"
	rm "$work/resume"
}
