#!/usr/bin/env bats

# A shared crontab beside members and programs of the last release.

load moves

DUTY='raft-once --crontab shop'

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	printf '%s\n' SHELL=raft-once "* * * * * root $DUTY" '* * * * * root echo >>runs' >shop
}

call() { # BIN COMMAND
	RAFT_CRONTAB=shop LOGNAME=root skewed "$PWD/clock" "$1/raft-once" -c "$2" </dev/null
}

# Set the clock to the beginning of this minute of 2027-02-01, 12 o'clock.
at() { # MINUTE
	ln -sfn -- "$(($(date -ud "2027-02-01 12:$1" +%s) + 1 - EPOCHSECONDS))s" clock.new
	mv -T clock.new clock
}

@test "mixed: a crontab makes each run once while its host changes the version" {
	local bin minute=10
	at "$minute"
	PATH=$OLD:$PATH skewed "$PWD/clock" cluster_start 1
	for bin in "$OLD" "$NEW" "$OLD" "$NEW"; do
		skewed "$PWD/clock" start_with "$bin" 1
		at $((++minute))
		prints_nothing call "$bin" "$DUTY"
		prints_nothing call "$bin" 'echo >>runs'
		prints_nothing call "$OLD" 'echo >>runs'
		prints_nothing call "$NEW" 'echo >>runs'
	done
	[ "$(wc -l <runs)" -eq 4 ]
}

@test "mixed: the programs of both versions share a job's period, also at an old member" {
	local bin
	for bin in "$OLD" "$NEW"; do
		PATH=$bin:$PATH cluster_start 1
		"$NEW/raft-once" --every=1d job -c 'echo >>runs'
		"$OLD/raft-once" --every=1d job -c 'echo >>runs'
		"$NEW/raft-once" --every=2d job -c 'echo >>runs'
		"$OLD/raft-once" --list | grep '^job  *done .* 2d '
		raft-cluster down
		rm -r "$RAFT_CLUSTER_DIR"
	done
	[ "$(wc -l <runs)" -eq 2 ]
}
