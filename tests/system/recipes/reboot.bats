#!/usr/bin/env bats
# raftkit-recipes(7): one reboot at a time.

# shellcheck disable=SC2034 # For hosts.bash.
export RECIPE='One reboot at a time'
load hosts

# The host that holds the lock, as host1 sees it; `none' if it is free.
holder_is() { # NAME
	local rows
	rows=$(on host1 'raft-status --work -J') || return
	[ "$(jq -rs '.[0].host // "none"' <<<"$rows")" = "$1" ]
}

# Cron tries again, as the cluster may not be healthy yet.
takes_its_turn() { # HOST
	holder_is "$(name_of "$1")" && return
	cron_runs "$1" /etc/cron.d/reboot-in-turn || true
	return 1
}

is_refused() { # HOST
	local status=0
	cron_runs "$1" /etc/cron.d/reboot-in-turn || status=$?
	[ "$status" -eq 124 ]
}

@test "recipes: a host reboots only when the previous one is back" {
	local host
	hosts_start 4
	put_file /usr/local/sbin/reboot-in-turn "${ALL[@]}"
	put_file /etc/cron.d/reboot-in-turn "${ALL[@]}"
	put_file /etc/systemd/system/reboot-done.service "${ALL[@]}"
	follow 'systemctl enable'
	cron_runs host1 /etc/cron.d/reboot-in-turn
	holder_is none
	for host in host2 host4; do on "$host" 'touch /run/reboot-required'; done

	wait_for takes_its_turn host4
	wait_for host_is_down host4
	wait_for is_refused host2

	# The boot of another host does not release the lock.
	host_kill host3
	host_boot host3
	wait_for on host3 'systemctl start reboot-done; ! systemctl is-active reboot-done'
	wait_for is_refused host2
	holder_is "$(name_of host4)"

	host_boot host4
	wait_for takes_its_turn host2
	wait_for host_is_down host2
	wait_for holder_is "$(name_of host2)"
	host_boot host2
	wait_for holder_is none
}
