#!/bin/sh
# work.sh - queues and locks, beside PostgreSQL, Valkey and etcd; for row.sh
# shellcheck disable=SC2154 # work, here and row are row.sh's, urls is etcd.sh's.

work_run() { # SYSTEM LOAD [NUMBER...]
	python3 -B "$here/work.py" "$row" "$@"
}

# With $OLD, the module and the library are those of its tree.
work_raftkit() { # LOAD [NUMBER...]
	case $row in
	old-*) built=$OLD/.. ;;
	*) built=$(dirname "$(command -v raft-each)")/.. ;;
	esac
	PYTHONPATH=$built/../../lib/python LD_LIBRARY_PATH=$built/lib work_run raftkit "$@"
}

# PostgreSQL refuses to run as root.
as_postgres() { # PROGRAM [ARG...]
	if [ "$(id -u)" -eq 0 ]; then
		exec env -C / setpriv --reuid=nobody --regid=nogroup --clear-groups "$@"
	fi
	exec "$@"
}

# A primary, and a standby that has each commit on its disk.
work_postgresql() { # LOAD [NUMBER...]
	port=$(shuf -n 1 -i 20000-32000) pids=''
	own=$work/own
	trap 'kill -INT $pids 2>/dev/null; wait; rm -rf "$own"' EXIT
	trap 'exit 130' INT TERM
	chmod o+x "$work"
	mkdir -m 777 "$own"
	(as_postgres initdb -D "$own/1" -A trust -U bench --locale=C) >"$own/log"
	as_postgres postgres -D "$own/1" -h 127.0.0.1 -p "$port" -k '' \
		-c 'synchronous_standby_names=*' -c max_connections=300 2>"$own/1.log" &
	pids=$!
	await_line "$own/1.log" 'ready to accept connections'
	(as_postgres pg_basebackup -D "$own/2" -R -c fast -h 127.0.0.1 -p "$port" -U bench)
	as_postgres postgres -D "$own/2" -h 127.0.0.1 -p $((port + 1)) -k '' \
		-c max_connections=300 2>"$own/2.log" &
	pids="$pids $!"
	await_line "$own/1.log" 'is now a synchronous standby'
	work_run "postgresql:$port" "$@"
}

# A primary and a replica, which both sync each write.
work_valkey() { # LOAD [NUMBER...]
	port=$(shuf -n 1 -i 20000-32000) pids='' primary='no one'
	trap end_own EXIT
	trap 'exit 130' INT TERM
	for id in 0 1; do
		mkdir "$work/own$id"
		# shellcheck disable=SC2086 # Two words.
		valkey-server --bind 127.0.0.1 --port $((port + id)) --dir "$work/own$id" \
			--appendonly yes --appendfsync always --repl-diskless-sync-delay 0 \
			--replicaof $primary >"$work/own$id.log" &
		pids="$pids $!" primary="127.0.0.1 $port"
		await_line "$work/own$id.log" 'Ready to accept'
	done
	await_line "$work/own1.log" 'Reused RDB file from primary sync as AOF base file'
	work_run "valkey:$port" "$@"
}

# Each of SHELLS takes the lock of COMMAND so many TIMES.
lock_turns() { # SHELLS TIMES COMMAND [ARG...]
	shells=$1 times=$2 loops=''
	shift 2
	: >"$work/turns"
	start=$(now)
	for _ in $(seq "$shells"); do
		for _ in $(seq "$times"); do
			# shellcheck disable=SC2016 # For that shell.
			"$@" sh -c 'echo in >>"$0"; echo out >>"$0"' "$work/turns"
		done &
		loops="$loops $!"
	done
	for loop in $loops; do wait "$loop"; done
	end=$(now)
	# All have had their turns, and no two at once.
	yes "$(printf 'in\nout')" | head -n $((2 * shells * times)) | cmp - "$work/turns" >&2
	jq -nc --arg row "$row" "{row: \$row, unit: \"locks/s\",
		value: ($shells * $times / ($end - $start))}"
}

lock_raftkit() { # SHELLS TIMES
	case $row in
	old-*) PATH=$OLD:$PATH ;;
	esac
	lock_turns "$@" raft-lock -q name --
}

lock_etcd() { # SHELLS TIMES
	etcd_cluster
	lock_turns "$@" etcdctl --endpoints "$(echo "$urls" | xargs | tr ' ' ,)" \
		lock --ttl=10 name --
}
