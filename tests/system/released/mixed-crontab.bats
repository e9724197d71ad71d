#!/usr/bin/env bats

# A shared crontab beside members and programs of the last release.

load moves

DUTY='raft-once --crontab shop'

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	printf '%s\n' SHELL=raft-once "* * * * * root $DUTY" '* * * * * root echo >>runs' >shop
}

# Call a line on a terminal, where each refusal is printed.
call() { # COMMAND
	RAFT_CRONTAB=shop LOGNAME=root script -qec "$NEW/raft-once -c '$1'" /dev/null </dev/null
}

@test "mixed: no host takes a duty before all members are upgraded, whichever member leads" {
	PATH=$OLD:$PATH cluster_start 3 "$STEADY"
	start_with "$NEW" 1
	lead_by 2
	RAFT_ENDPOINTS=only=$(url_of 1) run -125 call "$DUTY"
	[[ $output == *'a member is too old for --crontab'* ]]
	lead_by 1
	run -125 call "$DUTY"
	[[ $output == *'member '[23]*'cannot judge the jobs of a crontab'* ]]
	prints_nothing raft-dump --latest -k '@*'
	start_with "$NEW" 2
	start_with "$NEW" 3
	call "$DUTY"
	call 'echo >>runs'
	[ "$(wc -l <runs)" -eq 1 ]
	"$OLD/raft-once" --list | grep '^shop/root/echo-.* done '
}

@test "mixed: the programs of both versions share a job's period, also at an old member" {
	local bin
	for bin in "$OLD" "$NEW"; do
		PATH=$bin:$PATH cluster_start 1
		"$NEW/raft-once" --every=1d job -c 'echo >>runs'
		"$OLD/raft-once" --every=1d job -- sh -c 'echo >>runs'
		"$NEW/raft-once" --every=2d job -c 'echo >>runs'
		"$OLD/raft-once" --list | grep '^job  *done .* 2d '
		raft-cluster down
		rm -r "$RAFT_CLUSTER_DIR"
	done
	[ "$(wc -l <runs)" -eq 2 ]
}
