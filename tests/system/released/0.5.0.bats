#!/usr/bin/env bats

# What 0.5.0 wrote. In 0.5.0.tar.xz:
#
#   alone           a sole voter, restored from a backup and later killed. Its job `rare'
#                   ran with --min-interval, and is due again in 2046
#   batch           writes and deletions that it has applied in the session `batch'
#   logs, ship      files that were in /var/log, and their states of raft-ship:
#                     rotated      two files, and half a line that is held back
#                     pieces       a second piece
#                     unconfirmed  the log is ahead of the state
#                     copied       a copytruncate that is not reported yet
#   ids             the id that each of these files had
#   resume, input   files of --resume. `advised' is from the command that raft-append
#                   prints after a restore; `fragment' has a file's cut last line
#   expected        what the programs printed of all this then

# shellcheck disable=SC2016 # They are jq's.

load sample

setup() {
	unpack 0.5.0
}

@test "0.5.0: a directory is sound, and prints as it did" {
	raft-dump -J --all -y data,noop,configuration,gone,delete alone | cmp - expected/alone.all
	raft-dump --check alone
}

@test "0.5.0: a batch deletes keys, unless it is a repeat or its condition is false" {
	local last
	serve_alone alone
	[ "$(lines_of 'batch/*' --latest)" = 3,again ]
	last=$(raft-dump --latest -k batch/b --format=%i)
	[ "$(curl -sS "$RAFT_ENDPOINTS/v1/keys?prefix=batch/&raw&limit=1&before=$last")" = 3 ]
	raft-append -k batch/a back
	raft-append -J --all-or-nothing --session=batch <./batch >repeated
	diff <(jq .index expected/batch) <(jq .index repeated)
	run -7 raft-append -J --all-or-nothing --if=batch/a=0 <./batch
	[ "$(lines_of 'batch/*' --latest)" = 3,again,back ]
	curl -sSf -H 'Content-Type: application/x-ndjson' --data-binary @batch \
		"$RAFT_ENDPOINTS/v1/keys"
	[ "$(lines_of 'batch/*' --latest)" = 3,again ]
}

state_of() { # PATH
	echo "ship/${1##*/}.$(printf %s "$1" | cksum | cut -d ' ' -f 1)"
}

# Unpacked files have other paths, inodes and times of birth. So give the states the names
# and ids that 0.5.0 would have chosen. Never adapt these formulas: users' states have them.
adopt_logs() {
	local logs was name id file
	logs=$(realpath logs)
	for name in rotated pieces unconfirmed copied; do
		mv "$(state_of "/var/log/$name")" "$(state_of "$logs/$name")"
	done
	sed -i "s|/var/log/|$logs/|" ship/*/{files,missed}
	while read -r was name; do
		id=$(LC_ALL=C stat -c %i-%.9W "logs/$name")
		for file in ship/*/"$was".*; do
			mv "$file" "${file/$was/$id}"
		done
		sed -i "s/^$was\b/$id/" ship/*/{current,files}
	done <ids
}

ship() { # NAME
	raft-ship -k "$1" --state=ship "logs/$1"
}

ships_each_line_once() { # TIME-OF-THE-LAST-RUN
	local name
	adopt_logs
	touch -d "$1" ship/*/*
	printf '\n6\n' >>logs/rotated
	printf '5\n6\n' | tee -a logs/{pieces,unconfirmed,copied}
	serve_alone alone
	run -3 ship copied
	mv logs/rotated.1 logs/rotated.2
	mv logs/rotated logs/rotated.1
	for name in rotated pieces unconfirmed copied; do
		echo 7 >>"logs/$name"
		ship "$name"
		[ "$(lines_of "$name")" = 1,2,3,4,5,6,7 ]
	done
}

@test "0.5.0: each kind of state of raft-ship goes on, and repeats no line" {
	ships_each_line_once now
}

@test "0.5.0: each kind of state of raft-ship goes on after a day's pause" {
	ships_each_line_once yesterday
}

@test "0.5.0: raft-ship waits for the lock of a released run, and refuses another cluster" {
	adopt_logs
	serve_alone other
	mv logs/pieces logs/pieces.1
	echo 5 >logs/pieces
	run -124 flock "$(echo ship/pieces.*)/lock" \
		timeout 3 raft-ship -k pieces --state=ship logs/pieces
	run -8 ship pieces
}

@test "0.5.0: --resume waits for the lock of a released run, and repeats no line" {
	serve_alone alone
	run -124 python3 -c 'import fcntl, subprocess, sys
fcntl.lockf(file := open("resume/advised", "r+"), fcntl.LOCK_EX)
sys.exit(subprocess.call(sys.argv[1:]))' \
		timeout 3 raft-append -k advised --resume=resume/advised <input
	raft-append -k advised --resume=resume/advised <input
	raft-dump -k advised --raw | cmp - input
	raft-append -k fragment --resume=resume/fragment <input
	raft-dump -k fragment --raw | cmp - <(sed '2a line 3 is' input)
}

@test "0.5.0: a job runs again only after its --min-interval" {
	serve_alone alone
	prints_nothing raft-once -q --every=7000d --min-interval=7000d rare -- echo ran
	raft-once --every=1d often -- true
	sleep 1.1
	prints_nothing raft-once -q --every=1d --min-interval=1h often -- echo ran
	[ "$(raft-once -q --every=1d --min-interval=1s often -- echo ran)" = ran ]
}
