#!/usr/bin/env bats
# Whether a shared crontab works, and its jobs by hand: raft-once --explain and --run-now.
# shellcheck disable=SC2016,SC2154 # Commands are for the job's shell; bats sets stderr.

load helpers
load cron

@test "--run-now: the job has the crontab's shell, variables, input and directory, and nothing else" {
	as_myself
	share <<-end
		HOME=$PWD/home
		SHELL=$BASH
		SHELL=$ONCE
		WHO = "a b"
		0 3 1 1 * $AS env >seen; cat &>input; exit 3 # job: a%one%two \%
	end
	mkdir home
	OUTER=1 run -3 on web1 raft-once --run-now "shop/$AS/a" web1.cron
	[ "$(<home/input)" = $'one\ntwo %' ]
	diff - <(grep -vE '^(_|PWD|SHLVL)=' home/seen | sort) <<-end
		HOME=$PWD/home
		LOGNAME=$AS
		PATH=/usr/bin:/bin
		SHELL=$BASH
		WHO=a b
	end
	record_has "shop/$AS/a" 'failed web1 status=3 * due=2028-01-01T03:00:00* forced=*'
}

@test "--run-now: refuses a job that is absent, running or another host's, and --force takes no command" {
	as_myself
	share <<-end
		HOME=$PWD
		0 3 * * * $AS $HELD
	end
	run -125 on web1 raft-once --run-now "shop/$AS/b" web1.cron
	[[ $output == *"web1.cron has no job shop/$AS/b"* ]]
	run -125 on web1 raft-once --force "shop/$AS/a" true
	[[ $output == *"raft-once --run-now shop/$AS/a" ]]
	run -125 on web2 raft-once --run-now "shop/$AS/a" web2.cron
	[[ $output == *'web1 is on duty'*--force* ]]
	touch hold
	on web2 raft-once --run-now --force "shop/$AS/a" web2.cron 3>&- &
	wait_for test -s runs
	run -125 on web1 raft-once --run-now "shop/$AS/a" web1.cron
	[[ $output == *'is running'* ]]
	rm hold
	wait $!
	[ "$(wc -l <runs)" -eq 1 ]
	record_has "shop/$AS/a" 'done web2 *'
	run -0 raft-once --force mistyped true
	[ "$output" = 'raft-once: there was no job mistyped; this run creates it' ]
}

@test "crontab: a line with aligned columns runs, as the leader of a session" {
	local line='echo $$ $(cut -d " " -f 5,6 /proc/$$/stat) >ids # job: a'
	share <<<"*  * * * *	root   $line"
	prints_nothing call web1 "  $line"
	[ "$(tr ' ' '\n' <ids | uniq -c | awk '{ print $1 }')" = 3 ]
}

@test "crontab: a job that can never be due is a problem" {
	crontab_of web1 <<-end
		0 0 * * mon-sun root true # job: backwards
		0 0 * * * root -n true # job: faulty
	end
	start
	keep web1
	for job in backwards faulty; do
		run -2 on web1 raft-once --check "shop/root/$job"
		[[ $output == *'it is never due'* ]]
	done
	run -1 on web1 raft-status --work
	[ "$(grep -c 'it is never due' <<<"$output")" -eq 2 ]
	sed -i 's/mon-sun/1-7/; s/ -n / /' web1.cron
	prints_nothing keep web1
	on web1 raft-status --work
}

@test "crontab: a run that a pause has skipped is not missed, although no call has come" {
	start
	on web1 raft-once --zone=UTC --cron='0 * * * *' job true
	on web1 raft-once --pause=3h job
	at '01 14:30'
	on web1 raft-once --check job
	on web1 raft-status --work
	on web1 raft-once --resume job
	on web1 raft-once --check job
	at '01 16:00'
	run -2 on web1 raft-once --check job
}

@test "crontab: --pause says if the job's name does not last" {
	share <<<'@daily root true'
	run -0 raft-once --pause=1h "$(raft-once --list -J | jq -r .name)"
	[[ $output == *'an edit of its command renames the job'* ]]
}

@test "crontab: with a PATH of its own, a call finds crontab, and quotes its error" {
	printf '%s\n' '#!/bin/sh' 'echo "ann is not allowed" >&2; exit 1' | install /dev/stdin crontab
	run -125 env PATH="$PWD" LOGNAME=ann "$ONCE" -c true
	[[ $output == *'crontab -l has failed: ann is not allowed'* ]]
	needs_namespaces
	TMPDIR=/absent run -125 unshare --map-root-user --mount sh -c \
		'mount --bind "$PWD" /usr/local/bin && PATH=/opt/shop/bin exec "$0" -c true' "$ONCE"
	[[ $output == *'ann is not allowed'* ]]
}

@test "--explain: points out a guard, and a host that is not on duty" {
	as_myself
	share <<<"@daily $AS test -x /absent && /absent"
	run -0 --separate-stderr on web2 raft-once --explain web2.cron
	[[ $stderr == *'line 4: a false test counts as a failed run'* ]]
	[[ $stderr == *'web1 is on duty, so the crontab of that host counts'* ]]
}

# Run the commands of standard input as root, with an /etc of their own that has cron.d.
with_own_etc() {
	needs_namespaces
	mkdir -p etc/cron.d
	printf '%s\n' root:x:0:0::/:/bin/sh >etc/passwd
	printf '%s\n' "SHELL=$ONCE" RAFT_CRONTAB=/etc/cron.d/shop '* * * * * root raft-once --crontab shop' >shop
	unshare --map-root-user --mount bash -euc "mount --bind etc /etc; $(cat)"
}

@test "--explain: names an installed file that cron ignores" {
	start
	with_own_etc <<-'end'
		is_named() { raft-once --explain "$1" 2>said && exit 1; grep "cron ignores /etc/cron.d/.*$2" said; }
		install -m 644 shop /etc/cron.d
		raft-once --explain /etc/cron.d/shop | grep 'has not succeeded yet'
		chmod 664 /etc/cron.d/shop
		is_named /etc/cron.d/shop 'chmod 644'
		chmod 644 /etc/cron.d/shop
		ln /etc/cron.d/shop /etc/shop
		is_named /etc/cron.d/shop 'hard link'
		rm /etc/shop
		ln -s "$PWD/shop" /etc/cron.d/shop.conf
		is_named shop 'its name'
	end
}

@test "--explain: fails if the installed --crontab line has not succeeded for three minutes" {
	start
	export -f on at
	with_own_etc <<-'end'
		install -m 644 shop /etc/cron.d
		explain() { on web1 raft-once --explain /etc/cron.d/shop >said 2>&1; }
		explain && exit 1
		grep 'has not succeeded for three minutes' said
		RAFT_CRONTAB=/etc/cron.d/shop LOGNAME=root on web1 raft-once -c 'raft-once --crontab shop'
		explain
		grep 'last succeeded at 2027-02-01 12:0' said
		at '01 12:10'
		explain && exit 1
		grep 'has not succeeded for three minutes' said
	end
}

@test "crontab: the call of a host that stands by does not wait from second 50 on" {
	local before
	share </dev/null
	before=$(requests)
	at '01 12:00:49'
	keep web2
	[ $(($(requests) - before)) -eq 1 ]
}

@test "--explain and --run-now: use nothing of a file that others can write" {
	as_myself
	share <<<"@daily $AS touch $PWD/ran # job: a"
	chmod o+w web1.cron
	run -0 on web1 raft-once --explain web1.cron
	[[ $output == *'is not checked, as other users can write the file'* ]]
	run -125 on web1 raft-once --run-now "shop/$AS/a" web1.cron
	[[ $output == *'can be written by other users'* ]]
	[ ! -e ran ]
}

@test "--explain: names each missing shell, and knows the user after su" {
	printf '%s\n' "SHELL=$ONCE" '* * * * * raft-once --crontab shop' SHELL=/absent/zsh \
		SHELL=/absent/raft-once '@daily true # job: a' >own
	start
	LOGNAME=nobody run -1 raft-once --explain own
	[[ $output == *"shop/$(id -un)/a"*'line 5: its SHELL, /absent/raft-once'*'line 5: its SHELL, /absent/zsh'* ]]
}
