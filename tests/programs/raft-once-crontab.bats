#!/usr/bin/env bats
# raft-once as the SHELL of a crontab. tests/system/cron has the same with the real cron.
# shellcheck disable=SC2016 # Commands are for the job's shell.

load helpers
load cron

@test "crontab: the host on duty runs the whole line, and the others wait for that" {
	local line='seq 50000 | gzip >db.gz && echo $RENAMED_HOST >>runs' other
	share <<<"30 2 * * * root $line"
	at '02 02:30'
	begin_call web2 "$line"
	other=$!
	prints_nothing call web1 "$line"
	wait "$other"
	prints_nothing call web1 "$line"
	prints_nothing call web2 "$line"
	runs_are web1
	[ "$(zcat db.gz | wc -l)" -eq 50000 ]
	prints_nothing cat mail
	on web2 raft-once --list -J | holds '(.name | test("^shop/root/seq-[0-9a-f]{6}$")) and .state == "done"
		and .host == "web1" and .cron == "30 2 * * *" and .due == "2027-02-03T02:30:00.000Z"'
}

@test "crontab: each of three runs a day is made, although the calls are late" {
	local time
	share <<<"0 9,12,17 * * * root $NOTE"
	for time in '01 12:00' '01 17:03' '02 09:00' '02 12:20' '02 17:00'; do
		at "$time"
		prints_nothing call web1 "$NOTE"
		prints_nothing keep web1
	done
	runs_are web1 web1 web1 web1 web1
}

@test "crontab: a waiting host takes the duty when it is free, and makes the run" {
	local job
	share <<<"* * * * * root $NOTE"
	begin_call web2 "$NOTE"
	job=$!
	begin_call web2 "$(duty_line)"
	expire @lock/shop/crontab
	wait "$job"
	is_on_duty web2
	prints_nothing call web1 "$NOTE"
	runs_are web2
	prints_nothing cat mail
}

@test "crontab: the command gets its shell, its input and TZ, and no variable of raftkit" {
	local line='cat >input; echo "$SHELL $0 ${TZ-} ${RAFT_CRONTAB-}${RAFT_IF-}" >seen'
	share <<-end
		SHELL=$BASH
		SHELL=$ONCE
		* * * * * root $line%hello
		@reboot root $line # at boot
	end
	echo hello | TZ=Asia/Tokyo call web1 "$line"
	[ "$(<input) $(<seen)" = "hello $BASH $BASH Asia/Tokyo " ]
	raft-cluster kill all
	unset TZ
	call web2 "$line # at boot" </dev/null
	[ "$(<seen)" = "$BASH $BASH  " ]
}

@test "crontab: without RAFT_CRONTAB, the line comes from crontab -l" {
	start
	printf '%s\n' "SHELL=$ONCE" "* * * * * $(duty_line)" "* * * * * $NOTE" >own
	printf '%s\n' '#!/bin/sh' "[ \$1 = -l ] && exec cat $PWD/own" | install /dev/stdin crontab
	PATH=$PWD:$PATH LOGNAME=ann on web1 raft-once -c "$(duty_line)"
	PATH=$PWD:$PATH LOGNAME=ann on web1 raft-once -c "$NOTE"
	record_has shop/ann/a 'done web1 *'
	PATH=$PWD:$PATH LOGNAME=$(id -un) run -0 on web1 raft-once --explain
	[[ ${lines[1]} == "   3 shop/$(id -un)/a "*'one host 2027-02-01 12:01 '"$NOTE" ]]
	[[ ${lines[2]} == "This host's --crontab line last succeeded at 2027-02-01 12:0"[01]. ]]
}

@test "crontab: a failure prints one line until the job has succeeded again" {
	share <<<"* * * * * root $HELD"
	echo 'exit 3' >rest
	run -3 call web1 "$HELD"
	[ "$output" = "raft-once: $(label_of web1) failed with status 3" ]
	prints_nothing call web2 "$HELD"
	at '01 12:01'
	run -3 call web1 "$HELD"
	[ -z "$output" ]
	run -2 on web2 raft-once --check shop/root/a
	: >rest
	at '01 12:02'
	call web1 "$HELD"
	on web2 raft-once --check shop/root/a
	echo 'kill -9 $$' >rest
	at '01 12:03'
	run -137 call web1 "$HELD"
	[ "$output" = "raft-once: $(label_of web1) was ended by signal 9" ]
}

@test "crontab: neither a command nor its output enters the cluster, except with --message" {
	local line='PASSWORD="a secret" sh -c "echo $((6 * 7))-hidden; exit 1" secret'
	share <<<"* * * * * root $line"
	run -1 call web1 "$line"
	[[ $output == 42-hidden* ]]
	fails grep -raE 'secret|hidden|PASSWORD' "$RAFT_CLUSTER_DIR"
	local -x OPTIONS=--message
	crontab_of web1 <<<"* * * * * root $line"
	at '01 12:01'
	run -1 call web1 "$line"
	[ "$output" = 42-hidden ]
	raft-once --list -J | holds '.message == "42-hidden"'
	fails grep -raE 'secret|PASSWORD' "$RAFT_CLUSTER_DIR"
}

@test "crontab: runs overlap on one host, and a signal reaches the command" {
	local first
	share <<<"* * * * * root $HELD"
	touch hold
	begin_call web1 "$HELD"
	first=$!
	wait_for runs_are web1
	at '01 12:01'
	begin_call web1 "$HELD"
	wait_for runs_are web1 web1
	record_has shop/root/a 'began web1 *since=2027-02-01T12:00:* slot=2027-02-01T12:01:00*'
	kill "$first"
	expect_status 143 wait "$first"
	record_has shop/root/a 'failed web1 status=143 * slot=2027-02-01T12:01:00*'
	rm hold
	wait $!
}

@test "crontab: a long run is no problem while later runs succeed, and their failures are silent" {
	local line='flock -n -E $(cat rest) lock sh -c "echo >>runs; while [ -e hold ]; do sleep 0.1; done" # job: a'
	share <<<"0 * * * * root $line"
	echo 1 >rest
	touch hold
	begin_call web1 "$line"
	wait_for test -s runs
	at '01 13:00'
	run -1 call web1 "$line"
	[ -z "$output" ]
	at '01 14:00'
	run -1 call web1 "$line"
	run -2 on web2 raft-once --check shop/root/a
	[[ $output == *'takes too long'* ]]
	echo 0 >rest
	at '01 15:00'
	call web1 "$line"
	on web2 raft-once --check shop/root/a
	rm hold
	wait $!
}

@test "crontab: a script finds no second copy of itself, and may signal its process group" {
	local line="exec $PWD/guarded # job: a"
	install /dev/stdin guarded <<-'end'
		#!/bin/bash
		pgrep -f "$0" >found
		trap 'trap "" TERM; kill 0' EXIT
		[ "$(<found)" = $$ ]
	end
	share <<<"* * * * * root $line"
	prints_nothing env SHELL="$ONCE" RAFT_CRONTAB="$PWD/web1.cron" LOGNAME=root \
		bash -c "$(declare -f on); on web1 setsid -w raft-once -c \"\$(tail -n 1 web1.cron | cut -d ' ' -f 7-)\""
	record_has shop/root/a 'done *'
}

@test "crontab: after a forced run, the checks notice again that no cron is running" {
	local NOTE='true # job: a'
	as_myself
	share <<<"0 13 * * * $AS $NOTE"
	on web1 raft-once --zone=UTC --cron=@daily single true
	at '02 13:05'
	on web1 raft-once --run-now "shop/$AS/a" web1.cron
	on web1 raft-once --force single true
	on web1 raft-status --work
	at '02 13:11'
	run -2 on web1 raft-once --check "shop/$AS/a"
	at '03 00:06'
	on web1 raft-once --check single
	at '06 00:00'
	run -2 on web1 raft-once --check single
}

@test "crontab: a record with a name that is too long for a lock does not end the round" {
	share <<<"0 13 * * * root $NOTE"
	put_record "shop/ann/$(printf 'a%.0s' {1..238})" 'new - cron=0_12_*_*_*'
	at '01 13:05'
	run -0 keep web1
	[ "${lines[0]}" = "raft-once: $(label_of web1) has missed its run of 13:00" ]
	[ "$(raft-once --list -J | wc -l)" -eq 1 ]
}

@test "crontab: two lines of one job that share a time both run" {
	local line='cat >>runs'
	share <<-end
		0 * * * * root $line%one
		0 12 * * * root $line%two
	end
	call web1 "$line" <<<one
	call web1 "$line" <<<two
	call web2 "$line" <<<other
	at '01 13:00'
	call web1 "$line" <<<one
	call web1 "$line" <<<again
	runs_are one two one
}

@test "crontab: a lost run is reported once, is not repeated, and its late end counts" {
	local job
	share <<<"0 12 * * * root $HELD"
	touch hold
	begin_call web1 "$HELD"
	job=$!
	wait_for runs_are web1
	kill -STOP "$job"
	expire @lock/shop/crontab
	expire @once/@running/shop/root/a
	at '01 12:02'
	run -0 keep web2
	[ "${lines[0]}" = "raft-once: $(label_of web2): web1 began it at 12:00, and was lost; the run is not repeated" ]
	prints_nothing keep web2
	prints_nothing call web2 "$HELD"
	run -2 on web2 raft-once --check shop/root/a
	kill -CONT "$job"
	rm hold
	wait "$job"
	runs_are web1
	on web2 raft-once --check shop/root/a
}

@test "crontab: the end of an old run does not replace the record of a newer one" {
	local job
	share <<<"* * * * * root $HELD"
	touch hold
	begin_call web1 "$HELD"
	job=$!
	wait_for runs_are web1
	kill -STOP "$job"
	expire @lock/shop/crontab
	expire @once/@running/shop/root/a
	rm hold
	keep web2
	at '01 12:01'
	echo 'exit 4' >rest
	run -4 call web2 "$HELD"
	kill -CONT "$job"
	tolerate 4 wait "$job"
	record_has shop/root/a 'failed web2 status=4 *'
}

# Weekdays, three times a day, and monthly: SPEC, the last run or '', and the one that is missed.
@test "crontab: the first missed run is reported after five minutes, once, and none before" {
	local NOTE='true # job: a'
	as_myself
	local spec last missed
	while IFS='|' read -r spec last missed; do
		at '01 06:00'
		share <<<"$spec $AS $NOTE"
		if [ "$last" ]; then
			at "$last"
			call web1 "$NOTE"
		fi
		at "$missed"
		prints_nothing keep web1
		at "${missed%?}4"
		prints_nothing keep web1
		on web2 raft-once --check "shop/$AS/a"
		on web2 raft-status --work --plugin
		at "${missed%?}5"
		run -0 keep web1
		[ "${lines[0]}" = "raft-once: $(label_of web1) has missed its run of ${missed#* }" ]
		[ "${lines[1]}" = "  to make up for that: raft-once --run-now shop/$AS/a" ]
		run -2 on web2 raft-once --check "shop/$AS/a"
		[[ $output == "RAFT CRITICAL - shop/$AS/a: overdue: "*"the run of ${missed#* } was missed"* ]]
		run -1 on web2 raft-status --work
		[[ $output == *'it has missed a run that was due 5m'*"raft-once --run-now shop/$AS/a"* ]]
		at "${missed%?}6"
		prints_nothing keep web1
		on web1 raft-once --run-now "shop/$AS/a" web1.cron
		prints_nothing keep web1
		on web2 raft-once --check "shop/$AS/a"
		raft-cluster down
		rm -r "$RAFT_CLUSTER_DIR"
	done <<-end
		30 6 * * 1,5|01 06:30|05 06:30
		0 9,12,17 * * *|01 09:00|01 12:00
		0 7 1,28 * *|01 07:00|28 07:00
		0 7 15 * *||15 07:00
	end
}

@test "crontab: a run that a later call passes over is reported by the --crontab line" {
	share <<<"* * * * * root $NOTE"
	call web1 "$NOTE"
	at '01 12:03'
	prints_nothing call web1 "$NOTE"
	run -0 keep web1
	[ "${lines[0]}" = "raft-once: $(label_of web1) has missed runs from 12:01 to 12:02" ]
	curl -fsS "$(url_of 1)/v1/work" | holds '.jobs[0].missed == "2027-02-01T12:02:00.000Z"'
}

@test "crontab: only the file of the host on duty counts, and a lasting difference is mailed" {
	share <<-end
		0 13 * * * root $NOTE
		0 13 * * * root true # job: retired
	end
	on web1 raft-once --cron=@daily shop/root/single true
	crontab_of web2 <<<"5 13 * * * root $NOTE"
	prints_nothing stand_by web2 '01 12:01'
	run -0 stand_by web2 '01 12:11'
	[[ $output == *'web2.cron: the jobs or the time zone differ from those of web1, which is on duty' ]]
	prints_nothing stand_by web2 '01 12:12'
	record_has shop/root/a 'new - due=2027-02-01T13:00:00* late=2027-02-01T13:05:00* cron=0_13_*'
	crontab_of web1 <<<"5 13 * * * root $NOTE"
	prints_nothing keep web1
	record_has shop/root/a 'new - due=2027-02-01T13:05:00*'
	[ "$(raft-once --list -J | jq -r .name | xargs)" = 'shop/root/a shop/root/single' ]
	prints_nothing stand_by web2 '01 13:30'
}

@test "crontab: the record of a removed line stays while its job runs" {
	local job
	share <<<"* * * * * root $HELD"
	touch hold
	begin_call web1 "$HELD"
	job=$!
	wait_for runs_are web1
	crontab_of web1 </dev/null
	prints_nothing keep web1
	record_has shop/root/a 'began *'
	rm hold
	wait "$job"
	prints_nothing keep web1
	fails record shop/root/a
}

@test "crontab: a pause skips runs, also of a new line, misses none, and ends" {
	as_myself
	share <<<"0 * * * * $AS $NOTE"
	run -0 on web2 raft-once --pause=90m shop
	[ "$output" = 'raft-once: 1 job is paused until 13:30' ]
	call web1 "$NOTE"
	crontab_of web1 <<-end
		0 * * * * $AS $NOTE
		0 * * * * $AS echo b >>$PWD/runs # job: b
		0 * * * * $AS echo c >>runs # job: c
	end
	at '01 13:00'
	call web1 "echo b >>$PWD/runs # job: b"
	keep web1
	call web1 'echo c >>runs # job: c'
	at '01 13:06'
	prints_nothing keep web1
	runs_are
	on web2 raft-status --work | grep "shop/$AS/c .*new, paused"
	on web2 raft-once --list | grep "^shop/$AS/b .* 0 \* \* \* \* *paused until 2027-02-01 13:30$"
	on web2 raft-once -q --pause=1d "shop/$AS/b"
	on web2 raft-once -q --pause=1d "shop/$AS/c"
	on web2 raft-once --resume "shop/$AS/c"
	at '01 14:00'
	call web1 "$NOTE"
	call web1 "echo b >>$PWD/runs # job: b"
	call web1 'echo c >>runs # job: c'
	on web2 raft-once --run-now --force "shop/$AS/b" web1.cron
	runs_are web1 c b
	prints_nothing keep web1
	on web2 raft-once -q --pause=10m shop
	run -0 on web2 raft-once --resume shop
	[ "$output" = 'raft-once: 1 job keeps its own pause; see raft-once --list' ]
	record_has "shop/$AS/b" 'done web2 * paused=2027-02-02T13:06*'
	fails record_has "shop/$AS/c" '* paused=*'
	run -3 raft-once --pause=1h other
	raft-once --every=1d periodic true
	run -7 raft-once --pause=1h periodic
}

@test "crontab: --remove takes a whole crontab that no host is on duty for" {
	share <<<"@daily root $NOTE"
	raft-once -q --pause=1h shop
	run -7 raft-once --remove shop
	expire @lock/shop/crontab
	raft-once --remove shop
	prints_nothing raft-dump --latest -k '@*'
	run -3 raft-once --remove shop
}

@test "crontab: a call waits for the cluster during its grace, and then gives up in silence" {
	local job
	share <<<"0 * * * * root $NOTE"
	raft-cluster kill 1
	begin_call web1 "$NOTE"
	job=$!
	at '01 12:04'
	on member raft-cluster restart 1
	wait "$job"
	runs_are web1
	raft-cluster kill 1
	at '01 13:04:58'
	unset RAFT_TIMEOUT
	run -125 call web1 "$NOTE"
	[ -z "$output" ]
	run -125 script -qec "RAFT_CRONTAB=web1.cron LOGNAME=root raft-once -c ${NOTE@Q}" /dev/null
	[[ $output == *'the cluster does not answer; the run of shop/root/a (line 4 of web1.cron) at '*' was not made on this host'* ]]
}

@test "crontab: the --crontab line mails an outage when it begins, and then hourly" {
	local time
	share <<<"@daily root $NOTE"
	raft-cluster kill 1
	for time in 12:01 12:02 13:00 13:01 13:02; do
		at "01 $time:50"
		RAFT_TIMEOUT='' run -125 keep web1
		[ -z "$output" ] || echo "$time ${lines[0]}" >>mail
	done
	on member raft-cluster restart 1
	at '01 13:03'
	prints_nothing keep web1
	printf '%s raft-once: the cluster does not answer; this host cannot run the jobs of shop\n' \
		12:01 13:01 | diff - mail
}

@test "crontab: the end of a run during an outage is recorded later, and cron does not wait" {
	local job
	share <<<"* * * * * root $HELD"
	touch hold
	begin_call web1 "$HELD"
	job=$!
	wait_for runs_are web1
	raft-cluster kill 1
	rm hold
	wait "$job"
	on member raft-cluster restart 1
	wait_for record_has shop/root/a 'done web1 *'
	prints_nothing cat mail
}

@test "crontab: a host whose clock is ahead by more than the grace takes no duty and no slot" {
	share <<<"0 * * * * root $NOTE"
	at '01 15:00' web1.clock
	run -125 call web1 "$NOTE"
	[ -z "$output" ]
	run -125 keep web1
	[[ $output == *"this host's clock is "[23]h*" ahead of the cluster's"* ]]
	run -125 keep web1
	[ -z "$output" ]
	keep web2
	call web2 "$NOTE"
	runs_are web2
}

@test "crontab: a host in another zone that takes over repeats no run" {
	share <<<"0 12 * * * root $NOTE"
	call web1 "$NOTE"
	local -x ZONE=America/Sao_Paulo
	crontab_of web2 <<<"0 12 * * * root $NOTE"
	expire @lock/shop/crontab
	run -0 keep web2
	[[ $output == *"$(label_of web2) was due at a time that does not follow from its schedule"* ]]
	at '01 15:00'
	prints_nothing call web2 "$NOTE"
	prints_nothing keep web2
	at '02 15:00'
	call web2 "$NOTE"
	runs_are web1 web2
}

@test "crontab: a fault of one line is mailed once by the --crontab line, and stops no other job" {
	share <<<"* * * * * root $NOTE"
	crontab_of web1 <<-end
		* * * * * root $NOTE
		0~30 * * * * root echo bad >>runs
		SHELL=/bin/sh
		@daily root true
	end
	run -0 keep web1
	[[ ${lines[0]} == *'web1.cron: line 5: bad minute "0~30"' ]]
	[[ ${lines[1]} == *'web1.cron: line 7 runs on every host, as line 6 sets SHELL; '* ]]
	prints_nothing keep web1
	run -125 call web1 'echo bad >>runs'
	[ -z "$output" ]
	call web1 "$NOTE"
	runs_are web1
	run -1 raft-once --explain web1.cron
	[[ $output == *'line 5: bad minute'*'line 7 runs on every host'* ]]
}

# The call is refused with a mail that has TEXT. Within the hour, the next call has none.
mails_once() { # TEXT COMMAND...
	run -125 "${@:2}"
	[[ $output == *"$1"* ]]
	run -125 "${@:2}"
	[ -z "$output" ]
}

@test "crontab: a call that cannot be served runs nothing, and mails at most hourly" {
	share <<<"0 9 * * * root $NOTE"
	mails_once "$(label_of web1): called at 12:00, but the last scheduled time was 09:00" call web1 "$NOTE"
	prints_nothing call web2 "$NOTE"
	mails_once "this line is not in $PWD/web1.cron" call web1 'echo other >>runs'
	AS=ann mails_once 'with the user ann' call web1 "$NOTE"
	FILE=absent mails_once "root cannot read $PWD/absent: No such file" call web1 "$NOTE"
	mails_once '--crontab needs SHELL=/usr/bin/raft-once above it' raft-once --crontab shop
	SHELL=$ONCE mails_once 'systemd-cron is not supported' raft-once "$PWD/rest"
	cp web1.cron copy.cron
	FILE=copy.cron mails_once 'another crontab of this host has the name shop' keep web1
	sed -i /--crontab/d copy.cron
	FILE=copy.cron mails_once 'copy.cron: it has no --crontab line' call web1 "$NOTE"
	sed -i -e 1iCRON_TZ=UTC -e 's/ --zone=UTC//' web1.cron
	mails_once 'line 1: CRON_TZ needs --zone' call web1 'raft-once --crontab shop'
	run -125 call web1 "$NOTE"
	[ -z "$output" ]
	at '01 13:00'
	run -125 call web1 'raft-once --crontab shop'
	[[ $output == *CRON_TZ* ]]
	runs_are
}

@test "crontab: --explain shows each line without a cluster, and what cron would get wrong" {
	local me
	me=$(id -un)
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS RAFT_TIMEOUT=''
	cat >shop <<-end
		17 * * * * $me find /var/tmp/shop -delete
		SHELL=$ONCE
		RAFT_CRONTAB=/etc/cron.d/shop
		* * * * * $me $(duty_line)
		15 3 * * * $me rsync a b # job: upload
		0 0 29 2 * $me true # job: leap
		@reboot $me warm
	end
	run -0 --separate-stderr on web1 raft-once --explain shop
	diff - <(tr -s ' ' <<<"$output") <<-end
		LINE JOB RUNS ON NEXT COMMAND
		 1 - every host 2027-02-01 12:17 find /var/tmp/shop -delete
		 5 shop/$me/upload one host 2027-02-02 03:15 rsync a b # job: upload
		 6 shop/$me/leap one host 2028-02-29 00:00 true # job: leap
		 7 - every host at boot warm

		This file is not installed, so cron does not read it.
	end
	[[ $stderr == *"the users' access to it was not checked" ]]
	printf '%s\n' "@daily $me warm" '@daily no-such-user true' MAILTO=ops "@daily $me true" >>shop
	sed -i s/=UTC/=Pacific\\/Chatham/ shop
	sed -i /^RAFT_CRONTAB/d shop
	run -1 raft-once --explain shop
	[[ $output == *'line 3 needs RAFT_CRONTAB=PATH above it'* ]]
	[[ $output == *'line 6: @reboot has the command of line 7, and will be skipped'* ]]
	[[ $output == *'line 8: this host has no user "no-such-user"'* ]]
	[[ $output == *"missed runs are mailed to $me, as MAILTO is set only below line 3"* ]]
	[[ $output == *"Pacific/Chatham is not this host's time zone"* ]]
	run -1 raft-once --explain absent
}

@test "crontab: a user with its own keys runs its jobs, and can change nothing else" {
	local keys as_ann duty
	crontab_of web1 <<-end
		* * * * * ann $NOTE
		* * * * * bob $NOTE
	end
	SAFE=1 start
	on member raft-cert client -q --keys='shop/ann/*' "$RAFT_TLS" ann
	on member raft-cert client -q --keys='blog/*' "$RAFT_TLS" eve
	keep web1
	on web1 raft-once -q --pause=1m shop
	on web1 raft-once --resume shop/ann/a
	RAFT_TLS=$RAFT_TLS/ann AS=ann call web1 "$NOTE"
	runs_are web1
	on web1 raft-dump --latest -k '@*' >before
	duty=$(on web1 raft-dump --latest -k @lock/shop/crontab --format=%i)
	keys=https://$(url_of 1 | cut -d / -f 3)/v1/keys
	status_for() { # USER CURL-OPTION...
		on web1 curl -sS -o /dev/null -w '%{http_code}' --cacert "$RAFT_TLS/ca.pem" \
			--cert "$RAFT_TLS/$1/cert.pem" --key "$RAFT_TLS/$1/key.pem" "${@:2}"
	}
	[ "$(status_for ann "$keys/@lock/shop/crontab")" = 200 ]
	[ "$(status_for eve "$keys/@lock/shop/crontab")" = 403 ]
	[ "$(status_for ann "$keys/@lock/shop/other")" = 403 ]
	[ "$(status_for ann -d x "$keys/@lock/shop/crontab?reserved=1")" = 403 ]
	[ "$(status_for ann -d x "$keys?key=@crontab/shop/pause&reserved=1")" = 403 ]
	[ "$(status_for ann -d x "$keys/@once/shop/bob/a?reserved=1")" = 403 ]
	[ "$(status_for ann -X POST -H "If-Match: \"$duty\"" "$keys/@lock/shop/crontab?renew&reserved=1")" = 403 ]
	[ "$(status_for ann -X DELETE "$keys/@lock/shop/crontab?reserved=1")" = 403 ]
	[ "$(status_for ann -X DELETE "$keys?if=@lock/shop/crontab=$duty&reserved=1")" = 403 ]
	as_ann=(on web1 env "RAFT_TLS=$RAFT_TLS/ann")
	run -8 "${as_ann[@]}" raft-once --pause=1h shop/bob/a
	run -8 "${as_ann[@]}" raft-once --pause=1h shop
	run -8 "${as_ann[@]}" raft-once --resume shop
	run -8 "${as_ann[@]}" raft-once --remove shop/bob/a
	run -125 "${as_ann[@]}" raft-once --force shop/bob/a true
	run -125 "${as_ann[@]}" raft-lock shop/crontab true
	RAFT_TLS=$RAFT_TLS/ann AS=bob mails_once 'lacks the pattern shop/bob/a' call web1 "$NOTE"
	on web1 raft-dump --latest -k '@*' | diff before -
}

@test "crontab: with 500 lines, a minute without changes takes at most five requests" {
	local before
	seq 500 | awk -v held="$HELD" '{ print $1 % 60, "3 * * * root true", $1 } END { print "* * * * * root", held }' >many
	share <many
	[ "$(raft-once --list -J | wc -l)" -eq 501 ]
	touch hold
	begin_call web1 "$HELD"
	wait_for runs_are web1
	kill -STOP $!
	before=$(requests)
	prints_nothing keep web1
	[ $(($(requests) - before)) -le 5 ]
	before=$(requests)
	prints_nothing stand_by web2 '01 12:00'
	[ $(($(requests) - before)) -le 4 ]
	rm hold
	kill -CONT $!
	wait $!
}
