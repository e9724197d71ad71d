#!/usr/bin/env bats
# raft-status -w on a terminal.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "${watcher-}" ] || kill "$watcher" 2>/dev/null || true
	[ -z "${watcher-}" ] || kill -CONT "$watcher" 2>/dev/null || true
	cluster_stop
}

# Watch on a terminal of COLUMNS and ROWS. The program's own pid is in the file
# pid.
watch() { # COLUMNS ROWS [OPTION...]
	cat >run <<-END
		stty cols $1 rows $2
		echo \$\$ >pid
		exec raft-status -w200ms ${*:3}
	END
	TERM=xterm script -qefc 'sh ./run' typescript </dev/null >/dev/null &
	watcher=$!
	wait_for grep -aq $'\x1b\\[H' typescript
}

# The last whole picture.
picture() {
	tr -d '\n' <typescript | sed 's/\x1b\[H/\n/g' | grep -a $'\x1b\\[J' |
		tail -n 1 | sed 's/\x1b\[K\x1b\[J.*//; s/\x1b\[K\r*/\n/g'
}

shows() { # PATTERN
	picture | grep -qE -- "$1"
}

@test "raft-status -w: a terminal shows members, minutes, events and entries" {
	cluster_start 3 "$STEADY"
	printf 'red \x1b[31m \xe2\x80\xae turned' | raft-append --one --print=none
	LC_ALL=C.UTF-8 watch 100 30
	wait_for shows '^healthy: leader [123] in term [0-9]+, 3 of 3 members up'
	wait_for shows '^any one member may fail'
	wait_for shows '^[123]  leader +- - +127\.0\.0\.1:'
	two_follow() {
		[ "$(picture | grep -cE '^[123]  follower +[0-9]+ line-rate ')" -eq 2 ]
	}
	wait_for two_follow
	wait_for shows '^commits/s .*[▁▂▃▄▅▆▇█] [0-9.]+'
	wait_for shows '^[0-9:]{8} member [123] leads in term '
	wait_for shows '^[0-9:]{8} [0-9]+ red \\x1b\[31m \\xe2\\x80\\xae turned'
	raft-append --print=none 'came later'
	wait_for shows 'came later'
}

@test "raft-status -w: the picture fits, and is ASCII where UTF-8 is not known" {
	cluster_start 3 "$STEADY"
	head -c 300 /dev/zero | tr '\0' x | raft-append --one --print=none
	seq 20 | raft-append --print=none
	LC_ALL=C watch 40 12
	wait_for shows '^commits/s '
	wait_for shows ' 20$'
	picture >last
	[ "$(wc -l <last)" -le 12 ]
	run -1 grep -E '.{40}' last
	run -1 grep -P '[^\x00-\x7f]' last
}

@test "raft-status -w: the work is shown, and what failed comes first and in red" {
	local name
	cluster_start 1
	for name in a b c; do
		raft-once "$name" -- true
	done
	run -1 raft-once z -- false
	# Space for the heading and two rows.
	NO_COLOR='' watch 80 13
	wait_for shows $'^\x1b\\[1;31mjob +z +FAILED, status 1 .*\x1b\\[m$'
	shows '^job +a +done'
	run ! shows '^job +b '
}

@test "raft-status: a narrow terminal gets fewer columns, and red unless NO_COLOR" {
	on_terminal() { # COLUMNS
		TERM=xterm script -qc "stty cols $1; raft-status" /dev/null \
			</dev/null >text
		grep -a '^degraded' text
	}
	cluster_start 3 "$STEADY"
	raft-cluster kill follower
	NO_COLOR='' wait_for on_terminal 80
	grep -aE 'ID +ROLE +LAG +STREAM +ADDR +ERROR' text
	grep -aE $'^\x1b\\[1;31m[123] .*connection refused\x1b\\[m' text
	NO_COLOR=1 wait_for on_terminal 150
	grep -a 'ID  *ROLE .* COMMIT ' text
	run -1 grep -aF $'\x1b[1;31m' text
}

@test "raft-status -w: a lost cluster is said, and found again" {
	cluster_start 1
	watch 100 30
	wait_for shows '^healthy: '
	raft-cluster kill all
	wait_for shows '^no answer for [0-9]+ s: .*connection refused'
	raft-cluster restart all
	wait_for shows '^healthy: '
}

@test "raft-status -w: at Ctrl-C the terminal is as before, with the last picture" {
	cluster_start 1
	watch 100 30
	wait_for shows '^healthy: '
	kill -INT "$(cat pid)"
	wait "$watcher" || [ "$?" -eq 130 ]
	watcher=
	tr -d '\r' <typescript | sed '1,/\x1b\[?25h\x1b\[?1049l/{
		s/.*\x1b\[?25h\x1b\[?1049l//; t
		d
	}' >after
	grep -q '^healthy: ' after
	run -1 grep $'\x1b' after
}

@test "raft-status -w: a pipe gets one state after the other, as text" {
	cluster_start 1
	raft-status -w100ms | head -n 9 >text
	[ "$(grep -c '^ID ROLE ' text)" -ge 2 ]
	[ "$(grep -c '^healthy: ' text)" -ge 2 ]
	run -1 grep $'\x1b' text
}

@test "raft-status -w: a signal that ends it at once leaves the terminal as before" {
	cluster_start 1
	watch 100 30
	wait_for shows '^healthy: '
	kill -HUP "$(cat pid)"
	wait "$watcher" || true
	watcher=
	tail -c 200 typescript | grep -aqF $'\x1b[?25h\x1b[?1049l'
}

@test "raft-status -w: Ctrl-Z does not stop it where nobody can continue it" {
	cluster_start 1
	watch 100 30
	wait_for shows '^healthy: '
	kill -TSTP "$(cat pid)"
	# The terminal was given back, and taken again for another picture.
	again() { sed '1,/\x1b\[?1049l/d' typescript | grep -aq healthy; }
	wait_for again
}

@test "raft-status -w: a terminal that cannot erase gets rows, one below the other" {
	cluster_start 1
	TERM=dumb script -qefc 'raft-status -w200ms' typescript </dev/null \
		>/dev/null &
	watcher=$!
	rows() { [ "$(grep -ac healthy typescript)" -gt 2 ]; }
	wait_for rows
	run -1 grep -aq $'\x1b' typescript
}
