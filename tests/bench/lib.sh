#!/bin/sh
# lib.sh - what the rows of the benchmark are measured with; for row.sh
# shellcheck disable=SC2154 # work and row are row.sh's.

now() {
	date +%s.%N
}
ids() {
	cut -d ' ' -f 1 "$RAFT_CLUSTER_DIR/members"
}
url_of() { # ID
	sed -n "s/^$1 //p" "$RAFT_CLUSTER_DIR/members"
}
pid_of() { # ID
	cat "$RAFT_CLUSTER_DIR/$1.pid"
}
leader() {
	url=$(raft-status --leader -t 60s)
	sed -n "s|^\([0-9]*\) http://${url#*://}\$|\1|p" "$RAFT_CLUSTER_DIR/members"
}
follower() {
	id=$(leader)
	ids | grep -v "^$id\$" | head -n 1
}
others_than() { # ID
	sed -n "/^$1 /d; s/^.* //p" "$RAFT_CLUSTER_DIR/members" | paste -sd ,
}
# curl, but with https and the certificates of $RAFT_TLS if there are any.
ask() { # URL [CURL-OPTION...]
	if [ "${RAFT_TLS:-}" ]; then
		address=${1#*://}
		shift
		set -- "https://$address" --cacert "$RAFT_TLS/ca.pem" \
			--cert "$RAFT_TLS/cert.pem" --key "$RAFT_TLS/key.pem" "$@"
	fi
	curl -fs "$@"
}
applied() { # URL
	curl -fsS "$1/v1/status" | sed 's/.*"applied":\([0-9]*\).*/\1/'
}
until_applied() { # ID INDEX [SECONDS]; asks that often
	until [ "$(applied "$(url_of "$1")" 2>/dev/null || echo 0)" -ge "$2" ]
	do sleep "${3:-0.01}"; done
}

# Members that a row starts by itself: of $pids, with their files in $work/own*.
end_own() {
	for pid in $pids ${delay_pid-}; do
		{ kill -9 "$pid"; wait "$pid"; } 2>/dev/null || :
	done
	pids='' delay_pid=''
	rm -rf "$work"/own*
}

# Wait until the server that was started last has written TEXT to FILE.
await_line() { # FILE TEXT
	until grep -qs "$2" "$1"; do
		kill -0 "${pids##* }" || {
			tail -n 3 "$1" >&2
			exit 1
		}
		sleep 0.1
	done
}

cpu_seconds() { # PID...
	for pid; do sed 's/.*) //' "/proc/$pid/stat"; done |
		awk -v ticks="$(getconf CLK_TCK)" '{ n += $12 + $13 }
			END { print n / ticks }'
}

# A load on those members, and what it costs them. COMMAND prints JSON as
# raft-bench does.
# shellcheck disable=SC2086 # Words.
measure_own() { # COMMAND [ARG...]
	before=$(cpu_seconds $pids)
	"$@" >"$work/json"
	after=$(cpu_seconds $pids)
	rss=$(for pid in $pids; do cat "/proc/$pid/status"; done |
		awk '/^VmHWM/ && $2 > n { n = $2 } END { print n / 1000 }')
	end_own
	jq -c --arg row "$row" --argjson cpu "$before" --argjson to "$after" \
		--argjson rss "$rss" '{row: $row, unit: "entries/s",
		value: .rate, p50_ms, p99_ms, errors, rss_mb: $rss,
		cpu_s_per_1000: (($to - $cpu) / .entries * 1000)}' "$work/json"
}

# PART with mutual TLS in its own clusters; the files are as of raft-cluster -s.
with_tls() { # PART [ARG...]
	mkdir "$work/c"
	export RAFT_TLS="$work/c/tls"
	raft-cert new -q "$RAFT_TLS"
	for id in 1 2 3; do
		raft-cert member "$RAFT_TLS" "$id" 127.0.0.1 >/dev/null
	done
	"$@"
}

# So many lines of 100 bytes, and into the log with them.
lines() { # COUNT
	awk -v n="$1" 'BEGIN { for (i = 0; i < n; i++) printf "%0100d\n", i }'
}
fill() { # COUNT
	lines "$1" | raft-append -t 60s --print=none
}

# A web server's log of about 100 bytes a line: some clients and pages are frequent,
# and times, ids and sizes vary.
log_lines() { # COUNT
	awk -v count="$1" 'BEGIN {
		srand(1)
		n = split("items users orders search cart images reviews invoices", page)
		for (i = 0; i < count; i++) {
			t += rand() / 20
			client = int(rand() ^ 3 * 2000)
			printf "10.%d.%d.%d - - [12/Mar/2024:14:%02d:%02d +0000] ",
				client % 7, client % 199, client % 251, t / 60 % 60, t % 60
			printf "\"%s /api/v2/%s/%d HTTP/1.1\" %d %d %.3f\n",
				rand() < 0.8 ? "GET" : "POST", page[1 + int(rand() ^ 2 * n)],
				rand() ^ 2 * 100000, rand() < 0.95 ? 200 : 404,
				200 + rand() ^ 3 * 50000, rand() ^ 4
		}
	}'
}

# What the disk below the cluster has been given so far, by whomever: what
# /proc/PID/io counts is whole folios of the cache, however little is dirty.
disk_bytes() {
	sync -f "$work"
	disk=$(df --output=source "$work" | tail -n 1)
	awk -v disk="${disk##*/}" '$3 == disk { n = $10 }
		END { printf "%.0f\n", n * 512 }' /proc/diskstats
}

# What the members have used so far, as JSON: seconds of CPU, writes of the log
# and the most memory of one.
usage() {
	leads=$(leader)
	for id in $(ids); do
		pid=$(pid_of "$id")
		[ -e "/proc/$pid/stat" ] || continue
		printf '%s ' "$((id == leads))"
		sed 's/.*) //' "/proc/$pid/stat" | awk '{ printf "%d ", $12 + $13 }'
		awk '/^VmHWM/ { printf "%d ", $2 }' "/proc/$pid/status"
		ask "$(url_of "$id")/metrics" -S |
			awk '/^raftkit_log_write_seconds_count/ { print $2 }'
	done | awk -v ticks="$(getconf CLK_TCK)" '
	{ cpu += $2 / ticks; syncs += $4 }
	$1 { leader = $2 / ticks }
	$3 / 1000 > rss { rss = $3 / 1000 }
	END { printf "{\"cpu\":%f,\"leader\":%f,\"syncs\":%d,\"rss\":%f}\n",
		cpu, leader, syncs, rss }'
}

# The rate of a floor under a load of its own.
floor_rate() { # RAFT-BENCH-OPTION...
	raft-bench -J -d 2s --floor="$work" "$@" | jq .floor.rate
}

# Seconds to read a member's files from a cold cache.
cold_read() { # ID
	sync
	find "$RAFT_CLUSTER_DIR/$1" -type f \
		-exec dd if={} iflag=nocache count=0 status=none \;
	from=$(now)
	find "$RAFT_CLUSTER_DIR/$1" -type f -exec cat {} + >/dev/null
	echo "$(now) $from" | awk '{ print $1 - $2 }'
}
