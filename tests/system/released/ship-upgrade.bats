#!/usr/bin/env bats
# raft-ship takes over from the script of 0.5.0.

load both
load ../../programs/ship

setup_file() {
	find_both e08e1149
}

# shellcheck disable=SC2120 # `run' passes options.
old_ship() { # [OPTION...]
	PATH=$OLD:$PATH ship "$@"
}

@test "raft-ship: each kind of rotation may happen during the upgrade, beside old archives" {
	local way n=0
	for way in true rotate 'rotate; gzip app.log.1' 'gzip app.log.1; copytruncate' \
		'mv app.log yesterday' 'cp app.log new; mv new app.log'; do
		cd "$(mktemp -d -p "$BATS_TEST_TMPDIR")"
		echo old | gzip >app.log.9.gz
		echo old >app-2026-01-01.log
		echo $((++n)) >app.log
		rotate
		echo $((++n)) >app.log
		old_ship
		echo $((++n)) >>app.log
		eval "$way"
		echo $((++n)) >>app.log
		ship_silently
		ship_silently
	done
	has_shipped "$(seq -s ' ' "$n")"
}

@test "raft-ship: an archive that is newer than the last run of 0.5.0 is shipped" {
	touch app.log
	old_ship
	sleep 0.02
	echo 1 >>app.log
	rotate
	gzip app.log.1
	ship_silently
	has_shipped 1
}

@test "raft-ship: the upgrade leaves alone another live log with a rotated name" {
	echo other >app.1.log
	echo 1 >app.log
	sleep 0.02
	old_ship
	sleep 0.02
	echo other >>app.1.log
	echo 2 >>app.log
	ship_silently
	echo other >>app.1.log
	ship_silently
	has_shipped '1 2'
}

@test "raft-ship: an unconfirmed piece of 0.5.0 with a long line goes on in a compressed file" {
	echo first >app.log
	old_ship
	printf '%01500000d\nnext\n' 0 >>app.log
	run -4 old_ship -e unix:nobody -t 100ms
	cp -a state saved
	old_ship
	cp -a saved/. state
	echo last >>app.log
	rotate
	gzip app.log.1
	ship
	[ "$(raft-dump --format='%s ')" = '5 1048576 451424 4 4 ' ]
}

@test "raft-ship: the state of 0.5.0 for a path with a link outlasts turning that link" {
	mkdir 1 2
	ln -s 1 current
	export LOG=current/app.log
	echo 1 >"$LOG"
	old_ship
	ship
	echo 2 >>"$LOG"
	ln -sfn 2 current
	echo 3 >"$LOG"
	ship_silently
	has_shipped '1 2 3'
}

@test "raft-ship: 0.5.0 refuses a migrated state" {
	echo 1 >app.log
	old_ship
	echo 2 >>app.log
	ship
	fails old_ship
	ship_silently
	has_shipped '1 2'
}
