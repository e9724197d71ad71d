#!/bin/sh
# far.sh - three members far from one another and from clients; for row.sh
# shellcheck disable=SC2154 # work and delay are row.sh's.

# PART with so long a round trip to each member of its own clusters.
with_rtt() { # MILLISECONDS PART [ARG...]
	rtt_ms=$1
	shift
	"$@"
}

# A member is known by the port $base + OFFSET, at which all that it gets and
# answers is late. It listens $behind ports above that.
start_delay() { # OFFSET...
	behind=0 ports=''
	[ "${rtt_ms-}" ] || return 0
	behind=20
	for offset; do
		ports="$ports $((base + offset)) $((base + behind + offset))"
	done
	# shellcheck disable=SC2086 # Words.
	"$delay" ${RAFT_TLS:+-c} "$((rtt_ms / 2))" $ports &
	# shellcheck disable=SC2034 # It is for end_own.
	delay_pid=$!
}

far_cluster() {
	base=$(shuf -n 1 -i 20000-32000)
	pids='' list='' RAFT_ENDPOINTS=''
	trap end_own EXIT
	trap 'exit 130' INT TERM
	start_delay 1 2 3
	for id in 1 2 3; do
		url=127.0.0.1:$((base + id))
		list=$list${list:+,}$id=$url
		RAFT_ENDPOINTS=$RAFT_ENDPOINTS${RAFT_ENDPOINTS:+,}$url
	done
	export RAFT_ENDPOINTS
	for id in 1 2 3; do
		raft-node serve -D "$work/own$id" --id="$id" --cluster="$list" \
			-l "127.0.0.1:$((base + behind + id))" \
			${RAFT_TLS:+--require-tls --tls="$RAFT_TLS/member-$id"} \
			>"$work/own$id.trace" 2>&1 &
		pids="$pids $!"
	done
	raft-status --wait=leader -t 30s >/dev/null
}

far_load() { # RAFT-BENCH-OPTION...
	far_cluster
	measure_own raft-bench -e "$RAFT_ENDPOINTS" -J -d "$LENGTH" "$@"
}

# The load on members that speak only TLS, so a client in clear text would fail.
# The floor is the same without TLS, in turns.
safe() { # RAFT-BENCH-OPTION...
	trap end_both EXIT
	trap 'exit 130' INT TERM
	raft-cluster up -d "$work/open" >"$work/env"
	raft-cluster up -s -o --require-tls -d "$work/safe" >"$work/env"
	for _ in 1 2 3; do
		for kind in open safe; do
			eval "$(raft-cluster env -d "$work/$kind")"
			raft-bench -J -d "$LENGTH" "$@" >>"$work/$kind.json"
		done
	done
	jq -cs --arg row "$row" --slurpfile open "$work/open.json" '
		def middle: sort | .[length / 2 | floor];
		{row: $row, unit: "entries/s", value: (map(.rate) | middle),
		floor: ($open | map(.rate) | middle),
		p50_ms: (map(.p50_ms) | middle), p99_ms: (map(.p99_ms) | middle),
		errors: (map(.errors) | add)} | .ratio = .value / .floor' \
		"$work/safe.json"
}

end_both() {
	for kind in open safe; do
		raft-cluster kill -d "$work/$kind" all || :
		rm -rf "${work:?}/$kind" "$work/$kind.json"
	done
}
