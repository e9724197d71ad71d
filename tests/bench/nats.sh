#!/bin/sh
# nats.sh - the lines of pipe.sh in three servers of NATS JetStream; for row.sh
# shellcheck disable=SC2154 # work and nats_client are row.sh's, count is pipe.sh's.

# PART with servers that sync each write before they acknowledge it.
with_sync() { # PART [ARG...]
	sync_interval=always
	"$@"
}

# A server's name is its address, so that a client can connect to the leader.
nats_config() { # ID
	tls="tls { verify: true, ca_file: '$RAFT_TLS/ca.pem'
		cert_file: '$RAFT_TLS/member-$1/cert.pem'
		key_file: '$RAFT_TLS/member-$1/key.pem' }"
	cat <<-end
		server_name: '127.0.0.1:$((base + $1))'
		listen: '127.0.0.1:$((base + $1))'
		jetstream { store_dir: '$work/own$1'${sync_interval:+, sync_interval: $sync_interval} }
		$tls
		cluster {
			name: bench
			listen: '127.0.0.1:$((base + 10 + $1))'
			routes: [$(seq -s , -f "'nats://127.0.0.1:%g'" $((base + 11)) $((base + 13)))]
			$tls
		}
	end
}

# Sets $url to the leader of a new stream.
nats_cluster() {
	base=$(shuf -n 1 -i 20000-32000) pids=''
	trap end_own EXIT
	trap 'exit 130' INT TERM
	for id in 1 2 3; do
		nats_config "$id" >"$work/own$id.conf"
		nats-server -c "$work/own$id.conf" >"$work/own$id.log" 2>&1 &
		pids="$pids $!"
	done
	for _ in $(seq 30); do
		sleep 1
		url=$(nats_run "127.0.0.1:$((base + 1))" create 2>"$work/own.log") && return
	done
	tail -n 3 "$work"/own*.log >&2
	exit 1
}

nats_run() { # URL create|write|COUNT
	"$nats_client" "$RAFT_TLS/ca.pem" "$RAFT_TLS/cert.pem" "$RAFT_TLS/key.pem" "$@"
}

nats_write() {
	pipe_input
	nats_cluster
	pipe_measure nats_run "$url" write
}

nats_read() {
	nats_write >/dev/null
	pipe_measure nats_run "$url" "$count"
	cmp "$work/lines" "$work/output" >&2
}
