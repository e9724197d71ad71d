#!/usr/bin/env bats

# raft-ship goes on with the states that the script of 0.5.0 wrote. ship.bash describes the sample.

load ship

ship_silently() { # [LOG]
	run -0 ship "${1:-app.log}" && [ -z "$output" ]
}

has_shipped() { # LINES
	[ "$(lines_of "$key")" = "$1" ]
}

# Rotate as logrotate does with `create'.
rotate() {
	[ ! -e app.log.1 ] || mv app.log.1 app.log.2
	mv app.log app.log.1
	next_moment
	: >app.log
}

# In each case, 0.5.0 shipped 1 from app.log.1 and 2 from app.log. It left out app.log.9.gz and
# app-2026-01-01.log.
@test "raft-ship: each kind of rotation may happen during the upgrade, beside old archives" {
	local way n=0
	for way in true rotate 'rotate; gzip app.log.1' \
		'gzip app.log.1; cp app.log app.log.1; : >app.log' \
		'mv app.log yesterday' 'cp app.log new; mv new app.log'; do
		enter "rotated-$((++n))"
		echo 3 >>app.log
		eval "$way"
		echo 4 >>app.log
		ship_silently
		ship_silently
		has_shipped 1,2,3,4
	done
}

# 0.5.0 found app.log empty.
@test "raft-ship: an archive that is newer than the last run of 0.5.0 is shipped" {
	enter empty
	echo 1 >>app.log
	rotate
	gzip app.log.1
	ship_silently
	has_shipped 1
}

# 0.5.0 shipped 1 from app.log, and nothing from app.1.log.
@test "raft-ship: the upgrade leaves alone another live log with a rotated name" {
	enter other
	echo other >>app.1.log
	echo 2 >>app.log
	ship_silently
	echo other >>app.1.log
	ship_silently
	has_shipped 1,2
}

# 0.5.0 shipped `first', a line of 1,500,000 bytes and `next'. Its state confirms only `first'.
@test "raft-ship: an unconfirmed piece of 0.5.0 with a long line goes on in a compressed file" {
	enter piece
	echo last >>app.log
	rotate
	gzip app.log.1
	ship app.log
	[ "$(raft-dump -k piece --format='%s ')" = '5 1048576 451424 4 4 ' ]
}

# 0.5.0 shipped 1 from current/app.log. The link `current' leads to the directory 1.
@test "raft-ship: the state of 0.5.0 for a path with a link outlasts turning that link" {
	enter link
	ship current/app.log
	echo 2 >>current/app.log
	ln -sfn 2 current
	echo 3 >current/app.log
	ship_silently current/app.log
	has_shipped 1,2,3
}

# 0.5.0 shipped 1 from app.log.
@test "raft-ship: a log without rotated files goes on after 0.5.0" {
	enter plain
	echo 2 >>app.log
	ship app.log
	ship_silently
	has_shipped 1,2
}
