#!/bin/sh
# etcd.sh - three members of etcd under the load of a row; for row.sh
# shellcheck disable=SC2154 # work and etcd_client are row.sh's, behind is far.sh's.

etcd_tls_options() { # DIRECTORY
	for side in -- --peer-; do
		printf '%s\n' "${side}cert-file=$1/cert.pem" "${side}key-file=$1/key.pem" \
			"${side}trusted-ca-file=$1/ca.pem" "${side}client-cert-auth"
	done
}
etcd_url() { # OFFSET
	echo "http${RAFT_TLS:+s}://127.0.0.1:$((base + $1))"
}

etcd_start() { # ID...
	for id; do
		tls=${RAFT_TLS:+$(etcd_tls_options "$RAFT_TLS/member-$id")}
		# shellcheck disable=SC2086 # Options are words.
		etcd --name "$id" --data-dir "$work/own$id" \
			--listen-client-urls "$(etcd_url $((behind + id)))" \
			--advertise-client-urls "$(etcd_url "$id")" \
			--listen-peer-urls "$(etcd_url $((behind + 10 + id)))" \
			--initial-advertise-peer-urls "$(etcd_url $((10 + id)))" \
			--initial-cluster "$peers" $tls ${options-} \
			>>"$work/own$id.log" 2>&1 &
		echo $! >"$work/own$id.pid"
	done
	pids=$(cat "$work"/own*.pid)
}
etcd_kill() { # ID...
	for id; do
		pid=$(cat "$work/own$id.pid")
		kill -9 "$pid"
		wait "$pid" 2>/dev/null || :
	done
}

# Its settings are its own, as ours are, but for $options.
etcd_cluster() {
	base=$(shuf -n 1 -i 20000-32000)
	# shellcheck disable=SC2034 # pids is for lib.sh.
	pids='' urls='' peers=''
	trap end_own EXIT
	trap 'exit 130' INT TERM
	start_delay 1 2 3 11 12 13
	for id in 1 2 3; do
		urls="$urls $(etcd_url "$id")"
		peers=$peers${peers:+,}$id=$(etcd_url $((10 + id)))
	done
	etcd_start 1 2 3
	for url in $urls; do
		ask "$url/health" -o "$work/said" --retry 30 --retry-delay 1 \
			--retry-all-errors || {
			tail -n 3 "$work"/own*.log >&2
			exit 1
		}
	done
}

etcd_load() { # [http] CLIENTS BATCH BYTES
	etcd_cluster
	etcd_measure "$@"
}
# shellcheck disable=SC2086 # Words.
etcd_read() { # [follower] read|stale CLIENTS BATCH BYTES
	etcd_cluster
	"$etcd_client" 16 125 100 100000 $urls >"$work/json"
	etcd_measure "$@"
}
# shellcheck disable=SC2086 # Words.
etcd_measure() { # [follower] [http|read|stale] CLIENTS BATCH BYTES
	measure_own "$etcd_client" "$@" "$LENGTH" $urls
}
