#!/usr/bin/env bats
# POST /v1/forget and raft-node --keep: all members forget the same entries.

load helpers

# Ask member ID to forget. Prints the reply, and the HTTP status behind it. A new
# leader is busy until it has heard all members, or an election timeout is over.
forget() { # ID BODY [QUERY]
	local reply
	repeat_after "$NOT_YET" is_decided "$@" || return
	printf '%s\n' "$reply"
}

is_decided() { # ID BODY [QUERY]
	reply=$(curl -sS -w '%{http_code}' "$(url_of "$1")/v1/forget${3:-}" -d "$2") ||
		return
	[[ $reply != *429 ]] || return "$NOT_YET"
}

# Whether the log begins at INDEX for the members ID...
begins_at() { # INDEX ID...
	local id
	for id in "${@:2}"; do
		[ "$(field_of "$id" kept)" = "$1" ] ||
			return
	done
}

keeps_at_most() { # BYTES
	[ "$(raft-dump -J --all | wc -c)" -le "$1" ]
}

status_of() { # ID PATH
	curl -sS -o /dev/null -w '%{http_code}\n' "$(url_of "$1")$2"
}

@test "forget: any member is asked, and all forget" {
	cluster_start 3 "$STEADY"
	seq 100 | raft-append --print=none
	[[ $(forget 1 '{"before_index":50}' '?dry_run=1') == \
		'{"changed":true,"dry_run":true,"first":50,"entries":49,'*200 ]]
	begins_at 1 1 2 3
	for id in 1 2 3; do
		[[ $(forget "$id" "{\"before_index\":${id}0}") == \
			'{"changed":true,"dry_run":false,"first":'"${id}0,"*200 ]]
	done
	wait_for begins_at 30 1 2 3
	# There is no way back.
	[[ $(forget 2 '{"before_index":20}') == \
		'{"changed":false,"dry_run":false,"first":30,"entries":0,"bytes":0,'*200 ]]
	begins_at 30 1 2 3
	curl -sS "$(url_of 1)/metrics" | grep -qx 'raftkit_kept_index 30'
}

@test "forget: what is no limit is refused" {
	local body
	cluster_start 1
	raft-append --print=none one
	for body in '{}' 7 '{"before_index":0}' '{"before_index":"2"}' \
		'{"keep_bytes":0}' '{"keep_ms":-1}' '{"before_time":"today"}' \
		'{"keep_ms":1,"keep_bytes":1}'; do
		[[ $(forget 1 "$body") == *bad-request*400 ]]
	done
	[[ $(forget 1 '{"before_time":"2001-01-01T02:00:00+02:00"}') == *200 ]]
	[[ $(forget 1 '{"before_index":9}') == \
		*"there is no entry 9; the last one is 2"*404 ]]
	begins_at 1 1
}

@test "forget: by size, so many bytes of lines are left at most" {
	local first
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	seq 1000 | raft-append --print=none
	first=$(forget 1 '{"keep_bytes":10000}' | head -n 1 | jq .first)
	raft-dump -J --all -i "$first:" >kept
	# The new configuration is behind them.
	[ "$(sed '$d' kept | wc -c)" -le 10000 ]
	[ "$(sed '$d' kept | wc -c)" -gt 9000 ]
	[ "$(raft-dump --raw | tail -n 1)" = 1000 ]
}

@test "forget: by time, entries go that are older" {
	local time
	cluster_start 1
	seq 100 | raft-append --print=none
	sleep 0.1
	seq 101 200 | raft-append --print=none
	time=$(raft-dump -J | jq -r 'select(.data == "101").time')
	forget 1 "{\"before_time\":\"$time\"}"
	raft-dump --raw | cmp - <(seq 101 200)
	# The last entry stays, however old it is: that configuration.
	sleep 0.1
	[[ $(forget 1 '{"keep_ms":1}') == *'"first":202,'* ]]
	[ "$(raft-dump -J --all | wc -l)" -eq 2 ]
	# Another one would not make it fewer.
	sleep 0.1
	[[ $(forget 1 '{"keep_ms":1}') == '{"changed":false,'* ]]
}

@test "forget: who asks for what was forgotten is told so" {
	cluster_start 3 "$STEADY"
	seq 100 | raft-append --print=none
	forget 1 '{"before_index":50}'
	wait_for begins_at 50 1 2 3
	for path in /v1/log/49 '/v1/log?from=49' '/v1/log?from=1&to=60' \
		'/v1/log?from=1&follow=1' '/v1/log?from=7&level=stale'; do
		[ "$(status_of 2 "$path")" = 410 ]
	done
	curl -sS "$(url_of 3)/v1/log/49" | holds \
		'.type == "/v1/problems/forgotten" and
		.detail == "entries before 50 were forgotten"'
	[ "$(status_of 2 /v1/log/50)" = 200 ]
	run -3 --separate-stderr raft-dump -i 49:
	[ "$stderr" = "raft-dump: entries before 50 were forgotten" ]
	run -3 raft-dump -f -i 1:
	# Without a beginning, reading begins at the first one.
	[ "$(raft-dump -J | head -n 1 | jq .index)" = 50 ]
	[ "$(raft-dump -J -i -1000: | head -n 1 | jq .index)" = 50 ]
	[ "$(raft-dump -J -n 1000 | head -n 1 | jq .index)" = 50 ]
	[ "$(curl -sS "$(url_of 1)/v1/log?from=-1000&limit=1" | jq .index)" = 50 ]
}

@test "forget: a follower that is too slow is told so" {
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	seq -f '%01000.0f' 30000 | raft-append --print=none
	mkfifo pipe
	raft-dump -f --raw >pipe 2>err 3>&- &
	exec 4<pipe
	read -r _ <&4
	forget 1 '{"keep_bytes":10000}'
	cat <&4 >/dev/null
	exec 4<&-
	wait "$!" || status=$?
	[ "$status" -eq 3 ]
	[[ $(<err) == "raft-dump: entries before "*$' were forgotten\n  --skip continues '* ]]
}

@test "forget: it outlives a restart and a new leader" {
	local leader
	cluster_start 3 --snapshot-logs-since-last=0 "$STEADY"
	seq 100 | raft-append --print=none
	forget 1 '{"before_index":10}'
	raft-cluster kill 3
	raft-status --wait=leader
	# In use, this needs no answer of all members any more.
	forget 1 '{"before_index":50}'
	raft-cluster restart 3
	wait_for begins_at 50 1 2 3
	leader=$(leader_id)
	raft-cluster kill "$leader"
	raft-append --print=none more
	raft-cluster restart "$leader"
	raft-append --print=none 'and more'
	wait_for begins_at 50 1 2 3
	# Changes of the members keep it, too.
	repeat_after 7 raft-member remove "$leader"
	run_census 0 raft-member list -J
	curl -sS "${RAFT_ENDPOINTS##*,}/v1/members" | holds '.kept.index == 50'
}

@test "forget: a new leader knows which versions the members have" {
	cluster_start 3 "$STEADY"
	seq 100 | raft-append --print=none
	lead_by 1
	raft-cluster kill 2
	lead_by 3
	[[ $(forget "$(leader_id)" '{"before_index":50}') == *200 ]]
	raft-cluster restart all
	wait_for begins_at 50 1 2 3
}

@test "forget: in use, a member of an older version does not join" {
	local ask='{"id":4,"url":"127.0.0.1:9","incarnation":"0123456789abcdef"'
	cluster_start 1
	seq 10 | raft-append --print=none
	forget 1 '{"before_index":5}'
	run curl -sS "$(url_of 1)/v1/members" -d "$ask}"
	[[ $output == *"member 4 only knows version 1"* ]]
	curl -sS "$(url_of 1)/v1/members" -d "$ask,\"knows\":7}" |
		holds .changed
}

@test "forget: with --keep=SIZE the leader sees to it" {
	cluster_start 3 --keep=1MiB
	seq -f '%01000.0f' 3000 | raft-append --print=none
	wait_for keeps_at_most 1048576
	[ "$(raft-dump -J --all | wc -c)" -gt 900000 ]
	raft-append --print=none "a little more"
	wait_for begins_at "$(raft-dump -J --all | head -n 1 | jq .index)" 1 2 3
}

@test "forget: with --keep=DURATION the leader sees to it" {
	cluster_start 1 --keep=1s --election-timeout-max=600ms
	seq 10 | raft-append --print=none
	wait_for keeps_at_most 1000
}

@test "forget: a quiet cluster gives the space back, and who cannot is named" {
	local id
	cluster_start 3
	seq -f '%09999.0f' 800 | raft-append --print=none
	raft-cluster kill 3
	run -0 --separate-stderr raft-forget --yes --keep=100KiB
	[[ $stderr == *'member 3 has not freed the space yet: it waits for a conn'* ]]
	raft-cluster restart 3
	for id in 1 2 3; do
		wait_for takes_less_than 1 "$RAFT_CLUSTER_DIR/$id/history"
		wait_for takes_less_than 1 "$RAFT_CLUSTER_DIR/$id/snapshot"
	done
}

@test "forget: segments of the log go, also right after a start" {
	local dir=$RAFT_CLUSTER_DIR/1
	cluster_start 1 --sync=off
	seq -f '%099999.0f' 700 | raft-append --print=none
	raft-snapshot take
	raft-cluster restart 1
	[ -e "$dir/log/00000000000000000001.seg" ]
	raft-forget --yes --keep=1MiB
	wait_for takes_less_than 2 "$dir/history"
	wait_for takes_less_than 2 "$dir/snapshot"
	wait_for test ! -e "$dir/log/00000000000000000001.seg"
	raft-cluster restart 1
	[ "$(raft-dump --raw -n 1)" = "$(printf %099999d 700)" ]
}

teardown() {
	rm -f "$BATS_TEST_TMPDIR/watch" # That ends watch_disk.
	cluster_stop
}

# How many KiB of disk space DIR/history and DIR/log of member 1 have taken at
# most while the test ran.
watch_disk() {
	local now path most=0 log=0
	while [ -e "$BATS_TEST_TMPDIR/watch" ]; do
		while read -r now path; do
			case $path in
			*/history) [ "$now" -le "$most" ] || most=$now ;;
			*/log) [ "$now" -le "$log" ] || log=$now ;;
			esac
		done < <(du -sk "$RAFT_CLUSTER_DIR"/1/{history,log} 2>/dev/null)
		sleep 0.05
	done
	echo "$most $log" >"$BATS_TEST_TMPDIR/most"
}

history_takes_at_most() { # KIB
	[ "$(du -sk "$RAFT_CLUSTER_DIR/1/history" | cut -f 1)" -le "$1" ]
}

# The file in which member 1 began has lines of all ages, and goes as a whole.
first_file_is_gone() {
	[ -d "$RAFT_CLUSTER_DIR/1/history" ] &&
		! ls "$RAFT_CLUSTER_DIR"/1/history/*-0.ndjson 2>/dev/null
}

@test "forget: with --keep=SIZE the disk does not fill" {
	local round watcher='' watched=0 history log file=2048 wanted
	wanted=$(rounds 10 4)
	cluster_start 1 --keep=4MiB --snapshot-logs-since-last=500 \
		--trailing-entries=500
	for round in {1..30}; do
		seq -f "$round%01000.0f" 3800 | raft-append --print=none
		if [ -n "$watcher" ]; then
			# A file goes when none of its lines is kept.
			wait_for history_takes_at_most $((4096 + file))
			watched=$((watched + 1))
			[ "$watched" -lt "$wanted" ] || break
		elif first_file_is_gone; then
			wait_for history_takes_at_most $((4096 + file))
			touch "$BATS_TEST_TMPDIR/watch"
			watch_disk 3>&- &
			watcher=$!
		else
			sleep 0.5
		fi
	done
	[ "$watched" -eq "$wanted" ]
	rm "$BATS_TEST_TMPDIR/watch"
	wait "$watcher"
	read -r history log <"$BATS_TEST_TMPDIR/most"
	echo "at most $history KiB of history, $log KiB of log"
	# On top comes what is appended until the next snapshot: one round.
	[ "$history" -le $((4096 + file + 3800 * 1150 / 1024)) ]
	# Two segments, and one that is prepared.
	[ "$log" -le $((3 * 65536 + 100)) ]
	# Older ones may be forgotten while they are read.
	raft-dump --raw -n 3000 | cmp - <(seq -f "$round%01000.0f" 801 3800)
}
