#!/usr/bin/env bats
# Logs flood a cluster with small disks that also has a lock, a nightly job, a queue and backups.

# shellcheck disable=SC2016 # The commands' own shells expand them.

load helpers
load margin

LOG_LINES=40000 # Lines of each of two logs; 2 kB each.

write_log() { # NAME FIRST LAST
	seq -f "$1 %02000.0f" "$2" "$3" >>"$1.log"
}

# The consumer stores each line under its index, as raftkit-recipes(7) advises.
start_consumer() {
	start raft-each -g collect -k 'logs/*' --batch=2000 --tries=1000 --format='%i %d\n' -- \
		python3 -c 'import sqlite3, sys
with sqlite3.connect("table.db", timeout=100) as db:
    db.execute("CREATE TABLE IF NOT EXISTS lines (id INTEGER PRIMARY KEY, log, number INTEGER)")
    db.executemany("INSERT OR IGNORE INTO lines VALUES (?, ?, ?)", map(str.split, sys.stdin))'
	consumer=$!
}

table_has() { # COUNT
	local name
	for name in web db; do
		python3 -c 'import sqlite3, sys
query = "SELECT number FROM lines WHERE log = ? ORDER BY id"
for row in sqlite3.connect("table.db").execute(query, sys.argv[1:]):
    print(row[0])' "$name" | cmp - <(seq "$1") || return
	done
}

check_says() { # TEXT
	[[ $(raft-status --check) == *"$1"* ]]
}

# What the rest of the site does. None of it may fail.
other_work() { # ROUND
	raft-append -k jobs --print=none "job$1"
	raft-append -k audit/deploy --print=none "deploy$1"
	raft-once --force --every=1d nightly -- sh -c 'echo ran >>nights'
	raft-lock --no-wait short -- true
	raft-backup -z -k 2 backups
	wait_for grep -x "job$1" finished
	kill -0 "$holder"
}

is_near_its_size() {
	raft-snapshot -q save -o - | wc -c | awk '{ exit $1 > 25 * 2 ^ 20 }'
}

@test "shared cluster: a flood of logs costs no lock, job or line, and the log returns to its size" {
	local name backup round=0 holder consumer
	cluster_start 3 "$STEADY --keep=logs/*=30d,20MiB"
	move_to_disks 520m 540m 560m
	mkdir backups
	start raft-lock --ttl=30s service -- sh -c 'until [ -e end ]; do sleep 1; done'
	holder=$!
	start raft-each -g workers -k jobs --newline -- sh -c 'cat >>finished'
	start_consumer
	for name in web db; do
		write_log "$name" 1 5000
		start raft-ship -f -k "logs/$name" --state=state "$name.log" 2>>said
	done
	other_work $((++round))
	wait_for table_has 5000

	kill "$consumer"
	wait "$consumer" || true
	write_log web 5001 "$LOG_LINES"
	write_log db 5001 "$LOG_LINES"
	other_work $((++round))
	wait_for grep 'disk almost full' said
	wait_for check_says 'shippers are waiting'
	wait_for check_says 'the group collect'
	other_work $((++round))

	start_consumer
	other_work $((++round))
	PATIENCE=400 wait_for table_has "$LOG_LINES"
	wait_for is_near_its_size
	wait_for fails check_says 'waits'
	wait_for fails check_says 'shippers are waiting'
	other_work $((++round))

	touch end
	wait "$holder"
	[ "$(xargs <finished)" = 'job1 job2 job3 job4 job5' ]
	[ "$(wc -l <nights)" = "$round" ]
	[ "$(raft-dump -q -k audit/deploy --raw | xargs)" = 'deploy1 deploy2 deploy3 deploy4 deploy5' ]
	for backup in backups/*.snap.zst; do raft-snapshot inspect --verify "$backup"; done
}
