#!/usr/bin/env bats

load hosts

export RECIPE='Feature flags'

app_sees() { # True|False
	[ "$(tail -n 1 "$MNT/seen")" = "$1" ]
}

is_off() { # FLAG
	run on host3 "flag $1"
	[ "$status" -eq 1 ]
}

@test "recipe: feature flags reach curl and Python after a host has died" {
	hosts_start
	follow 'raft-setup invite'
	renewal_job_works host3 /etc/flags-tls
	put_file /usr/local/bin/flag host3
	put_file /etc/cron.d/cleanup host3
	put_file /srv/app/flags.py host3
	on host3 'install /dev/stdin /usr/local/bin/cleanup' <<<$'#!/bin/sh\ntouch /mnt/cleaned'
	cat >"$HOSTS/host3/srv/app/app.py" <<-'end'
		import flags, time
		while True: print(flags.is_on("new_checkout"), flush=True); time.sleep(0.2)
	end
	on host3 '/usr/bin/python3 /srv/app/app.py >/mnt/seen 2>/var/log/app.log &'
	wait_for app_sees False

	follow 'raft-append -k flags'
	wait_for app_sees True
	wait_for on host3 'flag new_checkout'
	wait_for is_off cleanup
	run ! cron_runs host3 /etc/cron.d/cleanup
	[ ! -e "$MNT/cleaned" ]

	# Another service at a member's address does not turn the flags off.
	cat >"$HOSTS/host3/srv/app/stranger.py" <<-'end'
		import flags, http.client, unittest, unittest.mock
		while not flags.is_on("new_checkout"): flags.time.sleep(0.1)
		http.client.HTTPSConnection = link = unittest.mock.Mock()
		link().getresponse.side_effect = [unittest.mock.Mock(status=404, headers={})]
		unittest.TestCase().assertRaisesRegex(OSError, "404", flags.follow, "host1")
		assert flags.is_on("new_checkout")
	end
	on host3 '/usr/bin/python3 /srv/app/stranger.py'

	host_kill host1
	on host2 "raft-append -k flags '{\"cleanup\": tru'"
	wait_for grep -q 'Expecting value' "$HOSTS/host3/var/log/app.log"
	app_sees True
	on host2 "raft-append -k flags '{\"cleanup\": true}'"
	wait_for app_sees False
	wait_for cron_runs host3 /etc/cron.d/cleanup
	[ -e "$MNT/cleaned" ]

	on host2 "raft-append -k flags ' '"
	wait_for is_off cleanup
}
