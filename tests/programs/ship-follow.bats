#!/usr/bin/env bats
# raft-ship -f, and outages.

load ship
load sessions

@test "raft-ship -f: it waits for a file, follows rotations, and exits 0 at SIGTERM" {
	follow
	wait_for grep 'does not exist yet' said
	echo 1 >app.log
	wait_for has_shipped 1
	rotate
	echo 2 >>app.log.1
	wait_for has_shipped '1 2'
	echo 3 >>app.log
	copytruncate app.log.0
	echo 4 >>app.log
	wait_for has_shipped '1 2 3 4'
	run -1 ship
	[[ $output == *'is being shipped by raft-ship -f' ]]
	stop_following
	ship_silently
	has_shipped '1 2 3 4'
}

@test "raft-ship -f: it reports missing lines, and goes on" {
	echo 1 >app.log
	follow
	wait_for has_shipped 1
	rm app.log
	wait_for grep 'lines may be missing' said
	echo 2 >app.log
	wait_for has_shipped '1 2'
	[ "$(wc -l <said)" = 1 ]
}

@test "raft-ship -f: it waits out an outage beyond its time limit" {
	echo 1 >app.log
	follow -t 1s
	wait_for has_shipped 1
	raft-cluster kill all
	echo 2 >>app.log
	wait_for grep retrying said
	rotate
	gzip app.log.1
	echo 3 >>app.log
	raft-cluster up
	wait_for has_shipped '1 2 3'
	wait_for grep 'shipped again' said
}

@test "raft-ship -f: SIGTERM ends it during an outage, and the next run continues" {
	raft-cluster pause all
	echo 1 >app.log
	follow -t 0
	wait_for grep -r 'session 16:' state
	stop_following
	raft-cluster resume all
	ship_silently
	has_shipped 1
}

@test "raft-ship -f: while idle, it reads no log file, writes nothing and sends nothing" {
	needs_strace
	echo 1 >app.log
	ship
	ASAN_OPTIONS=detect_leaks=0 strace -f -o calls \
		timeout --preserve-status 6 raft-ship -f -k app --state=state app.log
	grep -q 'statx.*/app.log"' calls
	# It holds FILE by a descriptor that cannot be read.
	[ "$(grep -c 'open.*/app\.log".*O_PATH' calls)" = 1 ]
	grep -v O_PATH calls | fails grep -E ' (open.*/app\.log"|connect|send|write|rename)'
}

holds_file() { # NAME
	readlink "/proc/$follower/fd"/* | grep -Fx "$(pwd -P)/$1"
}

holds_deleted_file() {
	readlink "/proc/$follower/fd"/* | grep '(deleted)'
}

@test "raft-ship -f: it ships the last lines of a file that leaves its directory, or is deleted" {
	local way n=1
	mkdir old
	echo "$n" >app.log
	follow
	for way in 'mv app.log old/1' 'rm app.log' 'lzma <app.log >app.log.1.lzma; rm app.log' \
		'gzip <app.log >app.log.2.gz; rm app.log'; do
		wait_for has_shipped "$(seq -s ' ' "$n")"
		kill -STOP "$follower"
		echo $((++n)) >>app.log
		eval "$way"
		echo $((++n)) >app.log
		kill -CONT "$follower"
	done
	wait_for has_shipped "$(seq -s ' ' "$n")"
	wait_for fails holds_deleted_file
	stop_following
	ship_silently
	has_shipped "$(seq -s ' ' "$n")"
	[ ! -s said ]
}

# Rotate, and pause the follower when it has shipped the new file. Fails if the follower has
# already closed the rotated file, as it does after three seconds.
pause_after_rotation() {
	kill -CONT "$follower"
	mv app.log "app.log.$n"
	echo $((++n)) >app.log
	wait_for has_shipped "$(seq -s ' ' "$n")" || return
	kill -STOP "$follower"
	holds_file "app.log.$((n - 1))"
}

@test "raft-ship -f: an unreadable archive of a rotated file that it still holds is no gap" {
	local n=1
	echo 1 >app.log
	follow
	wait_for has_shipped 1
	wait_for pause_after_rotation
	echo late >>"app.log.$((n - 1))"
	pack_unreadably "app.log.$((n - 1))"
	kill -CONT "$follower"
	wait_for has_shipped "$(seq -s ' ' "$n") late"
	stop_following
	[ ! -s said ]
}

@test "raft-ship -f: a file that it last saw empty is shipped once, deleted or compressed" {
	local way n=0
	touch app.log
	follow
	for way in 'rm app.log' 'gzip <app.log >app.log.1.gz; rm app.log'; do
		wait_for holds_file app.log
		kill -STOP "$follower"
		echo $((++n)) >>app.log
		eval "$way"
		touch app.log
		kill -CONT "$follower"
		wait_for has_shipped "$(seq -s ' ' "$n")"
	done
	wait_for fails holds_deleted_file
	stop_following
	ship_silently
	has_shipped '1 2'
}

@test "raft-ship -f: it replaces its state once for each batch" {
	local n
	needs_strace
	echo 1 >app.log
	ship
	follow
	strace -qq -o calls -e trace=/^rename -p "$follower" 3>&- &
	wait_for grep '^TracerPid:.*[1-9]' "/proc/$follower/status"
	for n in {2..11}; do
		echo "$n" >>app.log
		wait_for has_shipped "$(seq -s ' ' "$n")"
	done
	stop_following
	wait
	# A pause of five seconds, and the end, each save it once more.
	[ "$(grep -c rename calls)" -le 15 ]
}

@test "raft-ship: its memory does not grow with a file, plain or compressed" {
	touch app.log
	ship
	seq -f %09999.0f 6000 | tee app.log | sed s/0/1/ | gzip -1 >app.log.1.gz
	ASAN_OPTIONS=quarantine_size_mb=0 follow
	wait_for raft-dump -i 12001
	# Without the code of the program, which has 30 MB with sanitizers.
	[ "$(awk '/^VmHWM/ { n += $2 } /^RssFile/ { n -= $2 } END { print n }' \
		"/proc/$follower/status")" -lt 40000 ]
}

# Leave a pending batch that is in the log, as after a lost reply.
lose_reply() {
	run -4 ship -e unix:nobody -t 100ms
	cp -a state saved
	ship
	cp -a saved/. state
}

@test "raft-ship: a batch whose reply was lost is not repeated under a new key" {
	echo 1 >app.log
	lose_reply
	echo 2 >>app.log
	raft-ship -k second --state=state app.log
	[ "$(raft-dump --format='%k=%d ')" = 'app=1 second=2 ' ]
}

@test "raft-ship: an expired session costs no line, and repeats one only on request" {
	echo 1 >app.log
	lose_reply
	echo a >idle.log
	LOG=idle.log follow
	wait_for has_shipped '1 a'
	(begin_sessions 10001)
	echo b >>idle.log
	wait_for has_shipped '1 a b'
	stop_following
	echo 2 >>app.log
	ship_silently
	has_shipped '1 a b 2'

	cp -a saved/. state
	raft-forget --yes --before="$(raft-append x)"
	run -7 ship
	run -7 ship -f
	eval "${output##*: }"
	ship
	[ "$(raft-dump -k app --raw -n 2 | xargs)" = '1 2' ]
}

@test "raft-ship: the search for an expired session skips other keys, but no erased line" {
	needs_strace
	echo '--sync=off --keep=app=30d' >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
	raft-append -k app 0
	raft-forget --yes --before="$(raft-append x)"
	printf '%s\n' 1 secret >app.log
	lose_reply
	erase_key app
	expire_behind_others
	echo 2 >>app.log
	downloads_little raft-ship -k app --state=state app.log
	has_shipped '0 1 2'

	cp -a saved/. state
	raft-ship -k second --state=state app.log
	[ "$(raft-dump -k second --raw)" = 2 ]
}

@test "raft-ship -f --many: it tells systemd how many logs it cannot ship" {
	echo 1 | tee a.log b.log c.log
	many '*.log'
	for state in state/[ab].log.*/state; do : >"$state"; done
	follow_as_service --many -k host --state=state '*.log'
	wait_for cannot_ship 2
	[ "$(head -n 1 told)" = STATUS=Starting ]

	# A path that gives no valid key counts once, with all its rotated files.
	echo 1 | tee $'\xff'.log.1 $'\xff'.log
	wait_for cannot_ship 3
	rm $'\xff'.log*
	wait_for cannot_ship 2
	stop_following
}

@test "raft-ship -f: systemd learns of a directory that cannot be listed, but not of a private one" {
	local plain=(setpriv --pdeathsig KILL)
	[ "$EUID" != 0 ] || plain+=('--bounding-set=-dac_override,-dac_read_search')
	mkdir -p srv/{shop,lost+found} named
	echo 1 >srv/shop/app.log
	chmod 100 srv/shop
	chmod 0 srv/lost+found named
	"$RAFTKIT_TESTS/notified" "@ship-$BASHPID" "${plain[@]}" raft-ship -f --many -k host --state=state \
		'srv/**/*.log' 'srv/*/*.txt' 'named/*.log' >told 2>said 3>&- &
	follower=$!
	wait_for cannot_ship 2
	chmod 700 named
	wait_for cannot_ship 1
	chmod 700 srv/shop
	wait_for cannot_ship 0
	wait_for log_has srv/shop/app.log 1
	chmod 700 srv/lost+found
	stop_following
}

@test "raft-ship -f: missing lines count for two hours, even if their log is gone" {
	echo 1 >app.log
	many '*.log'
	echo 2 >>app.log
	mv app.log app.log.1
	pack_unreadably app.log.1
	ln -s 0m skew
	SKEWED_MONOTONIC=yes skewed "$PWD/skew" follow_as_service --many -k host --state=state '*.log'
	wait_for cannot_ship 1
	grep 'lines may be missing' said

	rm app.log.1.lzma
	ln -sfn 90m skew
	for line in 3 4; do
		echo $line >$line.log
		wait_for log_has $line.log $line
	done
	cannot_ship 1
	ln -sfn 121m skew
	wait_for cannot_ship 0
	stop_following
}

@test "raft-ship -f: systemd learns when a log is shipped again" {
	follow_as_service -t 1s -k app --state=state app.log
	wait_for cannot_ship 0
	raft-cluster kill all
	echo 1 >app.log
	wait_for cannot_ship 1
	raft-cluster up
	wait_for cannot_ship 0
	has_shipped 1
	stop_following
}
