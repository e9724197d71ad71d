#!/bin/sh
# loop.sh - one command an entry, in a loop of the shell; for row.sh
# shellcheck disable=SC2154 # work and row are row.sh's, base is etcd.sh's.

repeat() { # COUNT COMMAND [ARG...]
	count=$1
	shift
	for _ in $(seq "$count"); do
		"$@"
	done >/dev/null
}

# The floor is the start of a program that does nothing.
loop() { # COUNT COMMAND [ARG...]
	start=$(now)
	repeat "$1" /bin/true
	floor=$(echo "$(now) $start" | awk '{ print $1 - $2 }')
	start=$(now)
	repeat "$@"
	print_seconds "$row" "$start" "$(now)" "$floor"
}

loop_append() { # COUNT
	case $row in
	old-*) loop "$1" "$OLD/raft-append" x ;;
	*) loop "$1" raft-append x ;;
	esac
}

loop_name() { # COUNT
	RAFT_ENDPOINTS=$(printf '%s\n' "$RAFT_ENDPOINTS" |
		sed 's/127\.0\.0\.1/localhost/g')
	loop_append "$1"
}

loop_curl() { # COUNT
	loop "$1" curl -fsS --data-binary x "$(url_of 1)/v1/log"
}

loop_etcd() { # COUNT
	etcd_cluster
	loop "$1" etcdctl --endpoints "http://127.0.0.1:$((base + 1))" put key x
}

loop_valkey() { # COUNT
	port=$(shuf -n 1 -i 20000-32000)
	mkdir "$work/own"
	valkey-server --bind 127.0.0.1 --port "$port" --dir "$work/own" \
		--appendonly yes --appendfsync always >"$work/own.log" &
	# shellcheck disable=SC2034 # It is for end_own.
	pids=$!
	trap end_own EXIT
	trap 'exit 130' INT TERM
	await_line "$work/own.log" 'Ready to accept'
	loop "$1" valkey-cli -e -p "$port" rpush log x
}
