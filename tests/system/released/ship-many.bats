#!/usr/bin/env bats

# raft-ship --many goes on with the states that 0.7.0 or 0.8.0 has just written, and the reverse.

load both
load ../../programs/ship

@test "ship-many: a file of pm2 that 0.7.0 took for a log is not shipped again" {
	find_both 1678e84f
	echo 1 >api__2027-01-01_00-00-00.log
	echo old | gzip >api__2026-01-01_00-00-00.log.gz
	echo 2 | tee api.log moved.log
	PATH=$OLD:$PATH many '*.log'
	echo 3 >api__2027-01-02_00-00-00.log
	PATH=$OLD:$PATH many '*.log'
	gzip api__2027-01-02_00-00-00.log
	echo 4 | tee -a api.log moved.log
	mv moved.log elsewhere
	run -0 many '*.log'
	[ -z "$output" ]
	echo 5 >>api.log
	PATH=$OLD:$PATH many '*.log'
	log_has api.log '2 4 5'
	log_has moved.log '2 4'
	[ "$(entry_count)" = 7 ]
}

@test "ship-many: daily files that 0.8.0 has given to a plain name stay there" {
	find_both 316a2708
	PATH=$OLD:$PATH many '*.log'
	next_moment
	echo 1 >app-2027-01-04.log
	PATH=$OLD:$PATH many '*.log'
	echo plain >app.log
	echo 2 >>app-2027-01-04.log
	PATH=$OLD:$PATH many '*.log'
	log_has app.log '1 2 plain'
	echo 3 >>app-2027-01-04.log
	many '*.log'
	echo 4 >>app-2027-01-04.log
	gzip app-2027-01-04.log
	many '*.log'
	echo 5 >>app.log
	PATH=$OLD:$PATH many '*.log'
	log_has app.log '1 2 plain 3 4 5'
	log_has app-2027-01-04.log 1
}

@test "ship-many: a daily file that 0.8.0 has skipped goes on, and its olddir is named once" {
	local n
	find_both 316a2708
	mkdir -p log/old
	touch -d '90 days ago' log/app.log
	echo 1 >log/app-2027-01-04.log
	: >log/web.log
	PATH=$OLD:$PATH many 'log/**/*.log'
	for n in {1..6}; do
		next_moment
		echo "$n" >>log/web.log
		PATH=$OLD:$PATH tolerate 3 many 'log/**/*.log'
		gzip <log/web.log >"log/old/web.log-2027010$n.gz"
		rm log/web.log
	done
	next_moment
	echo 7 >log/web.log
	echo 2 >>log/app-2027-01-04.log
	# As if the last run of 0.8.0 had come minutes after the rotations.
	touch -d '+2 minutes' state/.roster*
	run -3 many 'log/**/*.log'
	[[ $output == *'web.log-20270101.gz is not shipped: it is old'* ]]
	prints_nothing many 'log/**/*.log'
	log_has log/app.log '1 2'
	log_has log/web.log '1 2 3 4 5 6 7'
	[ "$(entry_count)" = 9 ]
}

@test "ship-many: the false alarm of 0.8.0 for an xz archive ends with the upgrade" {
	local n
	find_both 316a2708
	PATH=$OLD:$PATH many '*.log'
	next_moment
	seq 100 | xz >eipp.log.xz
	PATH=$OLD:$PATH run -3 many '*.log'
	for n in 2 3; do
		next_moment
		rm eipp.log.xz
		seq "$n" 100 | xz >eipp.log.xz
		run -0 many -q '*.log'
		[ -z "$output" ]
	done
}

@test "ship-many: the states of 0.9.0 go on beside archives that it could not read, and the reverse" {
	local packer n
	find_both d9f18caf
	mkdir -p {xz,bzip2}/old
	echo ancient | xz >xz/app.log-0.xz
	echo ancient | bzip2 >bzip2/app.log-0.bz2
	touch {xz,bzip2}/{app,moved}.log
	next_moment
	PATH=$OLD:$PATH many '**/*.log'
	next_moment
	# Each round writes a line to three logs, and rotates with delaycompress.
	for n in {1..9}; do
		for packer in xz bzip2; do
			echo "$n" | tee -a "$packer/"{app.log,"day-$n.log",moved.log} >/dev/null
			[ "$n" = 1 ] || "$packer" "$packer/"{"app.log-$((n - 1))","day-$((n - 1)).log"}
			[ "$n" = 1 ] || "$packer" "$packer/old/moved.log.$((n - 1))"
			mv "$packer/app.log" "$packer/app.log-$n"
			mv "$packer/moved.log" "$packer/old/moved.log.$n"
			touch "$packer/"{app,moved}.log
		done
		next_moment
		case $n in
		[1-5] | 8) PATH=$OLD:$PATH many '**/*.log' || [ $? = 3 ] ;;
		*) prints_nothing many -q '**/*.log' ;;
		esac
	done
	for packer in xz bzip2; do
		log_has "$packer/app.log" "$(seq -s ' ' 9)"
		log_has "$packer/moved.log" "$(seq -s ' ' 9)"
	done
	[ "$(entry_count)" = 54 ]
}
