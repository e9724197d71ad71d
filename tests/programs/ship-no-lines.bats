#!/usr/bin/env bats
# raft-ship: files whose bytes are no lines, and archives under other suffixes.

load ship

requests() { # NAME
	seq -f "$1 request %g" 2000 | tee -a all
}

has_all() {
	raft-dump --raw | cmp - all
}

# Let shred overwrite FILE, or its beginning, with bytes that are the same in each run.
overwrite() { # FILE [SIZE]
	awk 'BEGIN { srand(1); for (i = 0; i < 40000; i++) print rand() }' | xz >noise
	shred -n 1 --random-source=<(tail -c +100 noise && cat /dev/zero) ${2:+"--size=$2"} "$1"
}

@test "no lines: an old file that is being shredded is neither shipped nor missed" {
	requests a >app.log
	ship
	rotate
	requests b >app.log
	ship
	rotate
	gzip app.log.2
	requests c >app.log
	ship
	overwrite app.log.1
	overwrite app.log.2.gz
	requests d >>app.log
	ship_silently
	shred -n 0 --zero app.log.1 app.log.2.gz
	ship_silently
	rm app.log.1 app.log.2.gz
	ship_silently
	has_all
}

@test "no lines: the source of an archive may be shredded, in whole or in part" {
	local size
	for size in '' 4096; do
		requests "a$size" >>app.log
		ship
		requests "b$size" >>app.log
		rotate
		gzip <app.log.1 >"app.log.1$size.gz"
		overwrite app.log.1 "$size"
		ship_silently
		rm app.log.1
		ship_silently
	done
	has_all
}

@test "no lines: a file that was last seen empty, or never, may be shredded with a pattern" {
	touch app.log
	ship
	requests a >app.log
	rotate
	gzip -k app.log.1
	overwrite app.log.1
	printf '\x92\x49\x24%.0s' {1..2000} >app.log.2
	requests b >app.log
	ship_silently
	has_all
}

@test "no lines: a rotated file of random bytes that stays is named once" {
	requests a >app.log
	ship
	seq 1000 >app.log.1
	overwrite app.log.1
	ship_silently
	run -3 skewed 1 raft-ship -k app --state=state app.log
	[[ $output == *'app.log.1 is not shipped: it has random bytes'* ]]
	prints_nothing skewed 1 raft-ship -k app --state=state app.log
	has_all
}

@test "no lines: a named log of random bytes keeps its rotated files" {
	seq 1000 >app.log.1
	overwrite app.log.1
	echo >>app.log.1
	tail -c 2000 app.log.1 >app.log
	ship_silently
	cat app.log.1 app.log >all
	has_all
}

@test "no lines: a rotated text with control characters is not taken for random bytes" {
	printf 'журнал\1запись\1%s\n' {1..500} | tee all >app.log.1
	touch app.log
	ship_silently
	has_all
}

@test "no lines: lines that end with CR alone are named once" {
	printf 'header\r\nhalf\r' >app.log
	ship_silently
	printf '\n' >>app.log
	seq 5000 | tr '\n' '\r' >>app.log
	run -0 ship -q
	[[ $output == *'app.log: lines that end with CR alone are not shipped'* ]]
	printf '5001\r' >>app.log
	ship_silently
	[ "$(entry_count)" = 2 ]
	printf '1\r2\r3\r' >short.log
	run -0 many short.log
	[[ $output == *'short.log: lines that end with CR alone are not shipped'* ]]
}

@test "no lines: a progress display between lines causes no message" {
	echo 'Log started' >app.log
	printf '(Reading database ... %d%%\r' {5..100..5} >>app.log
	ship_silently
	echo 'done.)' >>app.log
	ship_silently
	raft-dump -k app --raw | cmp - app.log
}

@test "no lines: UTF-16 and a byte order mark are named once, and stay data" {
	local code
	for code in UTF-16 UTF-16LE UTF-16BE; do
		seq 10 20 | iconv -t "$code" >"$code.log"
		run -0 many "$code.log"
		[[ $output == *"$code.log looks like UTF-16"* && ${#lines[@]} == 1 ]]
		echo 21 | iconv -t "$code" >>"$code.log"
		prints_nothing many "$code.log"
	done
	printf '\xef\xbb\xbf1\n' >app.log
	run -0 ship
	[[ $output == *'app.log: its byte order mark is kept as data' ]]
	raft-dump -k app --raw | cmp - app.log
	rotate
	cp app.log.1 app.log
	ship_silently
}

@test "no lines: an archive of a new log is shipped or named, whatever its suffix" {
	local suffix
	many -q '*.log'
	next_moment
	seq 200 >rows
	for suffix in gzip GZ; do echo "$suffix" | gzip >"job-$suffix.log.$suffix"; done
	echo bz | bzip2 >job.log.bz
	for suffix in tar tar.gz tgz tar.bz2 tar.xz txz tar.zst; do
		tar -caf "$suffix.log.$suffix" rows
	done
	tar -czf odd.log.1.packed rows
	printf 'PK\3\4 and more' >odd.log.jar
	cp odd.log.jar odd.log.old.zip
	echo 'no log' | tee odd.log.txt | gzip >odd.log.txt.gz
	run -0 many -q '*.log'
	for suffix in tar tar.gz tgz tar.bz2 tar.xz txz tar.zst 1.packed jar old.zip; do
		[[ $output == *".log.$suffix is not shipped"* ]]
	done
	[[ $output != *odd.log.txt* ]]
	prints_nothing many -q '*.log'
	[ "$(raft-dump --raw | LC_ALL=C sort | xargs)" = 'GZ bz gzip' ]
}

@test "no lines: a rotated file in a tar archive is named" {
	echo 1 >app.log
	ship
	rotate
	ship
	echo 2 >rows
	tar -czf app.log.0.tar.gz rows
	run -3 ship
	[[ $output == *'lines may be missing: '*app.log.0.tar.gz* ]]
	has_shipped 1
}
