#!/usr/bin/env bats

# shellcheck disable=SC2016 # The variables are those of the programs.
# Programs that fail, hang or answer wrongly, as machines of a cluster.

load helpers

# A program whose lines of sh are given. $odd is set at member 2 only.
serve() { # LINES
	cat >"$BATS_TEST_TMPDIR/program" <<-END
		#!/bin/sh
		case \$PWD in */cluster/2/*) odd=1 ;; *) odd= ;; esac
		while IFS= read -r line; do
			$1
			printf '%s\n' "ok \$line"
		done
	END
	chmod +x "$BATS_TEST_TMPDIR/program"
	eval "$(raft-cluster up -o "$STEADY" -- "$BATS_TEST_TMPDIR/program")"
}

says() { # ID PATTERN
	[[ $(field_of "$1" error) =~ $2 ]]
}

leads_not() { # ID
	[ "$(leader_id)" -ne "$1" ]
}

@test "machine: an entry that kills the program stops it, until it is skipped" {
	serve 'case $line in bad) exit 7 ;; esac'
	raft-append one
	run ! raft-append -t 20s bad
	run ! raft-append -t 5s two
	index=$(raft-dump -n 2 --format '%i %d\n' | sed -n 's/ bad$//p')
	wait_for says 1 "fails at entry $index \(.*exited with 7\)"
	reports_problem 1 machine
	# The log goes on.
	[ "$(raft-dump --raw | tail -n 1)" = two ]
	[[ $(raft-node skip --help) == *$'Examples:\n  raft-node skip '* ]]
	run -3 raft-node skip 99
	raft-node skip "$index"
	[ "$(raft-append three)" = "ok three" ]
	raft-status --wait=healthy
	# It remains skipped.
	raft-cluster restart all
	[ "$(raft-append four)" = "ok four" ]
}

@test "machine: a reply that is not known exits 6, even if none is printed" {
	serve 'case $line in bad) exit 7 ;; esac'
	run ! raft-append --session=s -t 20s bad
	index=$(raft-dump -n 1 --format %i)
	raft-node skip "$index"
	run -6 raft-append --session=s --print=none bad
	[[ $output == *"entry $index is in the log, but its answer is no longer known"* ]]
	prints_nothing raft-append --print=none good
}

@test "machine: two who skip the same entry at once write it once" {
	serve 'case $line in bad) exit 7 ;; esac'
	run ! raft-append -t 20s bad
	index=$(raft-dump -n 1 --format '%i')
	for id in 1 2 3; do
		wait_for says "$id" "fails at entry $index"
	done
	for _ in {1..8}; do
		raft-node skip "$index" &
	done
	wait
	[ "$(raft-append two)" = "ok two" ]
	[ "$(raft-dump --all -J | grep -c "@machine/skip/$index")" -eq 1 ]
}

@test "machine: an entry is skipped although the member that is asked first has stalled" {
	serve 'case $line in bad) exit 7 ;; esac'
	lead_by 2
	run ! raft-append -t 20s bad
	index=$(raft-dump -n 1 --format '%i')
	wait_for says 2 "fails at entry $index"
	raft-cluster pause 1
	raft-node skip "$index"
	[ "$(raft-append two)" = "ok two" ]
	raft-cluster resume 1
}

@test "machine: a program with another answer is found, and named with the entry" {
	serve 'case $odd$line in 1wrong) line=right ;; esac'
	lead_by 3
	seq 300 | raft-append --print=none
	[ "$(raft-append wrong)" = "ok wrong" ]
	index=$(raft-dump -n 1 --format '%i')
	seq 300 | raft-append --print=none
	wait_for says 2 "differs from entry $index on"
	says 1 '^null$'
	says 3 '^null$'
	# It votes and has the log, and clients do not notice.
	raft-cluster kill 1
	[ "$(raft-append more)" = "ok more" ]
}

@test "machine: one with wrong answers does not go on while the others are away" {
	serve 'case $odd$line in 1wrong) line=right ;; esac'
	lead_by 3
	raft-append wrong
	wait_for says 2 differs
	raft-cluster kill 1
	raft-cluster kill 3
	sleep 1
	says 2 differs
	raft-cluster restart 1
	raft-cluster restart 3
	[ "$(raft-append more)" = "ok more" ]
	says 2 differs
	run -1 grep "agrees with the others" "$RAFT_CLUSTER_DIR/2.trace"
}

@test "machine: a leader whose answers are wrong hands over" {
	serve 'case $odd$line in 1wrong) line=right ;; esac'
	lead_by 2
	seq 300 | raft-append --print=none
	raft-append wrong
	wait_for says 2 differs
	[ "$(raft-append more)" = "ok more" ]
	wait_for leads_not 2
}

@test "machine: a leader whose program hangs hands over, and its clients get answers" {
	serve 'case $odd$line in 1hang) sleep 1000 ;; esac'
	lead_by 2
	raft-append one
	[ "$(raft-append hang)" = "ok hang" ]
	wait_for leads_not 2
	[ "$(raft-append more)" = "ok more" ]
}

# A counter that can save its state. At member 2 it ends at the first "once", and at
# each "always".
serve_counter() {
	cat >"$BATS_TEST_TMPDIR/program" <<-END
		#!/bin/sh
		n=0
		while read -r word file; do
			case \$word\$PWD in
			save*) echo \$n >"\$file" ;;
			load*) read -r n <"\$file" ;;
			once*/cluster/2/*) mkdir "$BATS_TEST_TMPDIR/ended" && exit; n=\$((n + 1)) ;;
			always*/cluster/2/*) exit ;;
			*) n=\$((n + 1)) ;;
			esac
			echo \$n
		done
	END
	chmod +x "$BATS_TEST_TMPDIR/program"
	eval "$(raft-cluster up -o "$STEADY --save='save %f' --load='load %f'" \
		-- "$BATS_TEST_TMPDIR/program")"
	lead_by 2
	[ "$(raft-append one)" = 1 ]
}

@test "machine: a leader whose program has ended once still gives the answer" {
	serve_counter
	# The states of the others include this entry, but not its answer.
	[ "$(raft-append once)" = 2 ]
	[ -d "$BATS_TEST_TMPDIR/ended" ]
}

@test "machine: a leader whose program alone fails at an entry hands over, and takes a state" {
	# A member that starts late makes another one save a state. Member 2 would replay
	# from that one, so begin again.
	for _ in {1..9}; do
		serve_counter
		raft-status --wait=healthy
		compgen -G "$RAFT_CLUSTER_DIR/?/state" || break
		raft-cluster kill all
		rm -r "$RAFT_CLUSTER_DIR"
	done
	[ "$(raft-append always)" = 2 ]
	wait_for leads_not 2
	wait_for says 2 '^null$'
	raft-status --wait=healthy
	lead_by 2
	[ "$(raft-append more)" = 3 ]
}

@test "machine: a program that answers at random is found, though no more entries come" {
	serve 'line=$(od -An -N8 -tx8 /dev/urandom)'
	raft-append one
	wait_for eval '[ "$(raft-status | grep -c "differs from entry")" -ge 2 ]'
}

@test "machine: when all answers differ, the states from before remain" {
	cat >"$BATS_TEST_TMPDIR/program" <<-END
		#!/bin/sh
		n=0
		while read -r word file; do
			case \$word in
			save) echo \$n >"\$file" ;;
			load) read -r n <"\$file" ;;
			pid) n=\$((n + 1)) && [ -e "$BATS_TEST_TMPDIR/mended" ] || word=\$\$ ;;
			*) n=\$((n + 1)) ;;
			esac
			echo "\$n \$word"
		done
	END
	chmod +x "$BATS_TEST_TMPDIR/program"
	eval "$(raft-cluster up -o "$STEADY --save='save %f' --load='load %f'" \
		-- "$BATS_TEST_TMPDIR/program")"
	seq 300 | raft-append --print=none
	raft-forget --yes --before=200
	for id in 1 2 3; do
		wait_for test -e "$RAFT_CLUSTER_DIR/$id/state"
	done
	raft-append pid
	for id in 1 2 3; do
		wait_for says "$id" "differs from entry [0-9]* on"
	done
	touch "$BATS_TEST_TMPDIR/mended"
	raft-cluster restart all
	[ "$(raft-append more)" = "302 more" ]
}

# A program that counts. At members other than 1 it saves its state only when there
# is a file `go`.
count_and_save() { # [OPTION...]
	cat >"$BATS_TEST_TMPDIR/program" <<-END
		#!/bin/sh
		n=0
		# The shell reads a byte at a time, so spare it the padding.
		stdbuf -oL tr -d '\\1' | while read -r word file; do
			case \$word in
			save)
				case \$PWD in
				*/cluster/1/*) ;;
				*) until [ -e "$BATS_TEST_TMPDIR/go" ]; do sleep 0.1; done ;;
				esac
				echo \$n >"\$file"
				;;
			load) read -r n <"\$file" ;;
			*) n=\$((n + 1)) ;;
			esac
			echo \$n
		done
	END
	chmod +x "$BATS_TEST_TMPDIR/program"
	eval "$(raft-cluster up -o "$STEADY --save='save %f' --load='load %f' $*" \
		-- "$BATS_TEST_TMPDIR/program")"
}

# The first entry that member 1 has.
kept() {
	field_of 1 kept
}

@test "machine: entries are forgotten when a majority has saved its state" {
	count_and_save
	lead_by 1
	seq 300 | raft-append --print=none
	run_in_vain 7 raft-forget --yes -t 5s --before=200
	[[ $stderr == *"members 2, 3: the machine's state is not saved up to entry 199 yet"* ]]
	[ "$(kept)" -eq 1 ]
	touch "$BATS_TEST_TMPDIR/go"
	raft-forget --yes --before=200
	# The power fails, and the disk of the leader is lost.
	raft-cluster kill all
	rm -r "$RAFT_CLUSTER_DIR/1"
	raft-cluster restart 2 &
	raft-cluster restart 3
	wait
	[ "$(raft-append more)" = 301 ]
}

@test "machine: --keep forgets what the saved states allow, and goes on" {
	count_and_save --keep=1MiB
	lead_by 1
	# Each of these bytes takes six in the log.
	seq -f '%0500.0f' 1000 | tr 0 '\1' | raft-append --print=none
	# A leader whose program falls far behind hands leadership over.
	wait_for grep -q -- '--keep: nothing is forgotten: members .*2, 3: the machine' \
		"$RAFT_CLUSTER_DIR"/{1,2,3}.trace
	[ "$(kept)" -eq 1 ]
	touch "$BATS_TEST_TMPDIR/go"
	wait_for eval '[ "$(kept)" -gt 500 ]'
}

@test "machine: a program that ends at once is named, and the log goes on" {
	eval "$(raft-cluster up -o "$STEADY" -- false)"
	run ! raft-append -t 8s one
	wait_for says 1 'false: exited with 1'
	[ "$(raft-dump --raw)" = one ]
}

@test "machine: a follower whose program hangs costs nobody anything" {
	serve 'case $odd$line in 1hang) sleep 1000 ;; esac'
	lead_by 3
	raft-append hang
	[ "$(seq 2000 | raft-append | tail -n 1)" = "ok 2000" ]
	[ "$(leader_id)" = 3 ]
	# It has the log, and votes.
	raft-cluster kill 1
	[ "$(raft-append more)" = "ok more" ]
}

@test "machine: clients of a member that has none yet get what the leader's machine says" {
	# Nobody else may lead while the leader is paused.
	local follower i asks=() calm='--election-timeout-min=30s --election-timeout-max=31s'
	cd "$BATS_TEST_TMPDIR"
	eval "$(raft-cluster up -o "$calm")"
	printf '#!/bin/sh\nwhile read -r line; do echo "ok $line"; done\n' >program
	chmod +x program
	# It comes to one member after another.
	printf '%s -- %s\n' "$calm" "$PWD/program" >"$RAFT_CLUSTER_DIR/options"
	lead_by 2
	raft-cluster kill 1
	raft-cluster restart 1
	raft-status --wait=healthy
	lead_by 1
	follower=$(url_of 2)
	wait_for reply_holds "$follower/v1/status" '.leader == 1'
	# So that they wait, and go on together. 40 processes would take too long to
	# start: a follower does not wait for ever.
	for i in {1..40}; do
		asks+=(--next -sSf -o "said.$i" -d "entry $i" "$follower/v1/log")
	done
	raft-cluster pause 1
	curl -Z --parallel-max 40 --parallel-immediate "${asks[@]:1}" 3>&- &
	sleep 0.5
	raft-cluster resume 1
	wait
	for i in {1..40}; do
		[ "$(cat "said.$i")" = "ok entry $i" ]
	done
	[ "$(raft-dump --raw | sort -u | wc -l)" -eq 40 ]
	[ "$(raft-dump --raw | wc -l)" -eq 40 ]
}

@test "machine: a witness starts with the options of the program" {
	eval "$(raft-cluster up -w -o '--limit 1h' -- cat)"
	raft-status --wait=healthy
	[ "$(raft-append one)" = one ]
}

@test "machine: two answers are a tie, and the status says so" {
	local leader follower
	eval "$(raft-cluster up -w -o "$STEADY" -- sh -c \
		'while read -r line; do [ -e broken ] && echo wrong || echo "$line"; done')"
	raft-append --print=none a
	leader=$(leader_id)
	follower=$((3 - leader))
	touch "$RAFT_CLUSTER_DIR/$leader/program/broken"
	[ "$(raft-append b)" = wrong ]
	rm "$RAFT_CLUSTER_DIR/$leader/program/broken"
	wait_for says "$follower" "a tie with member $leader, .* restart both"
	raft-cluster restart "$follower"
	wait_for says "$follower" 'a tie'
	raft-cluster restart "$leader"
	raft-status --wait=healthy
	[ "$(raft-append c)" = c ]
}
