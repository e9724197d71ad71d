#!/bin/sh
# pipe.sh - a web server's log into a cluster and out again; for row.sh
# shellcheck disable=SC2154 # work, here and row are row.sh's.

pipe_input() {
	count=${PIPE_LINES:-1000000}
	log_lines "$count" >"$work/lines"
}

pipe() { # PART [ARG...]
	case $row in
	old-*) PATH=$OLD:$PATH ;;
	esac
	pids=$(for id in $(ids); do pid_of "$id"; done)
	pipe_input
	"$@"
}

user_seconds() {
	for pid in $pids; do sed 's/.*) //' "/proc/$pid/stat"; done |
		awk -v ticks="$(getconf CLK_TCK)" '{ n += $12 } END { print n / ticks }'
}

# The rate of COMMAND, and as ROW-user the user time of all members.
pipe_measure() { # COMMAND [ARG...]
	sync -f "$work"
	before=$(user_seconds)
	start=$(now)
	"$@" <"$work/lines" >"$work/output"
	print_value "$row" entries/s "$(quotient "$count" "$(now) - $start")"
	sleep 1 # Followers apply the last entries after the client has its reply.
	print_value "$row-user" s "$(quotient "$(user_seconds) - $before" 1)"
}

pipe_write() { # [RAFT-APPEND-OPTION...]
	pipe_measure raft-append --print=none "$@"
}

pipe_write_keys() {
	log_lines "$count" | awk '{ print "logs/" NR "=" $0 }' >"$work/lines"
	pipe_write -K =
}

pipe_fill() {
	raft-append -k logs/web1 --print=none <"$work/lines"
	sleep 2 # The last snapshots are no part of reading.
}

pipe_read() { # COMMAND [ARG...]
	pipe_fill
	pipe_measure "$@"
	cmp "$work/lines" "$work/output" >&2
}

pipe_read_json() { # COMMAND [ARG...]
	pipe_fill
	pipe_measure "$@"
	jq -r .data "$work/output" | cmp "$work/lines" - >&2
}

pipe_ship() { # rate|delay
	sync -f "$work"
	python3 "$here/ship.py" "$work/c" "$1" <"$work/lines" >"$work/json"
	jq -c --arg row "$row" '{row: $row} + .' "$work/json"
}
