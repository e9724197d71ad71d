#!/usr/bin/env bats
# raft-once with a name: --cron, -c, and what a call says that is not due.
# shellcheck disable=SC2016 # Commands are for the job's shell.

load helpers
load cron

NOTE='echo $RENAMED_HOST >>runs; . ./rest'

runs_are() { # HOST...
	[ "$(xargs <runs)" = "$*" ]
}

# Both outputs go to one place, as under cron.
job() { # HOST SPEC [OPTION...]
	on "$1" raft-once --zone=UTC --cron="$2" "${@:3}" job -c "$NOTE" 2>&1
}

begin() {
	: >runs
	: >rest
	start
}

@test "raft-once: wrong usage of --cron and -c exits 125" {
	run -125 raft-once --cron='0 25 * * *' job true
	[[ $output == *'--cron: bad hour "25"'* ]]
	run -125 raft-once --cron=@reboot job true
	run -125 raft-once --cron='0 0 30 2 *' job true
	[[ $output == *'no time matches'* ]]
	run -125 raft-once --cron=@daily --every=1d job true
	run -125 raft-once --cron=@daily --zone=Berlin job true
	[[ $output == *'has no zone "Berlin"'* ]]
	run -125 raft-once --zone=UTC job true
	run -125 raft-once job -c echo hello
	[[ $output == *'put it in quotes'* ]]
	run -125 raft-once --every=1d -c true
	[[ $output == *'the name is missing'* ]]
	run -125 raft-once --pause=1h --resume job
	run -125 raft-once --pause=400d job
}

@test "raft-once: --cron makes each scheduled run once, and a weekend is no miss" {
	local time
	begin
	for time in '05 09:00' '05 12:00' '05 17:00' '08 09:00'; do
		at "$time"
		prints_nothing job web1 '0 9,12,17 * * 1-5'
		prints_nothing job web2 '0 9,12,17 * * 1-5'
		[ "$time" != '05 17:00' ] || at '08 09:04'
		on web2 raft-once --check job
	done
	runs_are web1 web1 web1 web1
	at '08 12:05'
	run -2 on web2 raft-once --check job
	at '08 17:00'
	run -0 job web2 '0 9,12,17 * * 1-5'
	[ "$output" = 'raft-once: job has missed its run of 12:00' ]
	on web2 raft-once --check job
	at '08 18:00'
	run -125 job web2 '0 9,12,17 * * 1-5'
	[[ $output == *'called at 18:00, but the last scheduled time was 17:00'* ]]
}

@test "raft-once: --cron reads the schedule in --zone, and the command keeps TZ" {
	begin
	TZ=Asia/Tokyo on web1 raft-once --zone=Europe/Berlin --cron='0 13 * * *' job -c 'echo $TZ >runs'
	runs_are Asia/Tokyo
	record_has job 'done web1 * due=2027-02-02T12:00:00.000Z late=2027-02-02T12:05:00.000Z took=* cron=0_13_*'
}

@test "raft-once: with --cron, other hosts get the status in silence, and make further tries" {
	begin
	echo 'exit 7' >rest
	run -7 job web1 @hourly
	run -7 job web2 @hourly
	[ -z "$output" ]
	run -7 job web2 @hourly --tries=2
	runs_are web1 web2
	record_has job 'failed web2 status=7 try=2 *'
}

@test "raft-once: with --cron, another host takes over, and a pause during the run stays" {
	local first
	begin
	echo '[ $RENAMED_HOST = web2 ] && raft-once -q --pause=2h job || exec sleep 100' >rest
	(on web1 exec raft-once --zone=UTC --cron=@hourly job -c "$NOTE") 3>&- &
	first=$!
	echo "$first" >>waiting
	wait_for runs_are web1
	job web2 @hourly 3>&- &
	kill "$first"
	wait $!
	runs_are web1 web2
	record_has job 'done web2 * paused=2027-02-01T14:00:*'
	at '01 13:00'
	prints_nothing job web1 @hourly
	at '01 13:30'
	on web1 raft-once --check job
	runs_are web1 web2
}

@test "raft-once: a changed --cron is due at any newer time, with a note" {
	begin
	on web1 raft-once --every=1d job -c "$NOTE"
	prints_nothing job web2 '0 12 * * *'
	at '01 12:30'
	run -0 job web2 '30 12 * * *'
	[ "$output" = 'raft-once: the schedule of job was "0 12 * * *", and is now "30 12 * * *"' ]
	runs_are web1 web2
}

@test "raft-once: with --cron, a host whose clock is far ahead takes no slot" {
	begin
	at '03 12:00' web1.clock
	run -125 job web1 @hourly
	[[ $output == *"this host's clock is "*" ahead of the cluster's"* ]]
	job web2 @hourly
	runs_are web2
}

@test "raft-once: -c keeps a pipe and a redirection from the hosts that skip the job" {
	begin
	on web1 raft-once --every=1d dump -c 'seq 50000 | gzip >db.gz'
	on web2 raft-once --every=1d dump -c 'seq 50000 | gzip >db.gz'
	[ "$(zcat db.gz | wc -l)" -eq 50000 ]
}

@test "raft-once: a call that is not due fails if the shell has emptied a file for it" {
	local skip=(on web2 raft-once --every=1d dump true)
	begin
	on web1 raft-once --every=1d dump true >file 2>said
	"${skip[@]}" >>file 2>>said
	"${skip[@]}" >/dev/null 2>>said
	"${skip[@]}" >both 2>&1
	prints_nothing cat said both
	expect_status 125 "${skip[@]}" >file 2>said
	grep "put the whole line into -c" said
	expect_status 125 on web2 raft-once -q --every=1d dump true >file 2>said
	grep "the shell has emptied" said
	raft-once for-good true
	expect_status 125 raft-once for-good true >file 2>said
	set -o pipefail
	"${skip[@]}" 2>said | cat
	grep "put the whole line into -c" said
}

@test "raft-once: a call that is not due fails if its own host has run other arguments" {
	begin
	on web1 raft-once --every=1d backup touch shop
	run -125 on web1 raft-once --every=1d backup touch blog
	[[ $output == *'backup was not run, as this host has just run it with other arguments'* ]]
	run -0 on web1 raft-once -q --every=1d backup touch blog
	[ -z "$output" ]
	run -0 on web2 raft-once --every=1d backup touch blog
	[ -z "$output" ]
	run -0 on web1 raft-once --every=1d --min-interval=20h backup touch blog
	[ -z "$output" ]
	on web1 raft-once --force backup touch by-hand
	run -0 on web1 raft-once --every=1d backup touch shop
	[ -z "$output" ]
}

@test "raft-once: a call that is not due records a changed period and grace" {
	begin
	on web1 raft-once --every=1h job -c "$NOTE"
	on web2 raft-once -q --every=1d --grace=2h job -c "$NOTE"
	# Somebody tries the job by hand, without its grace.
	on web2 raft-once -q --every=1d job -c "$NOTE"
	runs_are web1
	at '02 13:59'
	on web2 raft-once --check job
	at '02 14:01'
	run -2 on web2 raft-once --check job
}
