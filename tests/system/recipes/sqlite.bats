#!/usr/bin/env bats
# raftkit-recipes(7): one writer for SQLite, with the real Litestream.

# shellcheck disable=SC2034 # For hosts.bash.
export RECIPE='One writer for SQLite'
load hosts

# Each start of the application adds a row with its host's name, and reports
# all rows in /mnt/rows. It adds another when it is asked to stop.
install_app() { # HOST
	on "$1" 'install -m 755 /dev/stdin /usr/local/bin/app' <<-'END'
		#!/bin/sh
		sql() { sqlite3 -cmd '.timeout 60000' /var/lib/app/db/app.db "$1"; }
		stop() { trap '' TERM; sql "INSERT INTO t VALUES ('stop')"; exit; }
		trap stop TERM
		sql "CREATE TABLE IF NOT EXISTS t (x); INSERT INTO t VALUES ('$(hostname)')"
		sql "SELECT group_concat(x, ' ') FROM t" >/mnt/new && mv /mnt/new /mnt/rows
		while :; do sleep 1000 & wait; done
	END
}

# Set $writer to the host that has added a row to these.
continues() { # ROWS
	[[ $(cat "$MNT/rows") == "$1"?* ]] || return
	rows=$(<"$MNT/rows")
	writer=$(host_named "${rows##* }")
}

replica_has() { # ROWS
	[ "$(on "$writer" "rm -f copy*; litestream restore -o copy /var/lib/app/db/app.db
		sqlite3 copy \"SELECT group_concat(x, ' ') FROM t\"")" = "$1" ]
}

@test "recipes: the next writer continues with the database of the last" {
	local host rows writer first
	needs_program litestream litestream
	hosts_start
	put_file /etc/litestream.yml "${ALL[@]}"
	put_file /usr/local/sbin/run-app "${ALL[@]}"
	put_file /etc/systemd/system/app.service "${ALL[@]}"
	for host in "${ALL[@]}"; do install_app "$host"; done
	follow 'enable --now'
	wait_for continues ''
	wait_for replica_has "$rows"

	first=$writer
	host_kill "$first"
	wait_for continues "$rows"
	[ "$writer" != "$first" ]

	# The first host comes back with an old copy. A stop loses no commit.
	host_boot "$first"
	for host in "${ALL[@]}"; do
		[[ $host == "$first" || $host == "$writer" ]] || on "$host" 'systemctl stop app'
	done
	on "$writer" 'systemctl stop app'
	wait_for continues "$rows stop"
	[ "$writer" = "$first" ]
	wait_for replica_has "$rows"
	[ -e "$HOSTS/$first/var/lib/app/previous/app.db" ]
	is_private "$MNT/replica"
}
