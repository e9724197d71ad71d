#!/usr/bin/env bats
# Programs that run a command know how it ended, and what a signal was meant for.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Begin a job on one host, and wait for it on another; set `first` and `second`.
two_begin() { # [OPTION...]
	local begin='echo $$ >>runs; exec sleep 1000'
	raft-once "$@" job -- sh -c "$begin" 2>first.err 3>&- &
	first=$!
	wait_for test -s runs
	raft-once "$@" job -- sh -c "$begin" 2>second.err 3>&- &
	second=$!
}

# Whether the process ends with STATUS.
ends_with() { # STATUS PID
	local status=0
	wait "$2" || status=$?
	[ "$status" -eq "$1" ]
}

@test "commands: raft-lock ends as its command did, and frees the lock" {
	cluster_start 1
	run -143 raft-lock a -- sh -c 'kill "$$"'
	run -137 raft-lock a -- sh -c 'kill -9 "$$"'
	run -0 raft-lock --no-wait a -- true
}

@test "commands: one that a signal ends leaves no process behind" {
	local ending
	cluster_start 1
	for ending in 'kill -9 $$' 'trap "exit 1" TERM; kill "$HOLDER"; wait'; do
		rm -f pid
		run ! sh -c 'HOLDER=$$ exec raft-lock a -- sh -c "$1"' sh '
			setsid sh -c "echo \$\$ >pid; exec sleep 1000" >/dev/null 2>&1 3>&- &
			until [ -s pid ]; do sleep 0.1; done; '"$ending"
		run ! grep '^State:.[^Z]' "/proc/$(cat pid)/status"
	done
}

@test "commands: if somebody ends the one of raft-once, no other host begins it again" {
	cluster_start 1
	two_begin --ttl=1h
	kill "$(cat runs)"
	ends_with 143 "$first"
	ends_with 143 "$second"
	[ "$(wc -l <runs)" -eq 1 ]
	curl -fsS "$(url_of 1)/v1/keys/@once/job" | grep '^failed .* status=143 '
}

@test "commands: raft-once says that it tries again what was interrupted" {
	cluster_start 1
	run -0 --separate-stderr raft-once --tries=2 job -- sh -c '
		echo >>runs; [ "$(wc -l <runs)" -eq 2 ] || kill "$$"'
	[ "$stderr" = "raft-once: the command was interrupted; trying again" ]
}

@test "commands: one that cannot be started is named, with the reason" {
	local program
	cluster_start 1
	for program in raft-lock raft-once; do
		run -127 --separate-stderr "$program" a -- ./missing
		[ "$stderr" = "$program: ./missing: No such file or directory" ]
		run -126 --separate-stderr "$program" b -- /
		[ "$stderr" = "$program: /: Permission denied" ]
	done
}

# Some parents ignore SIGCHLD, or block signals, and their children inherit that.
# PROGRAM must learn how its command ends all the same, and hand on none of it.
undoes_signals() { # PROGRAM ARGUMENT...
	local odd=(env '--ignore-signal=CHLD,PIPE' '--block-signal=CHLD,PIPE,TERM')
	run -3 "${odd[@]}" "$@" sh -c 'exit 3'
	run -0 "${odd[@]}" "$@" grep -E '^Sig(Blk|Ign)' /proc/self/status
	# SIGPIPE and SIGCHLD are bits 12 and 16.
	[[ $output =~ SigBlk:.0+.SigIgn:.[0-9a-f]*[02468ace]{2}[0-9a-f]{3}$ ]]
}

@test "commands: inherited signal settings change nothing" {
	cluster_start 1
	raft-append -k a 1
	undoes_signals raft-lock a --
	undoes_signals raft-once --every=1ms a --
	undoes_signals raft-each --latest --drain --
	run -1 env --ignore-signal=CHLD raft-each -g a --drain --no-newline -- sh -c 'exit 3'
	[[ $output == *" failed with status 3; kept as a/failed/"* ]]
	run -3 env --ignore-signal=CHLD raft-cluster run -n 1 -- sh -c 'exit 3'
}

# Whether the process has blocked SIGTERM, which is bit 14, to read it later.
reads_sigterm() { # PID
	grep -qx raft-append "/proc/$1/comm" &&
		grep -E '^SigBlk:.*[4-7c-f]...$' "/proc/$1/status"
}

@test "commands: one SIGTERM ends a program that waits for a cluster that is down" {
	local append status=0
	raft-append -t 0 -e "127.0.0.1:$(free_port)" x 2>err 3>&- &
	append=$!
	wait_for reads_sigterm "$append"
	kill "$append"
	wait_for grep -q '0 entries are in the log' err || { kill -9 "$append"; false; }
	wait "$append" || status=$?
	[ "$status" -ne 0 ]
}
