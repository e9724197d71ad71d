#!/bin/sh
# row.sh - measure one row of the benchmark in the cluster of the environment
#
# Prints JSON lines: `value` in `unit`, beside the `floor` of the same kind.
# Is called by bench.sh: row.sh DIRECTORY PART [ARG...]
set -eu

work=$1 part=$2
shift 2
here=$(dirname "$0")
for part_of_it in lib print read loop life far crowds busy etcd etcd_life short pipe mixed logs nats work; do
	# shellcheck disable=SC1090
	. "$here/$part_of_it.sh"
done

# raft-bench against its own floor; then without, for what reaches the disk.
load() { # RAFT-BENCH-OPTION...
	usage >"$work/before"
	raft-bench -J -d "$LENGTH" --floor="$work" "$@" >"$work/json"
	usage >"$work/after"
	bytes=$(disk_bytes)
	entries=$(raft-bench -J -d 2s "$@" | jq .entries)
	print_load "$row" "$(($(disk_bytes) - bytes))" "$entries"
}

# raft-append from a pipe; the floor is one connection of 500 entries a time.
append() { # ENTRIES
	lines "$1" | cat >"$work/lines"
	usage >"$work/before"
	start=$(now)
	raft-append --print=none <"$work/lines"
	end=$(now)
	usage >"$work/after"
	print_rate "$row" "$1" "$start" "$end" "$(floor_rate -c 1 --batch=500)"
}

# Threads that each wait for their entry in one queue. The floor is raft-bench with
# as many clients. They take turns, a second at a time.
# shellcheck disable=SC2154 # bench.sh exports the client.
threads() { # THREADS
	for _ in 1 2 3 4 5; do
		rate=$("$threads_client" "$1" 1s)
		raft-bench -J -d 1s -c "$1" >"$work/json"
		jq -c --arg row "$row" --argjson rate "$rate" '{row: $row,
			unit: "entries/s", value: $rate, floor: .rate}
			| .ratio = .value / .floor' "$work/json"
	done
}

# Jobs of 10 ms, done by WORKERS processes with SLOTS commands each. The floor is
# xargs with as many commands at a time. $QUEUE_JOBS replaces JOBS.
queue() { # JOBS WORKERS SLOTS [SECONDS]
	count=${QUEUE_JOBS:-$1}
	yes "${4:-0.01}" | head -n "$count" >"$work/lines"
	raft-append -k jobs --print=none <"$work/lines"
	start=$(now)
	xargs -n 1 -P "$(($2 * $3))" sleep <"$work/lines"
	floor=$(echo "$(now) $start" | awk '{ print $1 - $2 }')
	start=$(now)
	seq "$2" | xargs -P "$2" -I{} \
		raft-each -k jobs -g workers -j "$3" --drain --no-newline -- sleep "${4:-0.01}"
	print_seconds "$row" "$start" "$(now)" "$floor"
}

far_queue() { # JOBS WORKERS SLOTS SECONDS
	far_cluster
	queue "$@"
}

# How long an entry takes beside a bulk load; the floor is what it takes alone.
crowd() { # CLIENTS [RAFT-APPEND-OPTION...]
	clients=$1
	shift
	raft-bench -J -d "$LENGTH" -c "$clients" >"$work/alone"
	yes "$(printf '%0100d' 0)" | raft-append --print=none "$@" 2>/dev/null &
	sleep 0.5
	raft-bench -J -d "$LENGTH" -c "$clients" >"$work/json"
	kill -9 "$!"
	jq -c --arg row "$row" --slurpfile alone "$work/alone" '{row: $row,
		unit: "ms", value: .p50_ms, floor: $alone[0].p50_ms, p50_ms,
		p99_ms, errors} | .ratio = .value / .floor' "$work/json"
}

# A cluster for each size, side by side; once all are filled the same load on one
# after the other, there and back, as a machine is not always equally fast.
grow() { # [SIZE...]
	if [ $# -gt 0 ]; then
		mkdir -p "$work/c"
		size=$1
		shift
		sizes="${sizes:-} $size" raft-cluster run -d "$work/c/$size" \
			-- sh "$0" "$work" grow "$@"
		return
	fi
	name=$row back=
	for size in $sizes; do
		eval "$(raft-cluster env -d "$work/c/$size")"
		fill "$size"
		back="$size $back"
	done
	# The last snapshots are not of the load.
	sleep 2
	sync -f "$work"
	for size in $sizes $back; do
		eval "$(raft-cluster env -d "$work/c/$size")"
		row=$name-$size
		load -c 64
	done
}

# How much the resident memory of the only member grows by idle connections.
# shellcheck disable=SC2154 # bench.sh exports the client.
idle() { # CONNECTIONS
	fill 1
	bytes=$("$idle_client" "$(pid_of 1)" "$1")
	jq -nc --arg row "$row" --argjson bytes "$bytes" \
		'{row: $row, unit: "MB", value: ($bytes / 1e6)}'
}

# shellcheck disable=SC2154 # bench.sh exports the client.
libraft_load() { # CLIENTS BATCH BYTES
	mkdir "$work/own"
	"$libraft_client" "$work/own" "$(shuf -n 1 -i 20000-32000)" "$@" \
		"$LENGTH" >"$work/json"
	rm -rf "$work/own"
	jq -c --arg row "$row" '{row: $row, unit: "entries/s", value: .rate,
		p50_ms, p99_ms}' "$work/json"
}

# Members and clients 25 ms from every member. The floor is what as many
# clients can do that wait for one round trip to the leader, and it for one to
# another member.
wan() { # RAFT-BENCH-OPTION...
	with_rtt 50 far_cluster
	raft-bench -e "$RAFT_ENDPOINTS" -J -d "$LENGTH" "$@" >"$work/json"
	end_own
	jq -c --arg row "$row" '{row: $row, unit: "entries/s", value: .rate,
		floor: (.clients * .batch / 0.1), p50_ms, p99_ms, errors} |
		.ratio = .value / .floor' "$work/json"
}

links() { # PART [ARG...]
	bash "$here/links.bash" "$work/c" "$@"
}

"$part" "$@"
