#!/usr/bin/env bats
# The audit trail of raftkit-recipes(7).

load hosts
export RECIPE='An audit trail with daily export'

record() { # LINE...
	printf 'alice: %s\n' "$@" >>"$MNT/expected"
	printf '%s\n' "$@" |
		as_user host2 alice 'raft-append --print=none -k audit/login'
}

is_exported() {
	cat "$MNT"/audit/*.jsonl | jq -r '"\(.by): \(.data)"' | diff "$MNT/expected" -
}

is_forgotten() { # TEXT
	local trail
	trail=$(on host2 "raft-dump -q --raw -k 'audit/*'") && [[ $trail != *"$1"* ]]
}

@test "audit: each record is exported once, whenever the exporting host stops" {
	local late n
	hosts_start
	put_file /usr/local/bin/save-audit host{1,2,3}
	put_file /etc/cron.d/audit host{1,2,3}
	follow 'keep = '
	client_user host2 alice
	follow 'release 1.4' | grep '^{' | holds ".by == \"root@$(name_of host1)\" and .data == \"release 1.4\""
	echo "root@$(name_of host1): release 1.4" >"$MNT/expected"
	record first{1..20} 'Köln "quoted" \ %s'
	on host2 'raft-append -k other "no record"'
	[[ $(cron_runs host2 /etc/cron.d/audit --check) == *CRITICAL* ]]

	# host3 stalls before its file appears; host1 dies just after its own has.
	hold host3 ln
	on host3 save-audit 3>&- &
	late=$!
	wait_for test -e "$MNT/host3.held"
	prints_nothing ls "$MNT/audit"
	record second{1..20}
	hold host1 ln after
	cron_runs host1 /etc/cron.d/audit 3>&- &
	wait_for test -e "$MNT/host1.held"
	host_kill host1
	record third{1..20}
	cron_runs host2 /etc/cron.d/audit
	is_exported
	release host3 ln
	fails wait "$late"
	is_exported
	run -0 cron_runs host3 /etc/cron.d/audit --check
	[ -z "$output" ]

	# Nothing is new, so there is no third file.
	on host3 save-audit
	[ "$(find "$MNT/audit" -name '*.jsonl' | wc -l)" -eq 2 ]
	is_private "$MNT/audit"

	# The export continues after old records have expired.
	for n in 2 3; do
		sed -i 's/=90d$/=1s/' "$HOSTS/host$n/etc/raftkit/$n.conf"
		on "host$n" "systemctl restart raftkit@$n"
	done
	record last
	wait_for is_forgotten third20
	wait_for on host3 save-audit
	is_exported
	[ "$(on host2 'raft-dump --latest --raw -k other')" = 'no record' ]
}
