#!/usr/bin/env bats
# If --explain names no fault, a crontab that typed.py has written runs as under plain cron.

load site

@test "cron: each line that --explain accepts has the runs, environment, input and session of plain cron" {
	export SEED=${SEED:-$RANDOM}
	echo "# seed $SEED" >&3
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		mkdir -p mnt/typed/{shared,plain,said}
		mkdir -m 777 mnt/typed/seen
		install /dev/stdin mnt/typed/look <<-'script'
			#!/bin/bash
			given=$(</proc/$$/environ /usr/bin/tr '\0' '\n') PATH=/usr/bin:/bin
			read -ra stat </proc/$$/stat
			{
				printf '%s\n' "$@"; date -u +%R; id; pwd; umask; od -c
				grep -v '^SKEWED_DAYS=' <<<"$given" | sort
				echo "leader: $((stat[5] == $$)), or its parent: $((stat[5] == PPID)); group: $((stat[4] == stat[5]))"
				[ "${stat[5]}" = $$ ] || cat "/proc/$PPID/comm"
			} >"$(mktemp "/mnt/typed/seen/$(hostname).XXXXXX")"
		script
		cp "$HERE/../cron/typed.py" mnt
		on host1 "/usr/bin/python3 /mnt/typed.py write $SEED /mnt/typed"
		on host1 "raft-setup invite backup | raft-setup client --user=backup -"
		on host1 'for file in /mnt/typed/shared/*; do
			raft-once -q --explain "$file" 2>"/mnt/typed/said/${file##*/}" >/dev/null || true; done'
		share </dev/null
		on host1 'install -m 644 /mnt/typed/shared/* /etc/cron.d'
		on client 'install -m 644 /mnt/typed/plain/* /etc/cron.d'
		start_cron client host1
		pass 4
		/usr/bin/python3 mnt/typed.py judge mnt/typed host1
		on host1 'for file in /etc/cron.d/typed*; do
			[ -s "/mnt/typed/said/${file##*/}" ] || raft-once --explain "$file" >/dev/null || exit; done'
	end
}

@test "cron: root runs another user's job by hand, with what cron gives it" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		admit backup
		mkdir -m 777 mnt/seen
		share <<-'jobs'
			SKEWED_DAYS=/mnt/clock.shared
			0 12 * * * backup { env | grep -vE '^(LD_PRELOAD|SKEWED_DAYS|TMPDIR)=' | sort; id; pwd; umask; od -c; ls /proc/self/fd | grep -cx 9; true; } >/mnt/seen/last # job: a%a\\b%c \% \\%
		jobs
		start_cron host1
		pass 1
		mv mnt/seen/{last,cron}
		at_second 30 on host1 'raft-once --run-now shop/backup/a 9</etc/passwd'
		diff mnt/seen/{cron,last}
		share <<-'jobs'
			SKEWED_DAYS=/mnt/clock.shared
			@daily backup head -n 1 <&2; head -n 1 </dev/tty; echo ended # job: a
		jobs
		on host1 'echo secret | script -qec "raft-once --run-now shop/backup/a" /mnt/typed >/dev/null'
		grep ended mnt/typed
		[ "$(grep -c secret mnt/typed)" -le 1 ] # The terminal's echo.
		on host1 'runuser -u www-data -- raft-once --run-now shop/backup/a 2>&1 | grep "a job of the user backup"'
	end
}

@test "cron: where crond is BusyBox, --explain names the lines that it reads differently" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		share <<-'jobs'
			0 0 */3 * * root note 6
			0 0 * * 7 root note 7
			0 0 15 * 0-6 root note 8
			0 0 1 * */2 root note 9
			0 0 1-31/3 * * root note sound
			0 0 15 * mon root note sound, too
			@daily root note $(date +\%F) # job: twelve
			0 0 * * * root note same # job: a
			0 0 * * * root note same # job: b
			# A comment \
			SHELL = /usr/local/bin/raft-once
		jobs
		on host1 'raft-once --explain /mnt/shop'
		on host1 'rm -f /usr/sbin/busybox; touch /usr/sbin/busybox; ln -sf busybox /usr/sbin/crond'
		on host1 '! raft-once --explain /mnt/shop 2>/mnt/said'
		cat mnt/said
		[ "$(grep -oP 'line \K\d+(?=: BusyBox)' mnt/said | sort -n | xargs)" = '5 6 7 8 9 12 14 15 16' ]
	end
}
