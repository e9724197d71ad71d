#!/usr/bin/env bats
# raft-ship --many loses no line in silence, whatever is done to the files. loss.py states the
# property. SEED=N repeats the operations of a run.

load ship

check_loss() { # [OPTION...]
	local seed=${SEED:-${SAMPLE:-$RANDOM}}
	echo "# SEED=$seed" >&3
	python3 -B "$BATS_TEST_DIRNAME/loss.py" --seed="$seed" --histories="$(rounds 30 5)" "$@" 3>&-
}

@test "loss: after any operations, each line has arrived, or a message has named its file" {
	check_loss
}

@test "loss: ordinary operations repeat no long file either" {
	check_loss --plain
}

# ---- what the property has found ----

PATTERN='log/*.log'

# Files that are made from now on are not from before the first run.
begin() {
	mkdir -p log
	many -q "$PATTERN"
	next_moment
}

quietly() {
	prints_nothing many -q "$PATTERN"
	next_moment
}

all_lines() {
	raft-dump --raw | sort -n | xargs
}

@test "loss: an archive beside a new log, and a rotated file of a dated log, are shipped" {
	begin
	echo 1 | gzip >log/job.log.gz
	echo 2 >log/job.log
	echo 3 >log/app.log
	echo 4 >log/app-2027-01-01.log.1
	quietly
	[ "$(all_lines)" = '1 2 3 4' ]
}

@test "loss: a job that writes the same archive each night is shipped each night" {
	local day
	begin
	for day in 1 2 3; do
		printf '2027-01-01 begin\nidle\nelapsed 00:00:00\nend\n' | gzip >"log/job-$day.log.gz"
		quietly
	done
	[ "$(entry_count)" = 12 ]
}

@test "loss: a job that replaces its archive by one with the same lines is shipped each time" {
	begin
	for _ in 1 2 3; do
		echo 1 >log/moved.log
		gzip -f log/moved.log
		echo 2 | gzip >log/overwritten.log.gz
		quietly
	done
	[ "$(all_lines)" = '1 1 1 2 2 2' ]
}

@test "loss: a new archive is shipped at once after a run that has only noted it" {
	begin
	cp -p state/.roster.* roster
	echo 1 | gzip >log/job.log.gz
	raft-cluster kill all
	run -4 many -t 100ms "$PATTERN"
	# As by an overlapping run that has not seen the archive.
	cp -p roster state/.roster.*
	raft-cluster restart all
	quietly
	[ "$(all_lines)" = 1 ]
}

@test "loss: a first run skips archives whose times are in the future" {
	mkdir log
	echo 1 | gzip >log/app.log.1.gz
	echo 2 | gzip >log/gone.log.1.gz
	touch -d '1 hour' log/*
	echo 3 >log/app.log
	next_moment
	quietly
	quietly
	[ "$(all_lines)" = 3 ]
}

@test "loss: without --many, an old file that is restored beside a skipped one is only named" {
	echo 1 | gzip >app.log.2.gz
	echo 2 >app.log
	next_moment
	ship_silently
	echo 3 >app.log.5
	touch -d '9 days ago' app.log.5
	run -3 ship
	has_shipped 2
}

@test "loss: without --many, a short log that comes back as a copy is not repeated" {
	echo 1 >app.log
	ship_silently
	mkdir away
	mv app.log away
	run -3 ship
	next_moment
	cat away/app.log - <<<2 >app.log
	ship_silently
	has_shipped '1 2'
}

@test "loss: a day that is compressed with xz or bzip2 before any run is shipped" {
	begin
	echo 1 >log/day1.log
	echo 2 >log/day2.log
	xz log/day1.log
	bzip2 log/day2.log
	quietly
	log_has log/day1.log 1
	log_has log/day2.log 2
}

@test "loss: an archive is shipped although it arrives late, and with an old time" {
	begin
	echo 2 | gzip >log/job-2.log.gz
	quietly
	echo 1 | gzip >log/job-1.log.gz
	touch -d '3 days ago' log/job-1.log.gz
	quietly
	[ "$(all_lines)" = '1 2' ]
}

@test "loss: a file that the first run has skipped is shipped if it grows, and is then compressed" {
	mkdir log
	echo 1 >log/app.1.log
	next_moment
	echo 3 >log/app.log
	begin
	echo 2 >>log/app.1.log
	gzip log/app.1.log
	quietly
	[ "$(all_lines)" = '1 2 3' ]
}

@test "loss: a day that is unpacked again is not repeated" {
	begin
	seq 3 >log/day1.log
	quietly
	gzip log/day1.log
	quietly
	gunzip log/day1.log.gz
	quietly
	[ "$(all_lines)" = '1 2 3' ]
}

@test "loss: a log does not claim another one that begins with all its lines" {
	begin
	echo 1 >log/app-2027-01-03.log
	quietly
	echo 1 >log/app.log
	quietly
	echo 2 >>log/app-2027-01-03.log
	quietly
	[ "$(all_lines)" = '1 1 2' ]
}

@test "loss: an archive is shipped although a log beside it has the same line" {
	local PATTERN='log/**/*.log'
	begin
	mkdir log/old
	echo 1 | gzip >log/app.log.gz
	echo 2 >log/old/app-2027-01-04.log
	next_moment
	echo 2 | gzip >log/old/app.log.gz
	quietly
	[ "$(all_lines)" = '1 2 2' ]
}

@test "loss: after an outage, archives with a learned name keep the key of their log" {
	local day
	begin
	seq 100 >log/app.log
	quietly
	for day in 1 2 3; do
		gzip <log/app.log >"log/2027-01-0$day-1.log.gz"
		rm log/app.log
		next_moment
		seq "${day}01" $((day + 1))00 >log/app.log
		[ "$day" = 2 ] || quietly
	done
	log_has log/app.log "$(seq -s ' ' 400)"
	[ "$(entry_count)" = 400 ]
}

# bats test_tags=full
@test "loss: a log that is compressed under a usual name makes no run read old states" {
	local name
	needs_strace
	begin
	echo 1 | tee log/{a,b,old}.log
	touch -d '2 days ago' log/old.log
	quietly
	rm log/old.log
	quietly
	for name in a.log b.log.1; do
		echo 2 >>"log/${name%.1}"
		[ -e "log/$name" ] || mv log/b.log log/b.log.1
		gzip "log/$name"
	done
	strace -qq -o calls -e trace=/^open raft-ship -q --many -k host --state=state "$PATTERN"
	grep 'state/a.log' calls
	run -1 grep 'state/old.log' calls
	[ "$(all_lines)" = '1 1 1 2 2' ]
}

@test "loss: a pattern for archives is told what to give instead" {
	mkdir log
	echo 1 | gzip >log/app.log.gz
	run -0 many -q 'log/*.log.gz'
	[[ $output == *"log/*.log.gz names only archives"*"give 'log/*.log'" ]]
}

@test "loss: an archive stays with its log, although a deleted file of another began alike" {
	begin
	seq 5 >log/job-1.log.1
	: >log/job-1.log
	seq 2000 >log/job-2.log
	quietly
	gzip log/job-2.log
	rm log/job-1.log.1
	quietly
	[ "$(entry_count)" = 2005 ]
}
