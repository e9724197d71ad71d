#!/usr/bin/env bats
# The host on duty is cut off. This test takes real time.

load site

@test "cron: a run goes on while its host is cut off, is not repeated, and counts afterwards" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		share <<-'jobs'
			0 12 * * * root note began; until [ -e /mnt/go ]; do sleep 0.2; done; note ended # job: long
			1 12 * * * root note next
		jobs
		start_cron host1
		SLOW=long pass 1
		start_cron host2 host3
		await grep -q began mnt/runs
		ip link set host1 nomaster
		await grep -q next mnt/runs
		await eval 'mails | grep -q lost'
		ip link set host1 master br0
		touch mnt/go
		on host2 'until raft-once --check shop/root/long; do sleep 0.2; done'
		DUTY=''
		pass 7
		[ "$(cut -d ' ' -f 1,7 mnt/runs | xargs)" = "host1 began $DUTY next host1 ended" ]
		[ "$(mails | grep -c "^$DUTY: .*was lost")" -eq 1 ]
		mails | grep -vE "^$DUTY: .*was lost|^host1: raft-once: the cluster does not answer" && exit 1
		on host2 'raft-status --work'
	end
}
