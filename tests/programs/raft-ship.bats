#!/usr/bin/env bats
# raft-ship with files that the test rotates. ship-logrotate.bats has the real programs.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
}

ship() { # [OPTION...]
	raft-ship -k app --state=state "$@" "${LOG:-app.log}"
}

has_shipped() { # TEXT
	[ "$(raft-dump -k app --raw | xargs)" = "$1" ]
}

# Rotate as logrotate does with `create'. Times of files differ only after some milliseconds.
rotate() {
	local n
	for n in 3 2 1; do
		[ ! -e "app.log.$n" ] || mv "app.log.$n" "app.log.$((n + 1))"
	done
	mv app.log app.log.1
	sleep 0.02
	: >app.log
}

# Have the programs that read files or ask the cluster fail.
forbid_reading() {
	mkdir bin
	ln -s /bin/false bin/dd
	RAFT_ENDPOINTS=unix:nobody PATH=$PWD/bin:$PATH "$@"
}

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

@test "raft-ship: a run with nothing new reads no log file and makes no request" {
	echo 1 >app.log
	rotate
	printf '2\nhalf' >app.log
	ship
	forbid_reading ship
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

@test "raft-ship: it says once that a file was compressed too early, and goes on" {
	echo 1 >app.log
	ship
	echo lost >>app.log
	rotate
	gzip app.log.1
	echo 2 >app.log
	run -3 ship
	[[ $output == *'lines may be missing'*delaycompress* ]]
	ship
	has_shipped '1 2'
}

@test "raft-ship: it keeps no state of files that are gone" {
	local n
	for n in {1..6}; do
		echo "$n" >>app.log
		ship
		rotate
		rm -f app.log.2
		ship
		[ "$(find state -type f | wc -l)" -le 8 ]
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

@test "raft-ship: it names copytruncate, and ships no copy" {
	echo 1 >app.log
	ship
	cp app.log app.log.1
	run -3 ship
	[[ $output == *'app.log.1 is not shipped'*copytruncate* ]]
	printf '2\n3\n' >app.log
	run -3 ship
	[[ $output == *'app.log was truncated'*copytruncate* ]]
	ship
	has_shipped '1 2 3'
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
	printf x | dd of=app.log conv=notrunc status=none # In the first piece.
	echo last >>app.log
	ship
	raft-dump --raw | cmp - <(seq -f %0999.0f 20000 && echo last)
}

@test "raft-ship: after an hour without lines it begins a new session" {
	printf '1\n2' >app.log
	ship
	touch -d '2 hours ago' state/*/*.note
	echo >>app.log
	ship
	echo 3 >>app.log
	ship
	raft-dump -J | holds -s '.[0].session != .[1].session and .[1].session == .[2].session'
	has_shipped '1 2 3'
}

@test "raft-ship: a locale with a decimal comma changes nothing" {
	mkdir locales
	printf '%s\n' LC_NUMERIC 'decimal_point ","' 'thousands_sep ""' 'grouping -1' \
		'END LC_NUMERIC' >comma
	printf '%s\n' '<code_set_name> ASCII' CHARMAP '<U002C> \x2c' 'END CHARMAP' >charmap
	localedef -c -i ./comma -f ./charmap locales/comma 2>/dev/null || true
	echo 1 >app.log
	unset LC_ALL
	[[ $(LOCPATH=$PWD/locales LC_NUMERIC=comma stat -c %.9Y app.log) == *,* ]] ||
		skip 'localedef cannot make a locale'
	LOCPATH=$PWD/locales LC_NUMERIC=comma ship
	echo 2 >>app.log
	ship
	has_shipped '1 2'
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

@test "raft-ship: a wrong command line exits 2" {
	local words
	for words in '' app.log --state=s '--state=s a b' '--state=s .' '--state=s -x a' 'a --state'; do
		# shellcheck disable=SC2086 # Several words.
		run -2 raft-ship $words
		[[ $output == *"Try 'raft-ship --help'." ]]
	done
}
