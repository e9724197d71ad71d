#!/usr/bin/env bats
# The whole cluster is down.

load site

@test "cron: a short outage delays a run; one of an hour sends two mails from a host at most" {
	with_cron <<-'end'
		members() { for id in 1 2 3; do on "host$id" "systemctl $1 --no-block raftkit@$id"; done; }
		site_begin '2027-02-01 11:58'
		admit www-data
		share <<-'jobs'
			0 12 * * * www-data note delayed
			5 12 * * * root note began; until [ -e /mnt/go ]; do sleep 0.2; done # job: long
			* 13 * * * www-data note often # job: often
			*/10 13 * * * root note rarely # job: rarely
			30 12 * * * root note failing; exit 3 # job: failing
		jobs
		start_cron host1 host2 host3
		pass 1
		members stop
		pass_in_outage 3
		[ ! -s mnt/runs ]
		members start
		SLOW=long pass 57
		[ "$(cut -d ' ' -f 7 mnt/runs | xargs)" = 'delayed began failing' ]
		printf '%s\n' 'host1: .*does not answer' 'host2: .*does not answer' 'host3: .*does not answer' \
			"$DUTY: raft-once: shop/root/failing .line [0-9]+ of /etc/cron.d/shop. failed with status 3\$" | mails_are
		rm mnt/mail/*

		members stop
		touch mnt/go
		for _ in $(seq 60); do
			pass_in_outage 1
			# A call of the last minute may not have noticed yet that its time is over.
			[ "$(calls_of host1 | grep -cE 'often|rarely')" -le 3 ]
		done
		set_clocks $((MINUTE * 60 + 1))
		members start
		on host1 'until raft-once --check shop/root/long; do sleep 0.2; done'
		pass 70
		printf '%s\n' 'host1: .*does not answer' 'host2: .*does not answer' 'host3: .*does not answer' \
			"$DUTY: .*rarely .* has missed runs from 13:00 to 13:50.*often .* has missed runs from 13:00 to 13:58" |
			mails_are
		# No later run has overtaken that of 13:59, so it was made late.
		[ "$(cut -d ' ' -f 7 mnt/runs | xargs)" = 'delayed began failing often' ]
	end
}
