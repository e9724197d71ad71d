#!/usr/bin/env bats
# The host on duty fails. These tests take real time.

load site

@test "cron: another host takes over within 90 s of a crash, and the lost run is mailed once" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		share <<-'jobs'
			0 12 * * * root note long; sleep 1000 # job: long
			1 12 * * * root note next
		jobs
		start_cron host1
		SLOW=long pass 1
		start_cron host2 host3
		await grep -q long mnt/runs
		on host1 'raft-member transfer 1 || [ $? = 7 ]'
		crash_host host1
		began=$SECONDS
		await grep -q next mnt/runs
		echo "the next job ran after $((SECONDS - began)) s"
		[ $((SECONDS - began)) -le 90 ]
		DUTY=''
		pass 7
		[ "$(cut -d ' ' -f 1,7 mnt/runs | xargs)" = "host1 long $DUTY next" ]
		mails_are <<<"^$DUTY: raft-once: shop/root/long .line 6 of /etc/cron.d/shop.: host1 began it at 12:00, and was lost; .*--run-now shop/root/long\$"
	end
}
