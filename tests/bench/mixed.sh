#!/bin/sh
# mixed.sh - raft-ship and small writes beside each other; for row.sh
# shellcheck disable=SC2154 # work and row are row.sh's.

# Each of these starts other clients, and adds their pids to $others.

start_consumer() {
	raft-each -k logs/beside -g all --batch=10000 -- cat >/dev/null &
	others="$others $!"
}

# Shippers that follow a file each, which grows by five lines a second.
start_shippers() { # COUNT
	for i in $(seq "$1"); do
		: >"$work/own-log$i"
		raft-ship -f -k "logs/slow$i" --state="$work/own-state$i" \
			"$work/own-log$i" &
		others="$others $!"
	done
	while sleep 0.2; do
		for i in $(seq "$1"); do echo line >>"$work/own-log$i"; done
	done &
	others="$others $!"
}

end_others() {
	for pid in $others; do
		{ kill -9 "$pid"; wait "$pid"; } 2>/dev/null || :
	done
	others=''
}

ship_rate() { # NAME
	start=$(now)
	raft-ship -k "logs/$1" --state="$work/own-$1" "$work/lines"
	quotient "$count" "$(now) - $start"
}

# The rate of raft-ship beside the clients that START starts; the floor is its
# rate alone.
ship_beside() { # LINES START [ARG...]
	# shellcheck disable=SC2034 # pids is for lib.sh.
	count=$1 others='' pids=''
	shift
	[ -z "${rtt_ms-}" ] || far_cluster
	trap 'end_others; end_own' EXIT
	log_lines "$count" >"$work/lines"
	raft-append first >/dev/null # The members connect to one another.
	alone=$(ship_rate alone)
	"$@"
	sleep 2
	beside=$(ship_rate beside)
	print_value "$row" entries/s "$beside" "$alone"
}
