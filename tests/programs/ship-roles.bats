#!/usr/bin/env bats
# raft-ship --many: which log a file belongs to. tests/unit/ship has the rules themselves.

load ship

PATTERN='log/**/*.log'

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
	mkdir log
}

quietly() { # [PATTERN]
	run -0 many "${1:-$PATTERN}" && prints_nothing sed '/^$/d; /matches no file now$/d' <<<"$output"
}

# Files that are made from now on are not from before the pattern's first run.
first_run() { # [PATTERN]
	many -q "${1:-$PATTERN}" && next_moment
}

@test "roles: a file for each day continues an old plain log, from the first run on" {
	echo old >log/app.log
	touch -d '90 days ago' log/app.log
	printf '1\nhal' >log/app-2027-01-04.log
	first_run
	echo f >>log/app-2027-01-04.log
	quietly
	echo 3 >log/app-2027-01-05.log
	quietly
	log_has log/app.log '1 old half 3'
}

@test "roles: a file that the first run has skipped is shipped whole once it grows" {
	echo 1 >log/app-2027-01-04.log
	next_moment
	echo old >log/app.log
	first_run
	log_has log/app.log old
	echo 2 >>log/app-2027-01-04.log
	quietly
	quietly
	log_has log/app.log 'old 1 2'
}

@test "roles: dated logs stay their own when a plain name appears, also when compressed" {
	echo 1 | tee log/app-2027-01-0{1,2}.log
	first_run
	echo plain >log/app.log
	quietly
	echo 2 | tee -a log/app-2027-01-0{1,2}.log
	gzip log/app-2027-01-01.log
	quietly
	log_has log/app-2027-01-01.log '1 2'
	log_has log/app-2027-01-02.log '1 2'
	log_has log/app.log plain
}

@test "roles: a follower goes on with today's log when a plain name appears" {
	echo 1 >log/app-2027-01-04.log
	follow_many "$PATTERN"
	wait_for log_has log/app-2027-01-04.log 1
	echo plain >log/app.log
	wait_for log_has log/app.log plain
	echo 2 >>log/app-2027-01-04.log
	wait_for log_has log/app-2027-01-04.log '1 2'
	[ "$(entry_count)" = 3 ]
}

@test "roles: a follower wakes a finished log for a new file, and for a skipped one" {
	touch log/site{1..101}x.log
	echo 1 >log/b-2027-01-04.log
	echo old | tee log/{a,b}.log
	touch -d '90 days ago' log/[ab]*.log
	follow_many "$PATTERN"
	wait_for log_has log/a.log old
	wait_for log_has log/b.log old
	echo 1 >log/a-2027-01-04.log
	echo 2 >>log/b-2027-01-04.log
	wait_for log_has log/a.log 'old 1'
	wait_for log_has log/b.log 'old 1 2'
}

@test "roles: web-2 beside an active web is a log of its own, with its own rotated files" {
	echo a >log/web
	first_run 'log/*'
	echo 1 >log/web-2
	quietly 'log/*'
	mv log/web-2 log/web-2.2
	next_moment
	echo 2 >log/web-2.1
	echo 3 >log/web-2
	echo b >>log/web
	quietly 'log/*'
	log_has log/web 'a b'
	log_has log/web-2 '1 2 3'
}

@test "roles: a follower gives web-2 its own key, too" {
	echo a >log/web
	follow_many 'log/*'
	wait_for log_has log/web a
	next_moment
	echo 1 >log/web-2
	echo b >>log/web
	wait_for log_has log/web-2 1
	wait_for log_has log/web 'a b'
}

@test "roles: an archive that is no readable text begins no log, and is named once" {
	first_run 'log/**/*'
	seq 2000 >lines
	xz <lines >log/eipp.log.xz
	tar -czf log/backup.tar.gz lines
	echo PK >log/report.zip
	run -0 many -q 'log/**/*'
	[[ $output == *'report.zip is not shipped'*'backup.tar.gz is not shipped'* && $output != *eipp* ]]
	quietly 'log/**/*'
	[ "$(entry_count)" = 0 ]
	run -0 many -v 'log/**/*'
	[[ $output == *"eipp.log.xz: it is apt's list of packages; not shipped"* ]]
}

@test "roles: a file that is compressed into another directory keeps its log and its rest" {
	mkdir log/archive
	seq 2000 >log/day1.log
	echo short >log/day2.log
	first_run
	echo 2001 >>log/day1.log
	gzip log/day?.log
	mv log/day1.log.gz log/archive/2027-01-01.log.gz
	mv log/day2.log.gz log/archive
	quietly
	quietly
	log_has log/day1.log "$(seq -s ' ' 2001)"
	[ "$(entry_count)" = 2002 ]
}

@test "roles: a short file that has grown and was compressed elsewhere is repeated, without an alarm" {
	mkdir log/archive
	seq 25 >log/day1.log
	echo other >log/day2.log
	first_run
	echo 26 >>log/day1.log
	gzip log/day1.log
	mv log/day1.log.gz log/archive/2027-01-01.log.gz
	rm log/day2.log
	run -3 many "$PATTERN"
	[[ $output == *'missing: '*/day2.log* && $output != *day1* ]]
	log_has log/archive/2027-01-01.log "$(seq -s ' ' 26)"
}

@test "roles: a renamed directory and a hard link repeat nothing" {
	mkdir log/a
	seq 2 >log/a/app.log.1
	echo 3 >log/a/app.log
	first_run
	mv log/a log/b
	ln log/b/app.log log/hard.log
	echo 4 >>log/b/app.log
	quietly
	mv log/b/app.log.1 log/b/app.log.2
	mv log/b/app.log log/b/app.log.1
	echo new >log/b/app.log
	quietly
	log_has log/a/app.log '1 2 3 4'
	log_has log/b/app.log new
	[ "$(entry_count)" = 5 ]
}

@test "roles: a file that comes back after its log has ended is shipped only from where it was" {
	mkdir log/{a,b}
	seq 2 >log/a/plain.log
	seq 2000 >log/a/packed.log
	first_run
	mv log/a away
	quietly
	quietly
	echo 3 | tee -a away/*.log
	gzip <away/packed.log >log/b/packed.log.gz
	mv away/plain.log log/b
	run -0 many "$PATTERN"
	[[ $output == *'/packed.log.gz is taken for a copy'* ]]
	quietly
	log_has log/b/plain.log 3
	log_has log/b/packed.log 3
	[ "$(entry_count)" = 2004 ]
}

@test "roles: a compressed copy is not shipped, neither at once nor when it has settled" {
	seq 2000 >log/b.log
	first_run
	gzip <log/b.log >log/b-bak.log.gz
	gzip <log/b.log >log/other.log.gz
	next_moment
	echo 2001 >>log/b.log
	quietly
	ln -s 1 days
	run -0 skewed "$PWD/days" raft-ship -q --many -k host --state=state "$PATTERN"
	[[ $output == *"/other.log.gz is taken for a copy of $PWD/log/b.log, as it has the same lines" ]]
	[[ ${#lines[@]} == 2 && $output == *'/b-bak.log.gz is taken for a copy'* ]]
	quietly
	[ "$(entry_count)" = 2001 ]
}

@test "roles: the logs of jobs that write the same lines are all shipped" {
	local job
	first_run
	for job in a b; do
		seq 5 >"log/plain-$job.log"
		quietly
	done
	for job in a b; do
		seq 6 10 | gzip >"log/packed-$job.log.gz"
		quietly
		next_moment
	done
	[ "$(entry_count)" = 20 ]
}

@test "roles: olddir loses and repeats no line, whether the pattern reaches it or not" {
	local dir
	mkdir -p log/{a/archive,b/old}
	for dir in a/archive b/old; do
		echo ancient | gzip >"log/$dir/app.log.1.gz"
		next_moment
		echo 1 >"log/${dir%/*}/app.log"
	done
	many --exclude=old "$PATTERN"
	for dir in a/archive b/old; do
		mv "log/$dir/app.log.1.gz" "log/$dir/app.log.3.gz"
		echo 2 >>"log/${dir%/*}/app.log"
		mv "log/${dir%/*}/app.log" "log/$dir/app.log.2"
		next_moment
		echo 3 >"log/$dir/app.log.1"
		echo 4 >"log/${dir%/*}/app.log"
	done
	many --exclude=old "$PATTERN"
	log_has log/a/app.log '1 2 3 4'
	log_has log/b/app.log '1 2 3 4'
	[ "$(entry_count)" = 8 ]
}

@test "roles: two links to one file are one log, also after a rotation" {
	mkdir docker log/{containers,pods}
	echo 1 >docker/c.log
	ln -s ../../docker/c.log log/pods/0.log
	ln -s ../pods/0.log log/containers/shop.log
	first_run
	echo 2 >>docker/c.log
	mv docker/c.log docker/c.log.2
	gzip docker/c.log.2
	next_moment
	echo 3 | gzip >docker/c.log.1.gz
	echo 4 >docker/c.log
	quietly
	log_has log/containers/shop.log '1 2 3 4'
	[ "$(entry_count)" = 4 ]
}

@test "roles: a finished log may be truncated for another day, but a recent one is missed" {
	seq 3 | tee log/{Mon,Sun}.log
	touch -d '6 days ago' log/Mon.log
	first_run
	echo new | tee log/{Mon,Sun}.log
	run -3 many "$PATTERN"
	[[ $output == *'missing: '*/Sun.log* && $output != *Mon.log* ]]
	log_has log/Mon.log '1 2 3 new'
}

@test "roles: a follower ships the last words of a removed log, but waits for one that stays" {
	mkdir log/job
	printf '1\nlast' | tee log/job/0.log log/stays.log
	follow_many "$PATTERN"
	wait_for log_has log/job/0.log 1
	rm -r log/job
	wait_for log_has log/job/0.log '1 last'
	log_has log/stays.log 1
	[ ! -s said ]
}

@test "roles: a follower finds a log that replaces a link, a FIFO or a renamed log" {
	local name
	echo 1 >log/a.log
	ln -s /dev/null log/null.log
	mkfifo log/fifo.log
	follow_many "$PATTERN"
	wait_for log_has log/a.log 1
	mv log/a.log log/renamed.log
	echo 2 >>log/renamed.log
	wait_for log_has log/a.log '1 2'
	for name in null fifo renamed; do
		echo new >next
		mv next "log/$name.log"
		wait_for log_has "log/$name.log" new
	done
}

# bats test_tags=full
@test "roles: a follower lists a directory again although its ctime stays" {
	needs_strace
	echo 1 >log/a.log
	follow_many "$PATTERN"
	wait_for log_has log/a.log 1
	strace -qq -o calls -e trace=/^getdents -p "$follower" 3>&- &
	# The first listings follow the directory's change.
	wait_for awk 'END { exit NR < 12 }' calls
}

@test "roles: --exclude leaves out a directory above the current one, however it is spelt" {
	local top=$PWD
	mkdir -p app log/private
	echo public >log/a.log
	echo secret >log/private/b.log
	ln -s ../app log/link
	cd app
	many --exclude=../log/private "$top/$PATTERN"
	many --exclude="$top/app/../log/private" "$top/$PATTERN"
	cd ../log/link
	many --exclude=../log/private "$top/$PATTERN"
	raft-dump --raw | sort -u | diff - <(echo public)
}

@test "roles: a loop of links, and a growing file of an excluded log, are reported once" {
	ln -s loop.log log/loop.log
	touch -d '2 days ago' log/debug.log
	echo no >log/debug-2027-01-04.log
	run -0 many --exclude=debug.log "$PATTERN" 'log/*/*.log'
	[[ $output == *'loop.log is not shipped: it is a loop'* ]]
	[[ $output == *'debug-2027-01-04.log is not shipped: '*excluded* ]]
	run -0 many --exclude=debug.log "$PATTERN"
	[ -z "$output" ]
	[ "$(entry_count)" = 0 ]
}

@test "roles: jobs that begin alike and compress their logs keep their lines and their keys" {
	local job
	first_run
	seq 24 >log/job-1.log
	quietly
	for job in 1 2 10; do
		next_moment
		[ "$job" = 1 ] || seq 24 >"log/job-$job.log"
		echo "end$job" >>"log/job-$job.log"
		gzip "log/job-$job.log"
	done
	quietly
	for job in db mail; do
		next_moment
		echo 2027-01-04 | gzip >"log/$job.log.gz"
		quietly
	done
	for job in 1 2 10; do
		log_has "log/job-$job.log" "$(seq -s ' ' 24) end$job"
	done
	log_has log/mail.log 2027-01-04
}

@test "roles: a log that was renamed loses no line to copytruncate" {
	local line
	echo 1 >log/a.log
	first_run
	mv log/a.log log/b.log
	quietly
	for line in 2 4; do
		next_moment
		echo "$line" >>log/b.log
		[ "$line" = 2 ] || mv log/b.log.1 log/b.log.2
		cp log/b.log log/b.log.1
		next_moment
		echo $((line + 1)) >log/b.log
		quietly
	done
	log_has log/a.log '1 2 3 4 5'
}

@test "roles: an old archive that is unpacked beside itself is not shipped again" {
	local day
	echo 0 >log/app.log
	first_run
	for day in 1 2 3 4 5 6; do
		mv log/app.log "log/app-2027-01-0$day.log"
		gzip "log/app-2027-01-0$day.log"
		echo "$day" >log/app.log
		quietly
	done
	zcat log/app-2027-01-01.log.gz >log/app-2027-01-01.log
	run -3 many "$PATTERN"
	[ "$(entry_count)" = 7 ]
}

@test "roles: --exclude leaves out archives that are no logs, even if one was shipped before" {
	first_run 'log/*'
	echo 1 | xz >log/db.sql.xz
	quietly 'log/*'
	echo 2 | xz >log/db.sql.xz
	echo 3 | xz >log/other.sql.xz
	echo PK >log/report.zip
	prints_nothing many -q --exclude='*.sql.xz' --exclude='*.zip' 'log/*'
	[ "$(raft-dump --raw)" = 1 ]
}

@test "roles: --exclude silences a copy that stays, but a shipped log keeps its archives" {
	local -r command=(raft-ship --many -k host --state=state --exclude='*.gz' "$PATTERN")
	echo 1 | tee log/{app,job,kept}.log
	first_run
	gzip -k log/kept.log
	echo 2 | tee -a log/{app,job}.log
	gzip log/job.log
	gzip <log/app.log >log/app.log.2.gz
	next_moment
	echo 3 | gzip >log/app.log.1.gz
	echo 4 >log/app.log
	prints_nothing "${command[@]}"
	prints_nothing skewed 1 "${command[@]}"
	log_has log/app.log '1 2 3 4'
	log_has log/job.log '1 2'
	log_has log/kept.log 1
}

@test "roles: --exclude leaves a shipped log its archives while the log's file is gone" {
	local -r command=(raft-ship --many -k host --state=state --exclude='*.gz' "$PATTERN")
	echo 1 >log/app.log
	first_run
	mv log/app.log log/app.log.2
	gzip log/app.log.2
	prints_nothing "${command[@]}"
	next_moment
	echo 2 | gzip >log/app.log.1.gz
	prints_nothing "${command[@]}"
	log_has log/app.log '1 2'
}

@test "roles: a log that is named after a domain in .bz is no archive" {
	echo 1 >log/example.bz
	first_run 'log/*'
	mv log/example.bz log/example.bz.1
	echo 2 >log/example.bz
	quietly 'log/*'
	log_has log/example.bz '1 2'
}

@test "roles: growth does not bring in a file that --exclude names" {
	echo a >log/app.log
	echo secret >log/app-2027-01-04.log
	many --exclude='app-20*.log' "$PATTERN"
	echo more >>log/app-2027-01-04.log
	many --exclude='app-20*.log' "$PATTERN"
	[ "$(raft-dump --raw)" = a ]
}
