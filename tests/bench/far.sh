#!/bin/sh
# far.sh - three members that are 25 ms from one another; for row.sh
# shellcheck disable=SC2154 # work and delay are row.sh's.

# A member is known by a port at which all that it gets is late.
far_cluster() {
	base=$(shuf -n 1 -i 20000-32000)
	"$delay" 25 "$((base + 1))" "$((base + 11))" "$((base + 2))" \
		"$((base + 12))" "$((base + 3))" "$((base + 13))" &
	pids=$! list='' RAFT_ENDPOINTS=''
	trap end_own EXIT
	trap 'exit 130' INT TERM
	for id in 1 2 3; do
		url=127.0.0.1:$((base + id))
		list=$list${list:+,}$id=$url
		RAFT_ENDPOINTS=$RAFT_ENDPOINTS${RAFT_ENDPOINTS:+,}$url
	done
	export RAFT_ENDPOINTS
	for id in 1 2 3; do
		raft-node serve -D "$work/own$id" --id="$id" --cluster="$list" \
			-l "127.0.0.1:$((base + 10 + id))" \
			>"$work/own$id.trace" 2>&1 &
		pids="$pids $!"
	done
	raft-status --wait=leader -t 30s >/dev/null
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
