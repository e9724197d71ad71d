#!/usr/bin/env bats
# Shipping logs in raftkit-recipes(7), and the journal in raft-append(1), with the real programs.

# shellcheck disable=SC2016 # The host's shell expands them.

load hosts
export RECIPE='Shipping logs'

start_journal() {
	on host1 'tr -d - </run/boot_id >/etc/machine-id.new; mv /etc/machine-id.new /etc/machine-id
		printf "[Journal]\nReadKMsg=no\nAudit=no\nRateLimitBurst=0\nLineMax=4M\n" >/etc/systemd/journald.conf
		/lib/systemd/systemd-journald >/var/log/journald.service.log 2>&1 &'
	wait_for on host1 'systemd-cat true'
}

start_rsyslog() {
	local program
	program=$(realpath "$HOSTS/local/bin/rsyslogd")
	on host1 "rsyslogd -n -i /run/rsyslog.pid -M \$(echo ${program%/sbin/*}/lib/*/rsyslog) \
		>>/var/log/rsyslog.service.log 2>&1 &"
	wait_for on host1 'logger --socket-errors=on -u /run/syslog started'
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

to_both() { # FIRST LAST
	to_journal "$@"
	on host1 "seq -f line-%.0f $1 $2 | logger -u /run/syslog"
}

have_both_shipped() { # COUNT
	has_shipped 'journal/*' "$1" && has_shipped 'syslog/*' "$1"
}

@test "logs: no line is lost to an outage, a restart of the shipper, or a line above the limit" {
	local n
	needs_program rsyslogd
	hosts_start
	put_file /usr/local/bin/ship-journal host1
	put_file /etc/systemd/system/ship-journal.service host1
	put_file /usr/local/bin/ship-syslog host1
	put_file /etc/rsyslog.d/raftkit.conf host1
	on host1 'cat >/etc/rsyslog.conf' <<-'end'
		global(workDirectory="/var/spool" maxMessageSize="2m")
		module(load="imuxsock" SysSock.Name="/run/syslog")
		module(load="imtcp")
		input(type="imtcp" address="127.0.0.1" port="514")
		include(file="/etc/rsyslog.d/raftkit.conf")
	end
	start_journal
	start_rsyslog
	to_both 1 10
	follow 'systemctl enable' host1
	wait_for have_both_shipped 10

	on host1 'printf "%01100000d\n" 0 | systemd-cat
		printf "<13>long: %01100000d\n" 0 >/dev/tcp/127.0.0.1/514'
	to_both 11 20
	wait_for have_both_shipped 20
	follow 'systemctl enable' host1 | grep -x '(too long)'
	on host2 "raft-dump -k 'syslog/*' --format='%s\n'" | grep '^100...$'

	on host2 'systemctl stop raftkit@2'
	on host3 'systemctl stop raftkit@3'
	for n in {2..7}; do
		to_both "${n}1" "$((n + 1))0"
		sleep 10
		[ "$n" -eq 4 ] || continue
		on host1 'systemctl restart ship-journal; kill "$(</run/rsyslog.pid)"'
		wait_for on host1 '! pgrep -x rsyslogd'
		start_rsyslog
	done
	on host2 'systemctl start raftkit@2'
	wait_for have_both_shipped 80
	# Only what was under way at the restart may repeat.
	[ "$(shipped 'journal/*' | sort -n | uniq -d | wc -l)" -le 10 ]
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
