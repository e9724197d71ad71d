#!/usr/bin/env bats
# raft-ship --many: files that keep their lines, but get new inodes or other times.

load ship

quietly() {
	prints_nothing many -q '*.log'
	next_moment
}

# Give FILE the time of a day in 2020, with a fraction of a second.
date_back() { # DAY FILE [FRACTION]
	touch -d "2020-01-0$1 12:00:00.${3:-25}" "$2"
}

# In a new subshell, print how many bytes the command has read.
bytes_read_by() { # COMMAND [ARG...]
	local -r shell=$BASHPID
	"$@" && awk '/^rchar/ { print $2 }' "/proc/$shell/io"
}

@test "fetched: short archives are not repeated by a copy without times, rotated or not" {
	local day n
	mkdir far
	echo 0 >far/app.log
	for day in 1 2 3 4; do
		cp far/* .
		quietly
		cp far/* .
		quietly
		for n in 3 2 1; do
			[ ! -e "far/app.log.$n.gz" ] || mv far/app.log.{"$n","$((n + 1))"}.gz
		done
		gzip <far/app.log >far/app.log.1.gz
		echo "$day" >far/app.log
	done
	rsync -r --ignore-times far/ .
	quietly
	rsync -r --ignore-times far/ .
	quietly
	log_has app.log '0 1 2 3 4'
}

@test "fetched: a dated archive keeps its lines under its name, but another date has new ones" {
	echo 1 >app.log
	quietly
	echo 2 >app.log-20270101
	mv app.log app.log-20261231
	echo 3 >app.log
	gzip app.log-*
	quietly
	touch app.log-*
	quietly
	log_has app.log '1 2 3'
	rm app.log-20270101.gz
	mv app.log app.log-20270102
	echo 4 >app.log
	echo 2 | gzip >app.log-20270103.gz
	quietly
	log_has app.log '1 2 3 2 4'
}

@test "fetched: a copy by tar repeats no archive, although it is rotated before the next run" {
	mkdir log
	cd log
	seq 3000 | gzip >app.log.2.gz
	date_back 1 app.log.2.gz
	echo old | gzip >app.log.1.gz
	date_back 2 app.log.1.gz
	echo 1 >app.log
	next_moment
	many -q --state=../state '*.log'
	next_moment
	echo job | gzip >job.log.gz
	mv app.log.{2,3}.gz
	mv app.log.{1,2}.gz
	gzip <app.log >app.log.1.gz
	echo 2 >app.log
	many --state=../state '*.log'
	tar --format=gnu -cf ../copy.tar .
	rm ./*
	tar -xf ../copy.tar
	mv app.log.{3,4}.gz
	mv app.log.{2,3}.gz
	mv app.log.{1,2}.gz
	gzip <app.log >app.log.1.gz
	echo 3 >app.log
	prints_nothing many --state=../state '*.log'
	[ "$(raft-dump --raw | sort | xargs)" = '1 2 3 job' ]
}

@test "fetched: a finished file is not decompressed after bzip2, which keeps only seconds" {
	head -c 6000000 /dev/urandom | base64 -w 1000 >app.log.1
	date_back 1 app.log.1
	echo next >app.log
	quietly
	bzip2 -1 app.log.1
	echo more >>app.log
	[ "$(bytes_read_by many '*.log')" -lt 3000000 ]
	[ "$(entry_count)" = 8002 ]
}

@test "fetched: files from before the first run stay skipped after bzip2" {
	seq 3000 >app.2.log
	date_back 1 app.2.log
	echo old >app.1.log
	date_back 1 app.1.log 5
	echo 1 >app.log
	date_back 1 app.log 75
	next_moment
	quietly
	bzip2 app.?.log
	quietly
	[ "$(raft-dump --raw)" = 1 ]
}

@test "fetched: bzip2 hides no line that was written in the second of the last run" {
	seq 3000 >app.log.1
	date_back 1 app.log.1
	echo next >app.log
	date_back 1 app.log 5
	quietly
	echo late >>app.log.1
	date_back 1 app.log.1 75
	bzip2 app.log.1
	quietly
	log_has app.log "$(seq 3000 | xargs) next late"
}
