#!/usr/bin/env bats
# The recipe for PostgreSQL: `make check-postgresql'. host4 is only a client.
#
# PG_ROOT has Debian's packages if they are not installed.

# A failover waits for a lease, then for recovery.
PATIENCE=${PATIENCE:-240}
load hosts
export RECIPE='PostgreSQL with Patroni'
PATHS=$(sh "$SOURCES/tests/system/postgresql/paths.sh" "$PG_ROOT" | xargs)

# What the packages would do on a host. All its files have one owner.
packages_install() { # HOST
	local disk=$HOSTS/$1 units=$HOSTS/$1/usr/local/lib/systemd/system program
	mkdir -p "$disk"/{etc/patroni,var/lib/postgresql,usr/local/python}
	cp -a "$PG_ROOT/usr/lib/python3/dist-packages/patroni" "$disk/usr/local/python"
	cp "$SOURCES/tests/system/postgresql/probe.py" "$disk/srv"
	rm -f "$disk/usr/local/python/patroni/dcs/raftkit.py" "$disk/etc/patroni/config.yml"
	# shellcheck disable=SC2016 # For that script.
	for program in "$PG_ROOT"/usr/bin/patroni{,ctl} '$PG_BIN/psql' /srv/probe.py; do
		install /dev/stdin "$disk/usr/local/bin/${program##*/}" <<-end
			#!/bin/sh
			export $PATHS
			PYTHONPATH=/usr/local/python:\$PYTHONPATH
			mkdir -p /run/postgresql
			exec $program "\$@"
		end
	done
	ln -s /bin/true "$disk/usr/local/bin/chown"
	grep -q ^postgres: "$disk/etc/passwd" ||
		echo postgres:x:5432:5432::/var/lib/postgresql:/bin/sh >>"$disk/etc/passwd"
	sed 's,/usr/bin/patroni,patroni,' "$(find "$PG_ROOT"/{,usr/}lib/systemd/system \
		-name patroni.service 2>/dev/null | head -n 1)" >"$units/patroni.service"
	printf '%s\n' '[Service]' 'ExecStart=probe.py /mnt/writes' >"$units/probe.service"
}

# As in the recipe, but for where the packages are.
eval "printed_$(declare -f block)"
block() { # TEXT
	printed_block "$1" | sed 's,/usr/lib/python3/dist-packages,/usr/local/python,'
}

copy_script() { # HOST
	sed "s,/usr/lib/postgresql,$PG_ROOT&," "$SOURCES/cmd/files/$FOLDERS/patroni/write-config.sh" |
		on "$1" 'cat >write-config.sh'
}

# Run the recipe's psql with another statement. A commit may wait for a standby forever.
sql() { # STATEMENT
	local command
	command=$(block PGPASSWORD | sed '1d; s/^host1# //; s/ psql / timeout 60 psql -qAt /')
	on host4 "${command/SELECT 1/$1}"
}

store() { # NUMBER
	wait_for sql "CREATE TABLE IF NOT EXISTS t (n int PRIMARY KEY);
		INSERT INTO t VALUES ($1) ON CONFLICT (n) DO UPDATE SET n = $1"
}

# Set `primary' once it accepts writes, a standby may take over, and the other streams.
is_complete() {
	local sync
	[ "$(sql 'SELECT sync_state, state FROM pg_stat_replication ORDER BY 1' | xargs)" = \
		'async|streaming sync|streaming' ] || return
	sync=$(on host4 'raft-dump --latest --raw -k service/main/sync')
	holds .sync_standby <<<"$sync" &&
		primary=$(host_named "$(jq -r .leader <<<"$sync")") &&
		! another_writes_than "$primary"
}

another_writes_than() { # HOST
	[ "$(sort -n -k 3 "$MNT/writes" | awk 'END { print $4 }')" != "$(name_of "$1")" ]
}

primary_leads_the_cluster() {
	is_complete || return "$NOT_YET"
	on host1 "raft-member transfer ${primary#host}"
}

# A timeline has one host, and gets no write after a later one has accepted one.
never_two_primaries() {
	awk 'NR == FNR {
			if (!($3 in host)) { host[$3] = $4; first[$3] = $2; count++ }
			next
		}
		host[$3] != $4 { print "second host:", $0; bad = 1 }
		{ for (t in first) if (+t > +$3 && first[t] < $1) { print "late:", $0; bad = 1 } }
		END { exit bad || count < 3 }' "$MNT/writes" "$MNT/writes"
}

@test "postgresql: a primary that dies or is cut off is replaced, with its data and never twice" {
	local host primary old
	hosts_start 4
	for host in "${ALL[@]}"; do packages_install "$host"; done
	for host in host1 host2 host3; do
		on "$host" 'systemctl enable --now probe'
		copy_script "$host"
		follow write-config.sh "$host"
	done
	renewal_job_works host1 /etc/patroni/tls
	wait_for is_complete
	wait_for follow PGPASSWORD
	store 1

	wait_for is_complete
	old=$primary
	host_kill "$old"
	wait_for another_writes_than "$old"
	host_boot "$old"
	store 2

	# At first its own member still believes that it leads the cluster.
	repeat_after "5,6,7,$NOT_YET" primary_leads_the_cluster
	old=$primary
	host_cut "$old"
	wait_for another_writes_than "$old"
	store 3
	host_join "$old"

	wait_for is_complete
	# shellcheck disable=SC2016 # Quotes of SQL.
	wait_for sql 'COPY t TO PROGRAM $$sort >/mnt/rows$$'
	[ "$(xargs <"$MNT/rows")" = '1 2 3' ]
	never_two_primaries
}
