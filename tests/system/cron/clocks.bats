#!/usr/bin/env bats
# Clock changes repeat no run and raise no alarm, also beside hosts with other clocks.

load site

# host2 is 20 seconds ahead, and host3 is in another zone. Both stand by.
passes_change() { # BEGIN MINUTES
	BEGIN=$1 MINUTES=$2 with_cron <<-'end'
		ZONE=Europe/Berlin
		OWN_CLOCK=host2
		site_begin "$BEGIN"
		on host3 'ln -sf /usr/share/zoneinfo/Europe/London /etc/localtime'
		share <<-'jobs'
			30 2 * * * root note fixed
			30 * * * * root note hourly
			*/20 2 * * * root note wild
			59 1 * * * root note before
			0 3 * * * root note after
		jobs
		start_cron client host1
		pass 1
		AHEAD_S[host2]=20
		start_cron host2 host3
		pass "$MINUTES"
		[ "$DUTY" = host1 ]
		runs_as_plain_cron
		on host1 'raft-status --work'
		mails | grep -v '^host3: .* the jobs or the time zone differ from those of host1' && exit 1
		mails | grep -q differ
	end
}

@test "cron: the skipped hour" {
	passes_change '2027-03-28 01:55' 42
}

@test "cron: the repeated hour" {
	passes_change '2027-10-31 02:25 CEST' 102
}
