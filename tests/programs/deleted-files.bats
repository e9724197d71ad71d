#!/usr/bin/env bats
# Somebody deletes or replaces the files of a running member.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	url=127.0.0.1:$(free_port)
}

teardown() {
	local dir
	[ -z "${member-}" ] || kill -9 "$member" 2>/dev/null || true
	for dir in host/data host; do
		! mountpoint -q "$dir" || umount -l "$dir"
	done
	cluster_stop
}

# Start a sole voter as $member, on host/data. Its path is relative to its working directory.
serve() {
	mkdir -p host
	(cd host && exec raft-node serve -D data --id=1 -l "$url") 2>>trace 3>&- &
	member=$!
	export RAFT_ENDPOINTS=$url
	raft-status --wait=leader
}

exits_9() {
	local status=0
	wait "$member" || status=$?
	member=
	[ "$status" = 9 ] && grep 'was deleted or replaced while the member ran' trace
}

# Files come and go while the member runs, so cp and rm may need another attempt.
copy() { # FROM TO [OPTION]
	wait_for cp -afT "${@:3}" "$1" "$2"
}

# Each of these pulls the log away, and leaves a copy where the next start looks for it.

move_to_another_disk() {
	copy host/data copy
	wait_for rm -r host/data
	ln -s "$PWD/copy" host/data
}

replace_directory() {
	mv host/data old
	copy old host/data
}

replace_working_directory() {
	mv host old
	copy old host
}

replace_segment() {
	local segment=(host/data/log/*.seg)
	ln "${segment[0]}" old
	cp "${segment[0]}" new
	mv new "${segment[0]}"
}

mount_copy_over() {
	copy host/data copy
	mount --bind copy host/data
}

# These leave nothing there, until the function `afterwards' brings the copy.

link_and_move() {
	copy host/data links -l
	copy host/data copy
	wait_for rm -r host/data
	# shellcheck disable=SC2317 # The test calls it.
	afterwards() { mv copy host/data; }
}

prepare_mount_point() {
	mv host/data old
	mkdir host/data
	# shellcheck disable=SC2317 # The test calls it.
	afterwards() { copy old host/data; }
}

mount_empty_disk_over_parent() {
	copy host/data copy
	mount -t tmpfs empty host
	# shellcheck disable=SC2317 # The test calls it.
	afterwards() { copy copy host/data; }
}

acknowledges_nothing_after() { # WAY...
	local way
	for way; do
		echo "$way"
		cd "$(mktemp -d -p "$BATS_TEST_TMPDIR")" || return
		afterwards() { :; }
		serve
		raft-append first
		"$way"
		fails raft-append -t 2s second
		exits_9
		afterwards
		serve
		[ "$(raft-dump --raw | head -n 1)" = first ]
		kill "$member"
		wait "$member"
		teardown
	done
}

@test "deleted files: a member acknowledges no entry once its log is deleted or replaced" {
	acknowledges_nothing_after move_to_another_disk replace_directory \
		replace_working_directory replace_segment link_and_move prepare_mount_point
}

@test "deleted files: a member acknowledges no entry once a mount hides its log" {
	mkdir host
	mount -t tmpfs empty host || skip 'no file system can be mounted here'
	umount host
	acknowledges_nothing_after mount_copy_over mount_empty_disk_over_parent
}

@test "deleted files: an idle member exits 9, after which systemd starts no stale copy" {
	serve
	raft-append first
	sleep 1 # Until it has written all.
	rm host/data/log/*.seg
	exits_9
}

@test "deleted files: a rename of the directory is harmless, and so is a copy of hard links" {
	serve
	raft-append 1
	raft-snapshot take
	copy host/data links -l
	raft-append 2
	mv host/data moved
	raft-append 3
	sleep 11 # The member checks its files twice.
	raft-status --check
	ln -s "$PWD/moved" host/data
	raft-append 4
	kill -9 "$member"
	wait "$member" || true
	serve
	[ "$(raft-dump --raw | xargs)" = '1 2 3 4' ]
}

# ---- the history and the snapshot ----

# The log keeps nothing that a snapshot has.
SHORT_LOG=--trailing-entries=0

lines() { # FIRST LAST
	seq -f '%0300.0f' "$1" "$2"
}

# Start COUNT members that have the lines 1 to 1000, most of them only in a snapshot.
start_with_snapshot() { # COUNT [OPTION]
	local id
	cluster_start "$1" "$SHORT_LOG"
	if [ "${2-}" = forgets ]; then
		raft-append -k older value
		raft-forget --yes --before="$(raft-append --print=index "$(lines 1 1)")"
	else
		lines 1 1 | raft-append
	fi
	lines 2 1000 | raft-append -k app --print=none
	for id in $(seq "$1"); do
		wait_for has_all "$id" 1000
		raft-snapshot take -e "$(url_of "$id")"
		wait_for compacted_by "$id" 500
	done
}

has_all() { # ID LAST
	raft-dump --raw -e "$(url_of "$1")" | cmp - <(lines 1 "$2")
}

# Wait for the warning about member ID, and run the command that it names.
follow_advice() { # ID
	# shellcheck disable=SC2034 # PATIENCE is for wait_for.
	local advice PATIENCE=60
	reports_problem "$1" files-lost files_warning
	run_census 1 raft-status --check
	advice=$(field_of "$1" files_warning)
	[[ $output == *"$advice"* ]]
	eval "${advice#*run: }"
}

# As raftkit-troubleshooting(7) says, if no member has its history.
begin_anew() {
	raft-cluster kill all
	rm -r "$RAFT_CLUSTER_DIR"
	cluster_start 1
	eval "$(grep '^ *sort .* saved.ndjson' "$BATS_TEST_DIRNAME/../../man/raftkit-troubleshooting.7.md")"
}

@test "lost files: a sole voter without its history warns, and the advice saves all entries" {
	start_with_snapshot 1 forgets
	rm "$RAFT_CLUSTER_DIR"/1/history/*
	lines 1001 2000 | raft-append -k app --print=none
	follow_advice 1
	begin_anew
	raft-dump --raw | cmp - <(echo value && lines 1 2000)
	[ "$(raft-dump --latest -k older --raw)" = value ]
	[ "$(raft-dump -k app --raw | wc -l)" = 1999 ]
}

@test "lost files: the log keeps the entries that came after the history was deleted" {
	local first
	start_with_snapshot 1 forgets
	rm "$RAFT_CLUSTER_DIR"/1/history/*
	first=$(raft-append --print=index after)
	run -1 raft-snapshot take
	[[ $output == *'history files were deleted'* ]]
	[ "$(field_of 1 first)" -le "$first" ]
}

@test "lost files: one of three members gets its history back with a restart" {
	start_with_snapshot 3 forgets
	rm -r "$RAFT_CLUSTER_DIR"/2/history
	lines 1001 2000 | raft-append --print=none
	follow_advice 2
	jq -r .data saved.ndjson | head -n 2000 | cmp - <(lines 1 2000)
	raft-cluster kill 2
	raft-cluster up
	wait_for raft-status --check
	lines 1 2000 >all
	down_with all
}

@test "lost files: a history that was replaced by a copy is reported, and a restart heals it" {
	local dir=$RAFT_CLUSTER_DIR/1/machine
	start_with_snapshot 1
	mv "$dir" old
	cp -a old "$dir"
	lines 1001 2000 | raft-append --print=none
	follow_advice 1
	raft-cluster kill 1
	raft-cluster up
	has_all 1 2000
	wait_for raft-status --check
}

@test "lost files: a sole voter without its snapshot warns, and the advice saves all entries" {
	local how
	for how in keeps forgets; do
		start_with_snapshot 1 "$how"
		rm -r "$RAFT_CLUSTER_DIR"/1/snapshot
		follow_advice 1
		wait_for raft-status --check
		raft-cluster kill 1
		raft-cluster up
		has_all 1 1000
		raft-cluster kill 1
		rm -r "$RAFT_CLUSTER_DIR"
	done
}

@test "lost files: a sole voter without a closed segment warns, and the advice saves all entries" {
	local segments
	cluster_start 1
	seq -f '%0100000.0f' 1400 >all
	raft-append --print=none <all
	segments=("$RAFT_CLUSTER_DIR"/1/log/*.seg)
	[ ${#segments[@]} -ge 3 ]
	rm "${segments[1]}"
	follow_advice 1
	wait_for raft-status --check
	raft-cluster kill 1
	raft-cluster up
	raft-dump --raw | cmp - all
}
