#!/usr/bin/env bats

# raft-ship --many goes on with the states that 0.7.0, 0.8.0 and 0.9.0 wrote. ship.bash describes
# the sample.

load ship

many() { # ARG...
	ship --many "$@"
}

log_has() { # PATH LINES
	[ "$(lines_of "$key/$1")" = "$2" ]
}

entry_count() {
	raft-dump -k "$key/*" --format='%i\n' | wc -l
}

# 0.7.0 shipped 2 from api.log and moved.log. As logs of their own, it shipped 1 from
# api__2027-01-01_00-00-00.log and, in a second run, 3 from api__2027-01-02_00-00-00.log. It left
# out api__2026-01-01_00-00-00.log.gz.
@test "ship-many: a file of pm2 that 0.7.0 took for a log is not shipped again" {
	enter pm2
	gzip api__2027-01-02_00-00-00.log
	echo 4 | tee -a api.log moved.log
	mv moved.log elsewhere
	run -0 many '*.log'
	[ -z "$output" ]
	echo 5 >>api.log
	many '*.log'
	log_has api.log 2,4,5
	log_has moved.log 2,4
	[ "$(entry_count)" = 7 ]
}

# 0.8.0 shipped 1 from app-2027-01-04.log. Then that file got the line 2, and app.log appeared
# with the line `plain'. 0.8.0 shipped all three lines as those of app.log.
@test "ship-many: daily files that 0.8.0 has given to a plain name stay there" {
	enter daily
	log_has app.log 1,2,plain
	echo 3 >>app-2027-01-04.log
	many '*.log'
	echo 4 >>app-2027-01-04.log
	gzip app-2027-01-04.log
	many '*.log'
	echo 5 >>app.log
	many '*.log'
	log_has app.log 1,2,plain,3,4,5
	log_has app-2027-01-04.log 1
}

# 0.8.0 skipped log/app-2027-01-04.log, with the line 1, beside an empty log/app.log of 90 days.
# It shipped 1 to 6 from log/web.log, which was compressed into log/old after each run.
@test "ship-many: a daily file that 0.8.0 has skipped goes on, and its olddir is named once" {
	enter olddir
	echo 7 >log/web.log
	echo 2 >>log/app-2027-01-04.log
	# As if the last run of 0.8.0 had come minutes after the rotations.
	touch -d '+2 minutes' state/.roster*
	run -3 many 'log/**/*.log'
	[[ $output == *'web.log-20270101.gz is not shipped: it is old'* ]]
	prints_nothing many 'log/**/*.log'
	log_has log/app.log 1,2
	log_has log/web.log 1,2,3,4,5,6,7
	[ "$(entry_count)" = 9 ]
}

# eipp.log.xz appeared after the first run of 0.8.0, which then exited 3.
@test "ship-many: the false alarm of 0.8.0 for an xz archive ends with the upgrade" {
	local n
	enter alarm
	for n in 2 3; do
		next_moment
		rm eipp.log.xz
		seq "$n" 100 | xz >eipp.log.xz
		run -0 many -q '*.log'
		[ -z "$output" ]
	done
}

# 0.9.0 ran after the rounds 1 to 5. Each directory has an archive from before its first run.
@test "ship-many: the states of 0.9.0 go on beside archives that it could not read" {
	local packer n
	enter unread
	# Each round writes a line to three logs, and rotates with delaycompress.
	for n in {6..9}; do
		for packer in xz bzip2; do
			echo "$n" | tee -a "$packer/"{app.log,"day-$n.log",moved.log} >/dev/null
			"$packer" "$packer/"{"app.log-$((n - 1))","day-$((n - 1)).log"}
			"$packer" "$packer/old/moved.log.$((n - 1))"
			mv "$packer/app.log" "$packer/app.log-$n"
			mv "$packer/moved.log" "$packer/old/moved.log.$n"
			touch "$packer/"{app,moved}.log
		done
		next_moment
		prints_nothing many -q '**/*.log'
	done
	for packer in xz bzip2; do
		log_has "$packer/app.log" "$(seq -s , 9)"
		log_has "$packer/moved.log" "$(seq -s , 9)"
	done
	[ "$(entry_count)" = 54 ]
}
