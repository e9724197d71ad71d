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

# The longest pass of any member beside hog.py at one of them. Errors are elections.
# The row fails if a member ends.
hog() { # leader|follower|witness KEYS HOG-ARGUMENT...
	if [ "$1" = witness ]; then metered_cluster -s -w; else metered_cluster -s; fi
	seq "$2" | awk '{ printf "k/%d=%050d\n", $1, $1 }' |
		raft-append -K = -t 60s --print=none
	url=$(url_of "$("$1")") before=$(term)
	shift 2
	sleep 3
	: >"$work/passes"
	python3 "$here/hog.py" "https://${url#*://}" "$@" >&2
	raft-append -t 60s last >/dev/null
	raft-status --wait=healthy -t 60s >/dev/null
	print_value "$row" ms "$(echo 1 | sort -n - "$work/passes" | tail -n 1)" null \
		"$(($(term) - before))"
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
	[ "$(raft-each -k rare -g new --drain -- cat)" = rare ]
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
		"https://${url#*://}/v1/log/1?n=[1-1000]" >/dev/null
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
	raft-each -k jobs -g before --drain -- false 2>/dev/null || :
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
	raft-each -k jobs -g after --drain -- false 2>/dev/null || :
	took=$(quotient "$(now) - $start" 1)
	[ "$(raft-each -g after --failed | wc -l)" -ge "$1" ]
	seq 5 | raft-append --resume="$work/resume" --print=none || errors=$((errors + 1))
	print_value "$row" s "$took" "$floor" "$errors"
	rm "$work/resume"
}
