#!/usr/bin/env bats
# raft-ship with files that the test rotates. The files ship-*.bats have more.

load ship

@test "raft-ship: it appends what is new in a file and its rotated files, oldest first" {
	local n
	for n in 1 2 3; do
		echo "$n" >>app.log
		rotate
	done
	echo 4 >app.log
	echo other | tee app.log.2.gz app.log.5.bz2 app.log.old >app.log2
	prints_nothing ship
	echo 5 >>app.log
	rotate
	echo 6 >app.log
	ship
	ship
	has_shipped '1 2 3 4 5 6'
}

# bats test_tags=full
@test "raft-ship: a run with nothing new reads no log file and makes no request" {
	echo 1 >app.log
	rotate
	printf '2\nhalf' >app.log
	ship
	needs_strace
	ASAN_OPTIONS=detect_leaks=0 strace -o calls raft-ship -k app --state=state app.log
	fails grep -E '^(open.*/app\.log(\.1)?"|connect|write|rename)' calls
}

@test "raft-ship: a line without a newline waits for its end, or for a newer file" {
	printf '1\nt' >app.log
	touch -d '1 hour ago' app.log
	ship
	has_shipped 1
	printf 'wo\nth' >>app.log
	rotate
	ship
	has_shipped '1 two'
	printf ree >>app.log.1 # Its writer has not noticed the rotation yet.
	ship
	has_shipped '1 two'
	echo 4 >app.log
	ship
	has_shipped '1 two three 4'
}

@test "raft-ship: it says once that it cannot read a compression, and goes on" {
	echo 1 >app.log
	ship
	echo lost >>app.log
	rotate
	pack_unreadably app.log.1
	echo 2 >app.log
	run -3 ship
	[[ $output == *'lines may be missing'*app.log.1.lzma*delaycompress* ]]
	ship
	has_shipped '1 2'
}

@test "raft-ship: it reads gzip, xz and bzip2, also of several streams, but not in a first run" {
	local packer n=0
	for packer in gzip:gz xz:xz bzip2:bz2; do
		echo old | "${packer%:*}" >"app.log.9.${packer#*:}"
	done
	touch app.log
	next_moment
	ship_silently
	for packer in gzip:gz xz:xz bzip2:bz2; do
		seq $((n + 1)) $((n + 10)) >>app.log
		ship_silently
		next_moment
		{
			"${packer%:*}" <app.log
			"${packer%:*}" </dev/null
			seq $((n + 11)) $((n + 40000)) | "${packer%:*}"
			head -c 8 /dev/zero
		} >"app.log.1.${packer#*:}"
		n=$((n + 40000))
		rm app.log
		touch app.log
		ship_silently
	done
	raft-dump -k app --raw | cmp - <(seq "$n")
}

@test "raft-ship: an unfinished archive waits, and a damaged one is named once" {
	local packer archive
	for packer in gzip:gz xz:xz bzip2:bz2; do
		cd "$(mktemp -d -p "$BATS_TEST_TMPDIR")"
		archive=app.log.1.${packer#*:}
		touch app.log
		ship_silently
		next_moment
		seq 1000 | "${packer%:*}" >whole
		head -c -5 whole >"$archive"
		ship_silently
		has_shipped ''
		run -3 skewed 1 raft-ship -k app --state=state app.log
		[[ $output == *"lines may be missing: "*"/$archive: it cannot be decompressed" ]]
		ship_silently
		next_moment
		archive=app.log.2.${packer#*:}
		cp whole "$archive"
		printf XXXX | dd of="$archive" bs=1 seek=200 conv=notrunc status=none
		run -3 skewed 1 raft-ship -k app --state=state app.log
		[[ $output == *"/$archive: it cannot be decompressed" ]]
		has_shipped ''
	done
}

@test "raft-ship: it keeps no state of files that are gone" {
	local n
	for n in {1..6}; do
		echo "$n" >>app.log
		ship
		rotate
		rm -f app.log.2
		ship
		[ "$(grep -c ^path state/*/state)" -le 5 ]
	done
	has_shipped '1 2 3 4 5 6'
}

@test "raft-ship: an inode that is used again is a new file" {
	echo 1 >app.log
	rotate
	echo 2 >app.log
	ship
	# As without times of birth, the new file has the id of the oldest.
	mv app.log.1 reused
	mv app.log app.log.1
	printf '3\n4\n' >reused
	mv reused app.log
	ship
	has_shipped '1 2 3 4'
}

@test "raft-ship: a finished file may be compressed with anything" {
	echo 1 >app.log
	rotate
	echo 2 >app.log
	ship
	xz app.log.1
	touch app.log.1.xz
	ship_silently
}

# bats test_tags=full
@test "raft-ship: the rest of a file is read after zstd --long" {
	echo 1 >app.log
	ship
	echo 2 >>app.log
	rotate
	zstd -q --long=28 <app.log.1 >app.log.1.zst
	rm app.log.1
	echo 3 >app.log
	ship
	has_shipped '1 2 3'
}

@test "raft-ship: it says once that a file was truncated or moved away, and goes on" {
	echo 1 | tee other.log >app.log
	touch -d '1 second' app.log
	ship
	echo other >>other.log
	echo 2 >app.log
	run -3 ship
	[[ $output == *'lines may be missing'*/app.log* ]]
	mkdir old
	mv app.log old
	echo 3 >app.log
	run -3 ship
	ship_silently
	has_shipped '1 2 3'
}

@test "raft-ship: a copy that is shorter than what was shipped repeats nothing" {
	local count
	for count in 0 2 5000; do
		rm -f app.log.1
		seq "$count" | tee -a all >>app.log
		cp app.log copy
		echo "late $count" | tee -a all >>app.log
		ship
		mv copy app.log.1
		: >app.log
		ship_silently
	done
	raft-dump --raw | cmp - all
}

@test "raft-ship: a copy that stays is reported once, and never shipped" {
	echo 1 >app.log
	ship
	cp app.log app.log.20270101
	ship_silently
	run -3 skewed 1 raft-ship -k app --state=state app.log
	[[ $output == *'app.log.20270101 is not shipped: it is a copy'* ]]
	rotate
	echo 2 >app.log
	ship_silently
	rm app.log.1
	ship_silently
	has_shipped '1 2'
}

@test "raft-ship: a new rotated file may equal the beginning of an earlier one" {
	seq 2 >app.log
	ship
	rotate
	seq 1 >app.log
	rotate
	echo 3 >app.log
	ship_silently
	has_shipped '1 2 1 3'
}

@test "raft-ship: each file of a log may have the same line" {
	for _ in {1..4}; do
		echo ok >>app.log
		ship_silently
		rotate
		gzip -f app.log.1
	done
	has_shipped 'ok ok ok ok'
}

@test "raft-ship: it finds the files of several rotations under each kind of name" {
	local form n=0 name
	for form in app.log.%s app.log-2027010%s app.%s.log app-2027-01-0%sT10-00-00.000.log \
		app-%s.log saved_%s; do
		echo $((++n)) >>app.log
		ship_silently
		for name in "${form/\%s/1}" "${form/\%s/2}" "${form/\%s/3}"; do
			sleep 0.02
			echo $((++n)) >>app.log
			mv app.log "$name"
			gzip "$name"
		done
	done
	ship_silently
	has_shipped "$(seq -s ' ' "$n")"
}

@test "raft-ship: other logs with similar names are not shipped" {
	echo 1 >app.log
	ship
	rotate
	echo other | tee app-2.log app-8080.log app-10.0.0.1.log app-error.log >app.log.lock
	ship_silently
	has_shipped 1
}

@test "raft-ship: a log that differs only in a number is another log" {
	local form name n=0
	local -x LOG=web1.log
	for form in NAME.log.1 NAME-1.log 2027-NAME.log; do
		echo $((++n)) >web1.log
		ship_silently
		sleep 0.02
		echo other | tee web2.log >web12.log
		for name in web1 web2 web12; do mv "$name.log" "${form/NAME/$name}"; done
	done
	ship_silently
	has_shipped '1 2 3'
}

@test "raft-ship: an unusual rotated name is remembered while FILE is absent" {
	echo 1 >app.log
	ship
	mv app.log app-1.log
	ship
	sleep 0.02
	gzip <app-1.log >app-1.log.gz
	rm app-1.log
	sleep 0.02
	echo 2 >app-2.log
	echo 3 >app.log
	ship_silently
	has_shipped '1 2 3'
}

@test "raft-ship: a file of a pattern may be rotated by size" {
	local -x LOG='app-*.log'
	echo 1 >app-2027-01-01.log
	ship
	sleep 0.02
	echo 2 >app-2027-01-02.log.1
	echo 3 >app-2027-01-02.log
	ship_silently
	has_shipped '1 2 3'
}

@test "raft-ship: an archive that was made after the next file keeps its place" {
	ship
	echo 2 >app.log.20270102
	sleep 0.02
	echo 1 | gzip >app.log.20270101.gz
	ship_silently
	has_shipped '1 2'
}

@test "raft-ship: an old file that is copied or unpacked is reported, and not shipped" {
	echo old >app.log.2
	pack_unreadably app.log.2
	echo 1 >app.log.1
	echo 2 >app.log
	ship
	unlzma app.log.2.lzma
	cp app.log.1 app.log.20270101
	run -3 ship
	[[ $output == *'app.log.2 is not shipped'*'app.log.20270101 is not shipped'* ]]
	rotate
	ship_silently
	has_shipped '1 2'
}

@test "raft-ship: an archive that is unpacked just before a rotation is not shipped twice" {
	echo 1 >app.log.8
	echo 2 >app.log
	ship
	gzip app.log.8
	ship
	zcat app.log.8.gz >app.log.8
	run -3 ship
	mv app.log app.log.1
	echo 3 >app.log
	ship_silently
	has_shipped '1 2 3'
}

@test "raft-ship: an old copy does not hide a truncation" {
	seq 1 >app.log.bak
	touch -d '1 hour ago' app.log.bak
	seq 2 >app.log
	ship
	echo 4 >app.log
	run -3 ship
}

@test "raft-ship: a shipped last line that its writer completes is appended whole" {
	printf '1\nt' >app.log
	rotate
	echo 3 >app.log
	ship
	printf 'wo\n4' >>app.log.1
	run -0 ship
	[[ $output == *'now appended whole' ]]
	echo >>app.log.1
	ship_silently
	[ "$(raft-dump --format=%d,)" = 1,t,3,two,4, ]
}

@test "raft-ship: a state that cannot be written leaves no file, and costs no line" {
	seq 10000 >app.log
	run -1 bash -c 'trap "" XFSZ; ulimit -f 16; raft-ship -k app --state=state app.log'
	prints_nothing find state -name new
	ship
	raft-dump --raw | cmp - app.log
}

@test "raft-ship: archives from before the first run stay skipped under new names" {
	echo old | gzip >app.log.2.gz
	echo older >app-2026-01-01.log
	echo 1 >app.log
	ship
	mv app.log.2.gz app.log.3.gz
	gunzip app.log.3.gz
	gzip app-2026-01-01.log
	rotate
	echo 2 >app.log
	ship_silently
	has_shipped '1 2'
}

@test "raft-ship: a damaged archive is reported, and none of its bytes is shipped" {
	touch app.log
	ship
	seq 100000 | gzip | head -c -8 >app.log.1.gz
	echo 1 >app.log
	run -3 skewed 1 raft-ship -k app --state=state app.log
	[[ $output == *'app.log.1.gz: it cannot be decompressed'* ]]
	ship_silently
	has_shipped 1
}

@test "raft-ship: any bytes stay data, without a message" {
	printf '\0a\r\n\xff\n\n\0\0b\n' >app.log
	ship_silently
	raft-dump --raw | cmp - app.log
}

@test "raft-ship: all spellings of a path share a state" {
	local -x LOG
	mkdir logs
	ln -s logs link
	for LOG in link/app.log logs/app.log ./logs//app.log "$PWD/logs/../link/app.log"; do
		echo x >>logs/app.log
		ship_silently
	done
	has_shipped 'x x x x'
}

@test "raft-ship: FILE may be a link that is turned to each new file" {
	local n
	mkdir logs
	for n in 1 2 3 4; do
		sleep 0.02
		echo "$n" >"logs/$n.log"
		ln -sf "logs/$n.log" app.log
		[[ $n == [23] ]] || ship_silently
	done
	has_shipped '1 2 3 4'
}

@test "raft-ship: a second key with the same state gets a warning" {
	echo 1 >app.log
	ship
	run -0 raft-ship -k second --state=state app.log
	[[ $output == *"with the key 'app'"*'another --state' ]]
}

@test "raft-ship: a damaged state is named, and the advice works" {
	echo 1 >app.log
	ship
	sed -i '1s/state 1/state 2/' state/*/state
	run -9 ship
	[[ $output == *'unknown version 2'* ]]
	sed -i '1s/state 2/state 1/; s/^0 0 2 /0 0 1 /' state/*/state
	run -9 ship
	[[ $output == *'/state is damaged'* ]]
	eval "${output##*: }"
	ship
	has_shipped '1 1'
}

# bats test_tags=full
@test "raft-ship: it syncs the log, then saves the batch, and then sends it" {
	needs_strace
	ship
	echo 1 >app.log
	ASAN_OPTIONS=detect_leaks=0 strace -y -o calls raft-ship -k app --state=state app.log
	[[ $(<calls) == *'fdatasync('*'/app.log>'*'fsync('*'/new>'*rename*'fsync('*'"POST '* ]]
}

@test "raft-ship: a line above the limit is split, with one warning" {
	printf '1\n%02500000d\n2\n' 0 >app.log
	run -0 ship
	[[ $output == *'was split'* ]]
	echo 3 >>app.log
	prints_nothing sh -c 'raft-ship -k app --state=state app.log 2>&1'
	[ "$(raft-dump --format='%s ')" = '1 1048576 1048576 402848 1 1 ' ]
}

@test "raft-ship: a large file goes in pieces, and only the last is read again" {
	seq -f %0999.0f 20000 >app.log
	ship
	printf x | dd of=app.log bs=1 seek=5000 conv=notrunc status=none # In the first piece.
	echo last >>app.log
	ship
	raft-dump --raw | cmp - <(seq -f %0999.0f 20000 && echo last)
}

@test "raft-ship: a host that is put back to a snapshot ships its new lines" {
	echo 1 >app.log
	ship
	cp -a state snapshot
	echo 2 >>app.log
	ship
	cp -a snapshot/. state
	printf '1\n3\n' >app.log
	ship
	has_shipped '1 2 3'
}

@test "raft-ship: a file may come later, have an odd name, and share the state" {
	run -0 ship
	[[ $output == *'app.log does not exist yet' ]]
	prints_nothing sh -c 'raft-ship -q --state=state app.log 2>&1'
	LOG=absent/app.log run -3 ship
	echo 1 >'-a: [b] *.1'
	echo 2 >'-a: [b] *'
	LOG='-a: [b] *' ship --
	echo 3 >app.log
	ship
	LOG='-a: [b] *' ship --
	has_shipped '1 2 3'
}

@test "raft-ship: after an outage the next run continues, with the options of clients" {
	local url=$RAFT_ENDPOINTS
	echo 1 >app.log
	run -4 ship -e unix:nobody -t100ms
	rotate
	echo 2 >app.log
	RAFT_ENDPOINTS=unix:nobody raft-ship app.log --state state --entry-key app --endpoints="$url"
	has_shipped '1 2'
}

@test "raft-ship: it takes the certificates of a client" {
	local tls
	cluster_stop
	export RAFT_CLUSTER_DIR=$PWD/other
	SAFE=1 cluster_start 1
	tls=$RAFT_TLS
	echo 1 >app.log
	RAFT_TLS='' ship --tls "$tls"
	echo 2 >>app.log
	RAFT_TLS='' ship --cacert="$tls/ca.pem" --cert="$tls/cert.pem" --tls-key="$tls/key.pem"
	has_shipped '1 2'
}

@test "raft-ship: it refuses another cluster until --cluster-id names that" {
	echo 1 >app.log
	ship
	rotate
	echo 2 >app.log
	cluster_stop
	export RAFT_CLUSTER_DIR=$PWD/other
	cluster_start 1
	run -8 ship
	[[ $output == *"$(field_of 1 cluster)"*restore* ]]
	ship --cluster-id="$(field_of 1 cluster)"
	echo 3 >>app.log
	ship
	has_shipped '2 3'
}

@test "raft-ship: --cluster-id records the new cluster even without a new line" {
	echo 1 >app.log
	ship
	cluster_stop
	export RAFT_CLUSTER_DIR=$PWD/other
	cluster_start 1
	ship --cluster-id="$(field_of 1 cluster)"
	echo 2 >>app.log
	ship
	has_shipped 2
}

@test "raft-ship: a wrong command line exits 2" {
	local words
	for words in '' app.log --state=s '--state=s a b' '--state=s .' '--state=s -x a' 'a --state'; do
		# shellcheck disable=SC2086 # Several words.
		run -2 raft-ship $words
		[[ $output == *"Try 'raft-ship --help'." ]]
	done
}

@test "raft-ship: svlogd's files are shipped in the order of their names, whatever their times" {
	export LOG=current
	echo 1 >current
	ship
	mv current @400000006b38a35100000001.s
	echo 4 >@400000006b38a35100000100.u
	sleep 0.02
	echo 2 | gzip >@400000006b38a35100000019.s
	echo 3 | gzip >@400000006b38a3510000001a.s
	touch -r @*19.s @*1a.s
	echo 5 >current
	ship_silently
	has_shipped '1 2 3 4 5'
}

@test "raft-ship: newer files wait for an unfinished archive of a file that no run has seen" {
	echo 1 >app.log
	ship
	gzip <app.log >old-1.gz
	rm app.log
	sleep 0.02
	echo 2 | gzip | head -c 10 >old-2.gz
	echo 3 >app.log
	ship_silently
	echo 2 | gzip >old-2.gz
	ship_silently
	has_shipped '1 2 3'
}
