#!/usr/bin/env bats
# A shared crontab makes the runs that plain cron makes.

load site

@test "cron: each run of the sample is made once, by its user, and all on one host" {
	with_cron <<-'end'
		begin='2027-02-01 02:24' minutes=53
		[ -z "${DEEPER-}" ] || begin='2027-01-31 23:39' minutes=1500
		site_begin "$begin"
		cp "$HERE/../cron/shop" mnt/shop
		install_crontab
		on host1 '! raft-once --explain /etc/cron.d/shop 2>/mnt/said'
		[ "$(grep -o '[a-z-]* lacks access' mnt/said | cut -d ' ' -f 1 | xargs)" = 'backup www-data postgres' ]
		admit
		# By the hosts' clock, the file was installed long ago.
		on host2 '! raft-once --explain /etc/cron.d/shop 2>/mnt/said'
		[ "$(grep -c '^raft-once' mnt/said)" -eq 1 ]
		grep 'has not succeeded for three minutes' mnt/said
		for host in client host1 host2 host3; do on "$host" 'ln -s /mnt/bin/note /usr/local/bin/find'; done
		start_cron client host1 host2 host3
		# The jobs of @reboot must note their time before the clock moves.
		have_booted() { [ "$(grep -c warm-cache mnt/runs)" -ge 4 ]; }
		await at_second 1 have_booted
		pass "$minutes"
		runs_as_plain_cron 'warm-cache|find'
		[ "$(grep -c warm-cache mnt/runs)" -eq 4 ]
		[ "$(grep -c '02-01 03:17 .* find' mnt/runs)" -eq 4 ]
		on "$DUTY" '[ "$(zcat /var/backups/shop-2027-02-01.sql.gz | wc -l)" -eq 50000 ]'
		on host3 'raft-status --work'
		on host2 'raft-once --explain /etc/cron.d/shop'
		mails_are </dev/null
	end
}

@test "cron: a job has the environment, input, output and background processes of plain cron" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		admit www-data
		install /dev/stdin mnt/bin/look <<-'script'
			#!/bin/bash
			{
				env | grep -v '^SKEWED_DAYS=' | sort; id; pwd; umask; od -c
				grep -E '^Sig(Blk|Ign)' /proc/self/status; ls /proc/self/fd
				stat -L -c %F /proc/$$/fd/{0,2}
			} >"/mnt/mail/../seen/$(hostname)"
			(sleep 1 && note background) </dev/null &
			echo out; echo errors >&2
		script
		mkdir -m 777 mnt/seen
		share <<-'jobs'
			TZ = Asia/Tokyo
			QUOTED=" a 'b' "
			0	12 * * *	www-data	/mnt/bin/look 100\% a\\b%one%%two \% \\ three
		jobs
		start_cron client host1 host2 host3
		pass 1
		diff "mnt/seen/client" "mnt/seen/$DUTY"
		await eval '[ "$(grep -c background mnt/runs)" -eq 2 ]'
		printf '%s: out errors$\n' client "$DUTY" | mails_are
	end
}

@test "cron: a user cannot change another's job or take the duty, and others stay out" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		admit www-data backup
		share <<-'jobs'
			* * * * * www-data note own # job: own
			* * * * * backup note other # job: other
			* * * * * postgres note stranger
		jobs
		start_cron host1 host2 host3
		pass 1
		[ "$(cut -d ' ' -f 5- mnt/runs | sort | xargs)" = 'backup note other www-data note own' ]
		printf 'host%d: .*shop/postgres/.* was not made on this host: .*"Other users"\n' 1 2 3 | mails_are
		on host1 'exits() { runuser -u "$2" -- "${@:3}"; [ $? -eq "$1" ]; }'
		on host1 'exits 8 www-data raft-once --pause=1h shop/backup/other'
		on host1 'exits 8 www-data raft-once --pause=1h shop'
		on host1 'exits 8 www-data raft-once --remove shop/backup/other'
		on host1 'exits 125 www-data raft-once --force shop/backup/other true'
		on host1 'exits 125 www-data raft-lock --no-wait shop/crontab true'
		on host1 'exits 8 www-data raft-member remove 3 --certificate=keep'
		on host1 'exits 1 www-data cat /etc/raftkit/users/$(id -u backup)/tls/key.pem'
		on host1 'exits 8 nobody raft-once --list'
		on host1 'exits 0 www-data raft-once --pause=1h shop/www-data/own'
		on host1 'useradd -d /srv/ann -m ann && raft-setup invite ann | runuser -u ann -- raft-setup client -'
		on host1 'raft-setup invite ann2 | exits 7 root raft-setup client --user=ann -'
		on "$DUTY" "systemctl stop raftkit@${DUTY#host}"
		pass 1
		[ "$(grep 12:01 mnt/runs | cut -d ' ' -f 5-)" = 'backup note other' ]
	end
}
