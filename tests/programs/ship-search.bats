#!/usr/bin/env bats
# raft-ship --many: patterns, and logs that appear, finish and are removed.

load ship

all_lines() {
	raft-dump --raw | sort | xargs
}

holds_file() { # PATTERN
	find "/proc/$follower/fd" -lname "$1" | grep .
}

# The number of system calls on files that a run makes.
count_calls() { # ARG...
	ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 strace -qq -o calls -e trace=%file,/^getdents \
		raft-ship --many -k host --state=state "$@" && wc -l <calls
}

@test "search: ** matches any depth, but no link, no hidden directory and no state" {
	mkdir -p 'a[1]'/log/{x/y,.git} outside
	cd 'a[1]'
	echo 1 >log/a.log
	echo 2 >log/x/b.log
	echo 3 >log/x/y/c.log
	echo no | tee log/.git/d.log ../outside/e.log
	ln -s ../../outside log/link
	ln -s . log/loop
	many 'log/**/*.log'
	[ "$(all_lines)" = '1 2 3' ]
	many '**'
	[ "$(all_lines)" = '1 2 3' ]
}

@test "search: --exclude leaves out files and whole directories" {
	mkdir -p log/{private/deep,private2,a/old,b}
	echo no | tee log/{private/deep/x,a/old/x,a/my-debug,b/x}.log named
	echo 1 >log/private2/x.log
	echo 2 >log/a/x.log
	many --exclude="$PWD/log/private/" --exclude='*debug.log' --exclude=a/old \
		--exclude='./log/b/**' --exclude=named named 'log/**/*.log'
	echo no >>log/a/x.log
	many --exclude='./log/[ab]' --exclude=private 'log/**/*.log'
	[ "$(all_lines)" = '1 2' ]
	run -2 ship --exclude=x
	run -2 many --exclude= '*.log'
}

@test "search: a directory that cannot be entered is reported once, unless it is excluded" {
	local plain=()
	[ "$EUID" != 0 ] || plain=(setpriv '--bounding-set=-dac_override,-dac_read_search')
	mkdir -p srv/{blog,shop}/log
	echo 1 >srv/blog/log/app.log
	chmod 0 srv/shop
	run -1 "${plain[@]}" raft-ship --many --state=state 'srv/*/log/*.log' 'srv/*/log/*.txt'
	[ "$(grep -c 'srv/shop/log is not shipped: Permission denied' <<<"$output")" = 1 ]
	run -0 "${plain[@]}" raft-ship --many --state=state --exclude='shop/*' 'srv/**/*.log'
	chmod 700 srv/shop
	[ "$(all_lines)" = 1 ]
}

@test "search: a follower exits if no FILE can be a log, and says what to write" {
	mkdir nginx
	run -2 many -f nginx
	[[ $output == *"'$PWD/nginx/**/*.log'"* ]]
	run -2 many -f '{a,b}.log'
	[[ $output == *'outside the quotes'* ]]
	run -2 many -f '{a,b}/*.log'
	LOG='{a,b}.log' run -2 ship -f
}

@test "search: a text with a run of NULs is no binary file" {
	printf 'before\n%2000safter\n' '' | tr ' ' '\0' >app.log
	many '*.log'
	[ "$(entry_count)" = 2 ]
}

@test "search: a new log is shipped whole, but a new pattern ships no old archive" {
	mkdir log pod
	echo old | gzip >log/old.log.1.gz
	many 'log/*.log'
	next_moment
	echo 1 | gzip | tee log/{shop.log.1,ended.log.1,dated.log,other.txt.1}.gz >/dev/null
	echo 1 >pod/0.log.20270103-095058
	echo 2 | tee log/{shop.log,other.txt} pod/0.log
	ln -s ../pod/0.log log/pod.log
	cp -a state copy
	rm -r state
	mv copy state
	many 'log/*.log' 'log/*.txt'
	many 'log/*.log' 'log/*.txt'
	log_has log/shop.log '1 2'
	log_has log/pod.log '1 2'
	log_has log/ended.log 1
	log_has log/dated.log 1
	log_has log/other.txt 2
	[ "$(entry_count)" = 7 ]
}

@test "search: a damaged roster is reported once, and repeats no line" {
	echo 1 >app.log
	many '*.log'
	truncate -s -1 state/.roster.*
	run -9 many '*.log'
	many '*.log'
	log_has app.log 1
}

@test "search: the rotated files of pm2 and log4j2, and weekdays, stay with their logs" {
	seq 5 | tee api.log app.log day.log
	many '*.log'
	next_moment
	cp api.log api__2027-01-03_00-00-00.log
	many '*.log'
	echo 6 >api.log
	mv app.log app-1.log
	mv day.log day.log.Mon
	echo 6 | tee app-2.log day.log.Tue
	echo 7 | tee -a api.log app.log day.log
	many '*.log'
	many '*.log'
	for name in api app day; do log_has "$name.log" '1 2 3 4 5 6 7'; done
	[ "$(entry_count)" = 21 ]
}

@test "search: a run warns of a removed log only if lines can be missing" {
	mkdir -p log/{ended,pending,behind}
	echo 1 | tee log/{ended,pending,behind}/0.log log/{expired,fresh}.log
	touch -d '2 days ago' log/expired.log
	many 'log/**/*.log'
	rm -r log/ended log/expired.log
	run -0 many 'log/**/*.log'
	[ -z "$output" ]

	echo 2 >>log/pending/0.log
	mv log/pending/0.log{,.1}
	run -4 many -e "127.0.0.1:$(free_port)" -t 100ms 'log/**/*.log'
	rm -r log/pending
	run -0 many 'log/**/*.log'
	log_has log/pending/0.log '1 2'

	printf unfinished >>log/behind/0.log
	many 'log/**/*.log'
	rm -r log/behind log/fresh.log
	run -3 many 'log/**/*.log'
	[[ $output == *'missing: '*/behind/0.log*'missing: '*/fresh.log* ]]
	many 'log/**/*.log'
}

@test "search: a follower warns of a removed log only if its writer is still there" {
	mkdir log
	echo 1 | tee log/{ended,written}.log
	follow_many 'log/*.log'
	wait_for log_has log/written.log 1
	exec 8>>log/written.log
	rm log/*
	wait_for fails holds_file '*.log (deleted)'
	stop_following
	[[ $(<said) == *'missing: '*/written.log* && $(<said) != *ended.log* ]]
}

@test "search: a follower finds and holds a log while a request waits without end" {
	mkdir -p log/{web,job}
	raft-cluster kill 1
	echo 1 >log/web/0.log
	follow_many -t 0 'log/*/*.log'
	wait_for holds_file '*/web/0.log'
	echo 2 >log/job/0.log
	wait_for holds_file '*/job/0.log'
	rm -r log/job
	raft-cluster restart 1
	wait_for log_has log/job/0.log 2
}

@test "search: finished files stop no live log, and are shipped when they grow or go" {
	mkdir log
	touch -d '40 days ago' log/{1..1001}x.log
	echo 1 >log/auth.log
	many 'log/*.log'
	log_has log/auth.log 1
	follow_many 'log/*.log'
	wait_for holds_file '*/auth.log'
	wait_for holds_file '*/9x.log'
	wait_for fails holds_file '*x.log.*/lock'
	echo 2 | tee -a log/{auth,1x,2x}.log
	rm log/2x.log
	mv log/3x.log log/renamed.log
	echo 3 >>log/renamed.log
	wait_for log_has log/1x.log 2
	wait_for log_has log/2x.log 2
	wait_for log_has log/3x.log 3
	wait_for log_has log/auth.log '1 2'
	[ "$(entry_count)" = 5 ]
}

@test "search: a follower with few descriptors ships all logs" {
	echo 1 | tee {1..60}x.log
	prlimit --nofile=100 raft-ship -f --many --state=state '*.log' 2>said 3>&- &
	follower=$!
	wait_for sh -c 'raft-dump --raw | grep -cx 1 | grep -x 60'
	echo 2 | tee -a ./*.log
	wait_for sh -c 'raft-dump --raw | grep -cx 2 | grep -x 60'
	[ ! -s said ]
}

@test "search: old states cost no system call, and a rotation's calls grow with its logs" {
	local idle count file calls=()
	needs_strace
	mkdir -p pods/live
	echo 1 >pods/live/0.log
	many 'pods/*/*.log'
	idle=$(count_calls 'pods/*/*.log')
	mkdir pods/{1..40}
	touch pods/{1..40}/0.log
	many 'pods/*/*.log'
	rm -r pods/{1..40}
	many 'pods/*/*.log'
	[ "$(count_calls 'pods/*/*.log')" -le $((idle + 10)) ]

	for count in 30 60; do
		mkdir "$count"
		seq -f "$count/%gx.log" "$count" | xargs sh -c 'echo 1 | tee "$@"' sh
		many "$count/*.log"
		for file in "$count"/*.log; do
			mv "$file" "$file.1"
			echo 2 >"$file"
		done
		gzip "$count"/*.1
		calls+=("$(count_calls "$count/*.log")")
	done
	[ $((2 * calls[1])) -le $((5 * calls[0])) ]
}

@test "search: a volume that comes back goes on; the manual's command removes only old states" {
	local command
	command=$(sed -n '\|^find /var/lib/ship|,/rm -r/p' "$BATS_TEST_DIRNAME/../../man/raft-ship.1.md")
	mkdir -p log/{volume,pod}
	echo 1 | tee log/{volume/a,pod/gone,'quiet one'}.log
	many 'log/**/*.log'
	mv log/volume log/pod .
	many 'log/**/*.log'
	touch -d '40 days ago' state/{gone,quiet}*/state
	sh -ec "${command/\/var\/lib\/ship/state}"
	[[ $(echo state/*) =~ ^state/a.log.[0-9]+' state/quiet one.log.'[0-9]+$ ]]
	echo 2 >>volume/a.log
	mv volume log
	many 'log/**/*.log'
	log_has log/volume/a.log '1 2'
	[ "$(entry_count)" = 4 ]
}

@test "search: an archive of a known log, in olddir or with a number, begins no log" {
	mkdir -p log/{web,archive}
	echo 1 | tee log/web/{a,b,c}.log
	next_moment
	many 'log/**/*.log'
	next_moment
	mkdir log/web/{old,2027-01} log/pod
	gzip <log/web/a.log >log/web/old/a.log.1.gz
	gzip <log/web/b.log >log/archive/b.log.1.gz
	gzip <log/web/c.log >log/web/c-1.log.gz
	gzip <log/web/c.log >log/web/2027-01/c-01-03-2027-1.log.gz
	echo 2 | gzip >log/pod/a.log.1.gz
	many 'log/**/*.log'
	[ "$(all_lines)" = '1 1 1 2' ]
}

@test "search: the rotated files of an excluded log begin no log" {
	mkdir log
	echo no | tee log/debug{.log,.log.1,-2027-01-01.log}
	mkdir log/web
	echo 1 >log/web-1
	many --exclude=debug.log --exclude=web 'log/*'
	[ "$(all_lines)" = 1 ]
}

@test "search: a link that dangles during a rotation will begin no log" {
	mkdir -p log/{containers,pods}
	echo 1 >log/pods/0.log
	ln -s ../pods/0.log log/containers/web.log
	many 'log/**/*.log'
	mv log/pods/0.log{,.1}
	many 'log/**/*.log'
	echo 2 >log/pods/0.log
	many 'log/**/*.log'
	log_has log/pods/0.log '1 2'
	[ "$(entry_count)" = 2 ]
}

@test "search: a follower warns of a file that came and went during its log's request" {
	mkdir -p log/{web,job}
	raft-cluster kill 1
	echo 1 >log/web/0.log
	follow_many -t 0 'log/*/*.log'
	wait_for holds_file '*/web/0.log'
	touch log/job/early.log # The next search comes after the request has begun.
	wait_for holds_file '*/job/early.log'
	mv log/web/0.log{,.1}
	echo 2 >log/web/0.log
	echo 3 >log/job/0.log
	wait_for holds_file '*/job/0.log'
	rm -r log/web
	raft-cluster restart 1
	wait_for grep 'missing: .*/web/0.log' said
}

@test "search: a new log's first archive comes first, if it is compressed just after the search" {
	local tracer shipper dir
	needs_strace
	mkdir -p log/{first,new,y,z}
	echo x >log/first/app.log
	many -q "$PWD/log/*/*.log"
	echo y >log/new/app.log
	# The search that follows for y sees the archive of z, whose log is not known to be gone yet.
	for dir in y z; do
		seq -f "$dir%.0f" 3 >"log/$dir/app-1.log"
		: >"log/$dir/app.log"
	done
	# The first state that is saved is that of log/new.
	ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 strace -o calls -e trace=/^rename -e inject=/^rename:signal=STOP:when=1 \
		raft-ship -q --many -k host --state=state "$PWD/log/*/*.log" 3>&- &
	tracer=$!
	wait_for grep -qs 'stopped by SIGSTOP' calls
	shipper=$(pgrep -P "$tracer")
	for dir in y z; do
		gzip "log/$dir/app-1.log"
		seq -f "$dir%.0f" 4 6 >"log/$dir/app.log"
	done
	sleep 0.1 # A search counts as later than a change only after a tick of the files' clock.
	kill -CONT "$shipper"
	wait "$tracer"
	many -q "$PWD/log/*/*.log"
	for dir in y z; do
		raft-dump -k "host$PWD/log/$dir/*" --raw | diff - <(seq -f "$dir%.0f" 6)
	done
}
