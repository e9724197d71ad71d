#!/usr/bin/env bats
# raft-forget: what it takes, asks and prints.

load helpers

# Whatever is accepted by mistake must reach no cluster of others.
setup() {
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS
}

# Answer with TEXT on a terminal.
forget_and_say() { # TEXT [OPTION...]
	printf '%s\n' "$1" | script -qec "raft-forget ${*:2}" /dev/null
}

@test "raft-forget: --help goes to standard output" {
	run -0 --separate-stderr raft-forget --help
	[[ $output == Usage:* ]]
	[ -z "$stderr" ]
}

@test "raft-forget: what is unclear exits 2 and says what to type" {
	local arguments why
	while IFS='|' read -r arguments why; do
		# shellcheck disable=SC2086 # Words, as a shell splits them.
		run -2 raft-forget $arguments
		[[ $output == *"$why"* ]]
	done <<-'END'
		|give --before or --keep
		--yes|give --before or --keep
		--before=5 --keep=10GiB|only one of
		--before=5 7|one argument too many: 7
		--before=0|0 is not between 1 and
		--before=1.5|not a number
		--before=-5|not a time
		--before=monday|not a time
		--before=20261123|type 20,261,123 or 2026-11-23
		--before=2126-11-23|in the future
		--keep=10 GiB|use for example 10GiB or 30d
		--keep=10M|minutes or megabytes
		--keep=0|would keep nothing
		--kept=30d|did you mean --keep?
		--erase|needs the indexes
		--erase --before=5 7|only one of
		--erase 0|0 is not between 1 and
		--erase 7:|is not a number
		--erase 9:7|ends before it begins
		--erase 1:1001|at most 1000 entries at once
	END
}

@test "raft-forget: nobody listening exits 4, and nothing is forgotten" {
	RAFT_TIMEOUT='' run -4 --separate-stderr raft-forget --before=2
	[ -z "$output" ]
	[[ $stderr == *"nothing was forgotten"* ]]
}

@test "raft-forget: entries before an index go, once" {
	cluster_start 3 "$STEADY"
	seq 100 | raft-append --print=none
	run -0 raft-forget --dry-run --before=51
	[[ $output == "would forget 50 entries, "*" KiB; the first one is 51" ]]
	run -0 raft-forget --before=51
	[[ $output == "forgot 50 entries, "*" KiB; the first one is 51" ]]
	for index in 1 50 51; do
		run -0 raft-forget --before=$index
		[ "$output" = "nothing more to forget; the first entry is 51" ]
	done
	[ "$(raft-dump --raw | head -n 1)" = 50 ]
	run -3 raft-dump -i 50
	run -3 --separate-stderr raft-forget --before=1000
	[[ $stderr == *"there is no entry 1000"* ]]
	run -6 --separate-stderr sh -c 'raft-forget --before=52 >/dev/full'
	[[ $stderr == *"the entries are forgotten"* ]]
}

@test "raft-forget: sizes, ages and times choose the entries" {
	local bytes
	cluster_start 1
	seq 100 | raft-append --print=none
	sleep 2 # The age of these entries.
	seq 100 | raft-append --print=none
	[ "$(raft-forget -n -J --before=yesterday | jq .changed)" = false ]
	[ "$(raft-forget -n -J --keep='1 day' | jq .changed)" = false ]
	[ "$(raft-forget -n -J --keep=1GiB | jq .changed)" = false ]
	[ "$(raft-forget -n -J --before="@$(date +%s)" | jq .first)" -ge 102 ]
	[ "$(raft-forget -n -J --before=0s | jq .first)" = 201 ]
	bytes=$(raft-dump -J -i 102: | wc -c)
	run -0 raft-forget -J --keep="$bytes B"
	[ "$(jq .first <<<"$output")" = 102 ]
	[ "$(jq .entries <<<"$output")" = 101 ]
}

@test "raft-forget: on a terminal it asks, and takes only yes" {
	cluster_start 1
	seq 100 | raft-append --print=none
	for answer in '' n yesterday; do
		run -1 forget_and_say "$answer" --before=51
		[[ $output == *"forget 50 entries ("*") before 51? [y/N]"* ]]
		[[ $output == *"nothing was forgotten"* ]]
	done
	run -0 forget_and_say y --before=51
	[[ $output == *"forgot 50 entries"* ]]
	run -0 forget_and_say n --before=51
	[[ $output != *"[y/N]"* ]]
	run -0 forget_and_say n --yes --before=61
	[[ $output != *"[y/N]"* ]]
	run -1 forget_and_say n --erase 71 72
	[[ $output == *"erase the data of 2 entries (4 bytes)? [y/N]"* ]]
	[[ $output == *"nothing was erased"* ]]
	run -0 forget_and_say y --erase 71 72
	[[ $output == *"erased the data of 2 entries, 4 bytes"* ]]
}

@test "raft-forget: a refusal names the index with which a repeat forgets no more" {
	local planned
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	seq -f "k/%g=$(printf %0300d 0)" 60000 | raft-append -K= --print=none -t 60s
	seq -f %01000g 3000 | raft-append --print=none -k logs
	planned=$(raft-forget -n -J --keep=2MiB | jq .first)
	curl -sS -H 'Raft-Wait-Ms: 1' -d '{"keep_bytes":2097152}' "$RAFT_ENDPOINTS/v1/forget" >said
	holds ".hint | contains(\"--before=$planned \") and contains(\"before_index\")" said
}
