#!/bin/sh
# logs.sh - what a sole member reads to find one log among many; for row.sh
# shellcheck disable=SC2154 # work and row are row.sh's.

quiet_log=logs/web7/nginx/audit.log
sparse_log=logs/web7/nginx/error.log

# 150,000 lines of 20 hosts with 15 logs each, mixed line by line.
logs_input() {
	log_lines 150000 | awk -v sparse="$sparse_log" 'BEGIN {
		n = split("nginx/access nginx/error app/web app/worker app/mail " \
			"postgres redis auth cron daemon dpkg kern mail sys ufw", name)
	} {
		do key = "logs/web" int(rand() * 20) "/" name[1 + int(rand() * n)] ".log"
		while (key == sparse)
		print (NR % 3000 ? key : sparse) "=" $0, $0
	}' >"$work/lines"
}

logs_fill() { # TIMES
	for _ in $(seq "$1"); do cat "$work/lines"; done |
		raft-append -K = -t 60s --print=none
}

bytes_read() { # PID or PID/task/TID
	awk '/^rchar/ { print $2 }' "/proc/$1/io"
}

# Wait for a second in which the member reads less than a block.
until_reads_end() {
	while was=$(bytes_read "$(pid_of 1)") && sleep 1; do
		[ $(($(bytes_read "$(pid_of 1)") - was)) -ge 1000000 ] || break
	done
}

print_share() { # NAME BYTES
	print_value "$row-$1" '% of history' "$(quotient "100 * $2" "$history")"
}

print_memory() { # NAME
	print_share "$1" "1024 * $(awk '/^VmRSS/ { print $2 }' "/proc/$(pid_of 1)/status")"
}

# What the reactor reads for COMMAND, which must print LINES; and the time. The
# scrub has another thread.
logs_ask() { # NAME LINES COMMAND [ARG...]
	name=$1 count=$2 reactor=$(pid_of 1)/task/$(pid_of 1)
	shift 2
	before=$(bytes_read "$reactor") start=$(now)
	"$@" >"$work/output"
	print_seconds "$row-$name-time" "$start" "$(now)"
	print_share "$name" $(($(bytes_read "$reactor") - before))
	[ "$(wc -l <"$work/output")" -eq "$count" ]
}

# A time that no entry has.
logs_moment() {
	sleep 0.01
	date -u +%FT%T.%3NZ
	sleep 0.01
}

# A restart, and its scrub. raft-lock fails if it loses the lock meanwhile.
logs_restart() {
	raft-cluster kill 1
	start=$(now)
	raft-cluster restart 1
	raft-append -t 60s --print=none started
	print_seconds "$row-start" "$start" "$(now)"
	{
		until_reads_end
		echo
	} | raft-lock scrub -- sh -c 'read -r _'
	print_seconds "$row-scrub-time" "$start" "$(now)"
	print_share scrub "$(bytes_read "$(pid_of 1)")"
}

logs() { # TIMES: how often the input is appended
	case $row in
	old-*) PATH=$OLD:$PATH ;;
	esac
	logs_input
	logs_fill 1
	cut=$(applied "$(url_of 1)") all=$((50 * $1))
	seq 50 | raft-append -k "$quiet_log" --print=none
	logs_fill $(($1 - 1))
	until_reads_end
	history=$(stat -c %s "$RAFT_CLUSTER_DIR/1/machine/history.ndjson")
	print_value "$row-history" MiB $((history >> 20))
	logs_ask written "$all" raft-dump -k "$sparse_log" --raw
	print_memory written-memory

	logs_restart
	logs_ask quiet 50 raft-dump -k "$quiet_log" --raw
	logs_ask group 50 raft-each -k "$quiet_log" -g new --drain --batch=50 -- cat
	logs_ask sparse "$all" raft-dump -k "$sparse_log" --raw
	logs_ask last 100 raft-dump -k "$sparse_log" -n 100 -J
	from=$(jq -s '.[0].index' "$work/output")
	logs_ask range 100 raft-dump -k "$sparse_log" -i "$from:" -J
	print_memory memory

	raft-forget -t 60s --before=$((cut + 1)) >"$work/said"
	until_reads_end
	logs_ask forgotten $((all - 50)) raft-dump -k "$sparse_log" --raw

	raft-cluster kill 1
	raft-cluster restart 1
	logs_ask first 50 raft-dump -k "$quiet_log" --raw
}

# All kept entries of KEY in pages of 1,000, as a client of HTTP reads them.
kept_pages() { # KEY CUT
	from=1
	while curl -fsS -o "$work/page" "$(url_of 1)/v1/log?key=$1&limit=1000&kept=$2&from=$from&to=$(($2 - 1))" &&
		[ -s "$work/page" ]; do
		cat "$work/page"
		from=$(($(tail -n 1 "$work/page" | jq .index) + 1))
		[ "$from" -lt "$2" ] || break
	done
}

# The same logs after a step of retention, which has copied COUNT entries of
# another key. The shares are those of the copies' bytes.
logs_kept() { # TIMES COUNT
	case $row in
	old-*) PATH=$OLD:$PATH ;;
	esac
	logs_input
	log_lines "$2" >"$work/orders"
	head -n $(($2 / 2)) "$work/orders" | raft-append -k orders -t 60s --print=none
	since=$(logs_moment)
	sed -n "$(($2 / 2 + 1)),$(($2 * 51 / 100))p" "$work/orders" | raft-append -k orders --print=none
	until=$(logs_moment)
	tail -n +$(($2 * 51 / 100 + 1)) "$work/orders" | raft-append -k orders -t 60s --print=none
	middle=$(($(applied "$(url_of 1)") / 2))
	cut=$(raft-append -k logs/cut here)
	seq 50 | raft-append -k "$quiet_log" --print=none
	logs_fill "$1"
	until raft-forget -t 60s --before="$cut" >"$work/said" 2>&1; do
		grep -q 'still copying' "$work/said"
	done
	history=$(raft-dump -q --all -J -k @kept | wc -c)
	print_value "$row-copies" MiB $((history >> 20))

	raft-cluster kill 1
	raft-cluster restart 1
	until_reads_end
	logs_ask quiet 50 raft-dump -q -k "$quiet_log" --raw
	logs_ask group 50 raft-each -q -k "$quiet_log" -g new --drain --batch=50 -- cat
	logs_ask sparse $((50 * $1)) raft-dump -q -k "$sparse_log" --raw
	logs_ask single 1 raft-dump -i "$middle" -J
	logs_ask last 10 raft-dump -q -k orders -n 10 -J
	logs_ask since 0 raft-dump -q --since="$(logs_moment)"
	logs_ask since-key 0 raft-dump -q --since="$(logs_moment)" -k orders
	logs_ask until 0 raft-dump -q --until=2020-01-01T00:00:00Z
	logs_ask until-key 0 raft-dump -q --until=2020-01-01T00:00:00Z -k orders
	logs_ask span $(($2 / 100)) raft-dump -q --since="$since" --until="$until" --raw
	logs_ask forget 1 raft-forget -q --before="$cut"
	logs_ask pages "$2" kept_pages orders "$cut"
	history=$(raft-dump --all -J | wc -c)
	print_memory memory
}

# The rate of writing these logs, and the member's processor time.
logs_write() { # TIMES
	logs_input
	start=$(now)
	logs_fill "$1"
	print_value "$row" entries/s "$(quotient "150000 * $1" "$(now) - $start")"
	print_value "$row-cpu" s "$(cpu_seconds "$(pid_of 1)")"
}
