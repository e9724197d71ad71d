#!/usr/bin/env bats
# Shipping files and the journal in raftkit-recipes(7), and the journal in raft-append(1),
# with the real programs.

# shellcheck disable=SC2016 # The host's shell expands them.

load hosts
export RECIPE='Shipping the journal'

start_journal() {
	on host1 'tr -d - </run/boot_id >/etc/machine-id.new; mv /etc/machine-id.new /etc/machine-id
		printf "[Journal]\nReadKMsg=no\nAudit=no\nRateLimitBurst=0\nLineMax=4M\n" >/etc/systemd/journald.conf
		/lib/systemd/systemd-journald >/var/log/journald.service.log 2>&1 &'
	wait_for on host1 'systemd-cat true'
}

start_rsyslog() { # HOST
	local program
	program=$(realpath "$HOSTS/local/bin/rsyslogd")
	on "$1" 'cat >/etc/rsyslog.conf' <<-'end'
		module(load="imuxsock" SysSock.Name="/run/syslog")
		*.* /var/log/app.log
	end
	on "$1" "rsyslogd -n -i /run/rsyslog.pid -M \$(echo ${program%/sbin/*}/lib/*/rsyslog) \
		>>/var/log/rsyslog.service.log 2>&1 &"
	wait_for on "$1" 'logger --socket-errors=on -u /run/syslog started'
}

# Print the numbers of the lines that have arrived under these keys.
shipped() { # PATTERN
	on host2 "raft-dump -k '$1' --raw" | grep -o 'line-[0-9]\+' | cut -d - -f 2
}

has_shipped() { # PATTERN COUNT
	shipped "$1" | sort -nu | cmp -s - <(seq "$2")
}

to_journal() { # FIRST LAST
	on host1 "seq -f line-%.0f $1 $2 | systemd-cat"
}

@test "logs: the journal loses no line to an outage, a restart, or a line above the limit" {
	local n
	hosts_start
	put_file /usr/local/bin/ship-journal host1
	put_file /etc/systemd/system/ship-journal.service host1
	start_journal
	to_journal 1 10
	follow 'systemctl enable' host1
	wait_for has_shipped 'journal/*' 10

	on host1 'printf "%01100000d\n" 0 | systemd-cat'
	to_journal 11 20
	wait_for has_shipped 'journal/*' 20
	follow 'systemctl enable' host1 | grep -x '(too long)'

	on host2 'systemctl stop raftkit@2'
	on host3 'systemctl stop raftkit@3'
	for n in {2..7}; do
		to_journal "${n}1" "$((n + 1))0"
		sleep 10
		[ "$n" -ne 4 ] || on host1 'systemctl restart ship-journal'
	done
	on host2 'systemctl start raftkit@2'
	wait_for has_shipped 'journal/*' 80
	# Only what was under way at the restart may repeat.
	[ "$(shipped 'journal/*' | sort -n | uniq -d | wc -l)" -le 10 ]
}

to_syslog() { # HOST FIRST LAST
	on "$1" "seq -f \"it's line-%.0f\" $2 $3 | logger -u /run/syslog"
	wait_for on "$1" "grep -w line-$3 /var/log/app.log*"
}

has_collected() { # HOST COUNT
	on host3 "sqlite3 -cmd '.timeout 60000' /srv/logs.db \
		\"SELECT line FROM lines WHERE key = 'logs/$(name_of "$1")' ORDER BY id\"" |
		grep -o "it's line-.*" | cut -d - -f 2 | cmp - <(seq "$2")
}

@test "logs: each line of rsyslog reaches the consumer once, through a minute without a leader" {
	local host n RECIPE='From log files to a consumer'
	needs_program rsyslogd
	hosts_start
	for host in host1 host2; do
		put_file /etc/cron.d/ship "$host"
		put_file /etc/logrotate.d/app "$host"
		start_rsyslog "$host"
		to_syslog "$host" 1 100
		cron_runs "$host" /etc/cron.d/ship
	done
	put_file /usr/local/bin/collect host3
	put_file /etc/systemd/system/collect.service host3
	on host3 'systemctl enable --now collect'
	wait_for on host3 'test -s /srv/logs.db'
	host_kill host3
	on host2 'systemctl stop raftkit@2'
	on host1 'sed -i /^timeout/d /etc/raftkit/client.conf'
	for n in {1..6}; do
		to_syslog host1 "${n}01" "$((n + 1))00"
		fails cron_runs host1 /etc/cron.d/ship # This takes ten seconds.
		[ "$n" -ne 2 ] || on host1 'logrotate -f -s /srv/status /etc/logrotate.d/app'
		[ "$n" -eq 4 ] || continue
		on host1 'kill "$(</run/rsyslog.pid)"'
		wait_for on host1 '! pgrep -x rsyslogd'
		start_rsyslog host1
	done
	on host2 'systemctl start raftkit@2'
	host_boot host3
	wait_for cron_runs host1 /etc/cron.d/ship
	shipped "logs/$(name_of host1)" | cmp - <(seq 700)
	wait_for has_collected host1 700
	has_collected host2 100
	# A repeated line changes nothing.
	on host3 'printf again | RAFT_KEY=k RAFT_INDEX=$(raft-dump -n 1 -k "logs/*" --format=%i) collect'
	follow 'systemctl enable' host3 >"$MNT/collected"
	fails grep again "$MNT/collected"
	grep line-700 "$MNT/collected"
}

@test "logs: the example of raft-append(1) takes in yesterday's journal once" {
	local example zone
	hosts_start
	start_journal
	to_journal 1 50
	wait_for on host1 'journalctl | grep line-50'
	sleep 2
	zone=NIGHT+$(date -u +%T) # There it is midnight.
	example=$(sed -n '/^journalctl/,/^.Ed/{ /^.Ed/!p }' "$SOURCES/man/raft-append.1")
	for _ in 1 2; do
		on host1 "set -o pipefail; export TZ=$zone; $example"
	done
	on host2 'raft-dump --raw' | grep -o 'line-[0-9]\+' | cmp - <(seq -f line-%.0f 50)
}
