#!/usr/bin/env bats
# raft-each --list, --await and --cancel, and the route /v1/jobs.

# shellcheck disable=SC2016,SC2154 # The command's own shell expands them; the helpers set these.

load helpers
load each

# Begin a cluster with the group g, whose jobs have the key `jobs`.
begin() { # COUNT
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start "$1"
	raft-each -q -g g -k jobs --drain --no-newline -- true
}

listed_as() { # JQ-FILTER [INDEX...]
	local which=("${@:2}")
	raft-each -g g --list -J "${which[@]:---all}" | jq -r "$1" | paste -sd,
}

is_in() { # STATE INDEX
	[ "$(listed_as .state "$2")" = "$1" ]
}

ask() { # QUERY [CURL-OPTION...]
	curl -sS "${@:2}" "$(url_of "${at:-1}")/v1/jobs/g?$1"
}

status_of() { # METHOD QUERY
	ask "$2" -X "$1" -o answer -w '%{http_code}'
}

# Join with curl, and take so many jobs. The files `worker' and `claim' have the results.
claim_with_curl() { # COUNT TTL
	curl -fsS -d '' "$(url_of 1)/v1/workers/g?key=jobs&host=web1&ttl=$2" | jq -r .worker >worker
	curl -fsS -d '' "$(url_of 1)/v1/take/g?worker=$(<worker)&most=$1" | jq -n input.claim >claim
}

report_with_curl() { # INDEX END
	curl -fsS -d "{\"claim\":$(<claim),\"index\":$1,\"end\":\"$2\"}" \
		"$(url_of 1)/v1/take/g?worker=$(<worker)&most=0"
}

@test "--list: shows each job that is not done, with its state" {
	local good failed waiting running queued cancelled
	begin 1
	good=$(raft-append -k jobs true) failed=$(raft-append -k jobs 'exit 3')
	waiting=$(raft-append -k jobs false)
	raft-append -k other x
	running=$(raft-append -k jobs 'touch runs; exec sleep 100')
	start_worker -g g -k jobs --tries=2 --backoff=1h --no-retry-on=3 --no-newline -- sh
	wait_for test -e runs
	cancelled=$(raft-append -k jobs no) queued=$(printf 'a\0b' | raft-append -1 -k jobs)
	raft-each -g g --cancel "$cancelled"
	wait_for is_in waiting "$waiting"
	[ "$(listed_as .index)" = "$failed,$waiting,$running,$cancelled,$queued" ]
	[ "$(listed_as '"\(.state) \(.tries)"')" = 'failed 1,waiting 1,running 0,cancelled 0,queued 0' ]
	run -0 --separate-stderr raft-each -g g --list -J
	[ "$(jq .index <<<"$output" | paste -sd,)" = "$failed,$waiting,$running,$queued" ]
	[ "$stderr" = 'raft-each: 1 cancelled job is left out; see --all' ]
	[ "$(listed_as '.host != null')" = true,true,true,false,false ]
	[ "$(listed_as '.since[:19] + "Z" | fromdate > now - 1000')" = true,true,true,true,true ]
	[ "$(listed_as .data "$queued" "$good" "$good")" = true,null ]
	raft-each -g g --list -J "$good" |
		grep -Ex '\{"index":.*,"state":.*,"host":.*,"since":.*,"tries":.*,"data":"true"\}'
	[ "$(listed_as length "$good")" = 6 ]
	run -0 raft-each -g g --list "$running"
	[[ ${lines[0]} =~ ^INDEX\ +STATE\ +HOST\ +SINCE\ +TRIES\ +DATA$ ]]
	[[ ${lines[1]} =~ $running\ +running\ +"$(uname -n)"\ .*\ 0\ touch\ runs ]]

	ask "index=$queued" | holds '.data_base64 == "YQBi" and .key == "jobs"'
	ask "state=waiting&brief" | holds '.end == "status" and .number == 1 and .due > .since and .data == null'
	[ "$(ask state=running,failed | jq .index | paste -sd,)" = "$failed,$running" ]
	ask count | holds '.count == 3'
	ask 'count&state=cancelled' | holds '.count == 1'
	kill "$worker"
}

@test "--list: only an entry that the group selects is a job" {
	local before other later
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	before=$(raft-append -k jobs old) other=$(raft-append -k other x)
	raft-each -g g -k jobs --from=now --drain --no-newline -- true
	later=$(raft-append -k other --in=1h x)
	is_in unknown "$before"
	for option in --list --await --cancel; do
		run -3 raft-each -g g "$option" "$other"
		run -3 raft-each -g g "$option" 999999
		run -3 raft-each -g typo "$option" "$before"
		run -3 raft-each -g g "$option" "$later"
		[[ $output == *'raft-append --cancel'* ]]
	done
	run -125 raft-each -g g -k jobs --list 1
	run -125 raft-each -g g -k jobs --cancel 1
	run -3 raft-each -g g --await "$before"
	run -3 raft-each -g g --cancel "$before"
	run -125 raft-each -g g --await
	run -125 raft-each -g g --cancel
	run -125 raft-each -g g --list --waiting
}

@test "--list: long lists come in pages, also with large jobs or many other entries" {
	local first
	begin 1
	first=$(seq 3000 | raft-append -k jobs | sed -n 1p)
	seq 50000 | raft-append -k other --print=none
	for _ in 1 2 3 4; do printf '%0700000d\n' 0; done | raft-append -k jobs --print=none
	raft-each -g g --list -J | jq -r '.data[:4]' | cmp - <(seq 3000; printf '0000\n%.0s' 1 2 3 4)
	[ "$(raft-each -g g --list -J $(seq "$first" $((first + 599))) | wc -l)" -eq 600 ]
	ask count | holds '.count == 3004'
	[ "$(ask limit=2 -D head | jq -r .data | paste -sd,)" = 1,2 ]
	grep -i "^Raft-Next: $((first + 2))" head
	[ "$(ask "after=$((first + 2999))" | wc -l)" -eq 2 ]
	[ "$(ask "after=$((first + 2999))&brief" -D head | wc -l)" -eq 4 ]
	run -1 grep -i Raft-Next head
}

@test "--await: waits at any member until all its jobs have ended" {
	local good bad waiter
	begin 3
	good=$(raft-append -k jobs true) bad=$(raft-append -k jobs 'exit 4')
	at=$(follower_id) ask "index=$good&wait=100ms" | holds '.state == "queued"'
	# A wrong index shows at once.
	run -3 raft-each -g g --await "$good" 999999
	[ "$(status_of GET "index=$good,999999&wait=30s")" = 404 ]
	raft-each -e "only=$(url_of "$(follower_id)")" -g g --await "$good" 3>&- &
	waiter=$!
	expect_status 1 raft-each -g g -k jobs --drain --no-newline -- sh
	wait "$waiter"
	run -1 raft-each -g g --await "$good" "$bad"
	[ "$output" = "raft-each: job $bad has failed: status 4" ]
}

# Leave the group g, made again, with the queued jobs a, b and c, which had failed before.
begin_again() {
	begin 1
	mapfile -t jobs < <(raft-append -k jobs a b c)
	run -1 raft-each -q -g g -k jobs --drain --no-newline -- false
	raft-each -g g --remove
	curl -fsS -d '' "$(url_of 1)/v1/workers/g?key=jobs"
}

@test "--await: a job that has failed in a removed group is queued in the next one" {
	begin_again
	[ "$(listed_as .state)" = queued,queued,queued ]
	run -124 timeout 1 raft-each -g g --await "${jobs[1]}"
	raft-each -g g --cancel "${jobs[0]}"
	[ "$(raft-each -q -g g -k jobs --drain --no-newline -- cat)" = bc ]
	raft-each -g g --await "${jobs[1]}"
}

@test "--drop: the failed jobs of a removed group still run in the next one" {
	begin_again
	run -3 raft-each -g g --drop "${jobs[1]}"
	raft-each -g g --drop --all
	curl -fsS "$(url_of 1)/v1/work" | holds '.queues[0].failed == 0'
	[ "$(status_of POST 'do=cancel&state=failed')" = 200 ]
	prints_nothing raft-dump --latest -k 'g/failed/*'
	[ "$(raft-each -q -g g -k jobs --drain --no-newline -- cat)" = abc ]
}

@test "--cancel: ends a running job, and the rest of its batch runs again" {
	local first
	begin 1
	first=$(raft-append -k jobs a b c | sed -n 1p)
	start_worker -g g -k jobs --batch=3 --tries=1 -- sh -c 'job=$(paste -sd+); echo "$job" >>"$OUT"
		[ "$job" != a+b+c ] || { echo $$ >pid; exec sleep 100; }'
	wait_for test -s pid
	raft-each -g g --cancel $((first + 1))
	run ! kill -0 "$(<pid)"
	raft-each -g g --await "$first" $((first + 2))
	[ "$(tail -n +2 "$OUT" | paste -sd+)" = a+c ]
	run -1 raft-each -g g --await $((first + 1))
	raft-each -g g --cancel $((first + 1))
	run -7 raft-each -g g --cancel "$first"
	kill "$worker"
}

@test "--cancel: a claimed job is cancelled when its worker lets go or is lost, unless it succeeds" {
	local a b c d
	begin 1
	read -r a b c d < <(raft-append -k jobs a b c d | xargs)
	claim_with_curl 3 1h
	for job in "$a" "$b" "$c"; do
		[ "$(status_of POST "do=cancel&index=$job&wait=50ms")" = 202 ]
		holds '.state == "cancelling" and .count == 1' answer
	done
	[ "$(listed_as .host "$a")" = web1 ]
	report_with_curl "$a" returned
	report_with_curl "$b" "done"
	ask "do=cancel&index=$a" -X POST |
		holds '. == {count: 0, state: "cancelled", may_have_run: false, may_be_running: false}'
	[ "$(status_of POST "do=cancel&index=$b")" = 409 ]
	raft-each -g g --cancel "$c" 2>said 3>&- &
	curl -fsS -X DELETE "$(url_of 1)/v1/keys/@each/@workers/g/$(<worker)?reserved"
	wait $!
	grep 'may still be running' said
	# An error for one job does not spare the others.
	run -7 raft-each -g g --cancel "$d" "$b"
	prints_nothing raft-each -g g -k jobs --drain --no-newline -- cat
}

@test "--cancel: is refused if it would split a head that has too many ranges" {
	local first keys
	cd "$BATS_TEST_TMPDIR"
	lift_guard
	cluster_start 1
	keys=$(url_of 1)/v1/keys
	first=$(seq 32768 | raft-append -k jobs | sed -n 1p)
	curl -fsS -d '-k jobs' "$keys/@each-selection/g?reserved"
	awk -v first="$first" 'BEGIN { print first, "next=" first + 32768, "known=1"
		for (i = first; i < first + 32768; i += 2) print i ":" i + 1 }' >ranges
	curl -fsS --data-binary @ranges "$keys/@each/g?reserved"
	run -7 raft-each -g g --cancel "$first"
	[[ $output == *'16384 ranges, which is the limit'* ]]
	is_in queued "$first"
}

@test "--waiting: names --list if jobs are only queued, as one is that was put back" {
	begin 1
	run -0 raft-each -g g --waiting -J
	[ -z "$output" ]
	raft-append -k jobs a
	expect_status 1 raft-each -g g -k jobs --drain --no-newline -- false
	raft-each -g g --retry
	run -0 --separate-stderr raft-each -g g --waiting -J
	[ -z "$output" ]
	[[ $stderr == *--list* ]]
	ask 'do=cancel&state=waiting' -X POST | holds '.count == 0'
	[ "$(listed_as .state)" = queued ]
}

@test "POST /v1/jobs: a change goes on with after, and leaves alone what is newer than seen" {
	local seen
	begin 1
	seq 1200 | raft-append -k jobs --print=none
	expect_status 1 raft-each -q -g g -k jobs --batch=1200 --drain -- false 2>/dev/null
	ask 'do=retry&seen=1' -X POST | holds '.count == 0'
	ask do=retry -X POST >first
	holds '.count == 1000' first
	seen=$(jq .seen first)
	ask "do=retry&seen=$seen&after=$(jq .after first)" -X POST | holds '.count == 200 and .after == null'
	expect_status 1 raft-each -q -g g -k jobs --batch=1200 --drain -- false 2>/dev/null
	ask "do=retry&seen=$seen" -X POST | holds '.count == 0'
	ask 'do=remove&seen=1' -X POST | holds '.count == 0'
	ask do=remove -X POST | holds '.count == 1'
	[ "$(status_of POST do=remove)" = 404 ]
	[ "$(status_of POST do=retry)" = 404 ]
	[ "$(status_of GET '')" = 404 ]
	ask 'state=failed&count' | holds '.count == 1200'
	run -0 raft-each -g g --drop --all
	[ "$output" = 'raft-each: 1200 jobs dropped' ]
	[ "$(status_of GET state=failed)" = 404 ]
}

@test "/v1/jobs: a request that is not understood gets 400" {
	local query
	begin 1
	for query in state= state=done state=x index= index=0 index=1,,2 index=-1 limit=0 after=x \
		wait=1s 'index=1&wait=31s' 'index=1&state=done&wait=1s' "index=$(seq -s, 1001)"; do
		[ "$(status_of GET "$query")" = 400 ]
	done
	for query in '' do=x do=cancel 'do=cancel&index=1,2' 'do=cancel&index=1&seen=1' \
		'do=cancel&state=queued' 'do=retry&wait=1s' 'do=remove&index=1'; do
		[ "$(status_of POST "$query")" = 400 ]
	done
}

@test "/v1/jobs: a witness relays a list, and forwards a cancel" {
	local exports job
	cd "$BATS_TEST_TMPDIR"
	export RAFT_CLUSTER_DIR=$PWD/cluster
	exports=$(raft-cluster up --witness)
	eval "$exports"
	raft-each -q -g g -k jobs --drain --no-newline -- true
	job=$(raft-append -k jobs a)
	at=3 ask "do=cancel&index=$job" -X POST | holds '.state == "cancelled"'
	at=3 ask "index=$job&wait=1s" | holds '.state == "cancelled"'
}

@test "--await: outlasts an outage, and says that -t is no limit on it" {
	local job waiter
	begin 1
	job=$(raft-append -k jobs x)
	raft-each -t 2s -g g --await "$job" 2>said 3>&- &
	waiter=$!
	wait_for grep -q 'use --max-wait' said
	raft-cluster kill 1
	sleep 8 # Longer than a request waits, with its timeout.
	raft-cluster restart 1
	raft-each -g g -k jobs --drain -- true
	wait "$waiter"
}

# Start --await, and freeze it once it has seen its jobs, so that it misses all that follows.
await_frozen() { # INDEX...
	local before
	before=$(lists_served)
	raft-each -g g --await "$@" 2>said 3>&- &
	waiter=$!
	wait_for has_served $((before + ($# + 255) / 256))
	kill -STOP "$waiter"
	raft-cluster restart 1 # It drops the request that waits.
}

lists_served() {
	curl -fsS "$(url_of 1)/metrics" |
		awk '/^raftkit_http_requests_total.*v1.jobs/ { all += $NF } END { print all + 0 }'
}

has_served() { # LISTS
	[ "$(lists_served)" -ge "$1" ]
}

await_ends_with() { # STATUS
	kill -CONT "$waiter"
	expect_status "$1" wait "$waiter"
}

forget_all() {
	raft-each -q -g g -k jobs --drain -- true
	raft-forget -q --yes --before="$(raft-append -k other x)"
}

# Let the group forget how all jobs so far have ended.
drop_many() {
	seq 10002 | raft-append -k jobs --print=none
	claim_with_curl 10000 1m
	for _ in 1 2; do
		curl -fsS -d "{\"claim\":$(<claim),\"index\":1,\"last\":99999,\"end\":\"no_retry\"}" \
			"$(url_of 1)/v1/take/g?worker=$(<worker)&most=10000" | jq -n input.claim >next
		mv next claim
	done
	raft-each -q -g g --drop --all
}

@test "--await: jobs that succeed count, although their entries are then forgotten" {
	local many
	begin 1
	mapfile -t many < <(seq 300 | raft-append -k jobs)
	await_frozen "${many[@]}"
	forget_all
	run -3 raft-each -g g --list "${many[0]}"
	await_ends_with 0
}

@test "--await: a delayed job counts, although it is forgotten before an earlier one is due" {
	local late soon before
	begin 1
	raft-each -q -g g -k jobs --drain --no-newline -- true
	late=$(raft-append -k jobs --in=1h x) soon=$(raft-append -k jobs --in=1s y)
	before=$(lists_served)
	raft-each -g g --await "$late" "$soon" 2>said 3>&- &
	waiter=$!
	# Three requests show that the group exists, and lacks these jobs. The fourth is for the delivery.
	wait_for has_served $((before + 4))
	forget_all
	raft-each -g g --cancel "$late"
	expect_status 1 wait "$waiter"
	grep "job $late was cancelled" said
	fails grep "job $soon" said
}

@test "--await: a job that is put back after its entry was forgotten counts when it succeeds" {
	local job dropped
	begin 1
	job=$(raft-append -k jobs x) dropped=$(raft-append -k jobs y)
	run -1 raft-each -q -g g -k jobs --drain -- false
	forget_all
	raft-each -q -g g --retry "$job" "$dropped"
	raft-each -g g --cancel "$dropped"
	raft-each -q -g g -k jobs --drain -- true
	raft-each -g g --await "$job"
	run -1 raft-each -g g --await "$dropped"
}

@test "--await: it tells a success from a cancel after the group has dropped 10,000 jobs" {
	local good bad
	begin 1
	good=$(raft-append -k jobs x) bad=$(raft-append -k jobs y)
	await_frozen "$good" "$bad"
	raft-each -g g --cancel "$bad"
	raft-each -q -g g -k jobs --drain -- true
	drop_many
	wait_for is_in unknown "$bad"
	is_in unknown "$good"
	await_ends_with 1
	[ "$(<said)" = "raft-each: job $bad was cancelled" ]
	run -3 raft-each -g g --await "$good"
}

@test "--await: a job that is skipped, erased, or discarded with its group is no success" {
	local job
	begin 1
	job=$(raft-append -k jobs x)
	await_frozen "$job"
	raft-forget -q --yes --force --before="$(raft-append -k other x)"
	raft-each -q -g g -k jobs --drain --skip -- true
	await_ends_with 3

	job=$(raft-append -k jobs x)
	await_frozen "$job"
	raft-forget -q --yes --erase "$job"
	raft-forget -q --yes --before="$(raft-append -k other x)"
	await_ends_with 3

	job=$(raft-append -k jobs x)
	await_frozen "$job"
	raft-each -g g --remove --force
	raft-each -q -g g -k other --drain --no-newline -- true
	raft-forget -q --yes --before="$(raft-append -k third x)"
	await_ends_with 3
}

@test "take: an outcome counts, whatever its message has" {
	local job message kept
	begin 1
	while read -r kept message; do
		job=$(raft-append -k jobs x)
		claim_with_curl 1 1m
		printf '{"claim":%d,"message":"%s","index":%d,"end":"no_retry"}' "$(<claim)" "$message" "$job" |
			curl -fsS --data-binary @- "$(url_of 1)/v1/take/g?worker=$(<worker)&leave"
		ask "index=$job" | holds ".state == \"failed\" and .message == \"$kept\""
	done <<-end
		long long\\n$(printf '%070000d' 0)
		a\\"\\ud83d\\ude00 a\\"\\ud83d\\ude00\\ud83d
		low low\\ude00\\"
		nul nul\\u0000x
		é é$(printf '\377')x
	end
}

@test "queue: a job waits no longer than its backoff when the clocks are set back" {
	local job
	cd "$BATS_TEST_TMPDIR" || return
	ln -s 1 days
	skewed "$PWD/days" cluster_start 1
	job=$(raft-append -k jobs x)
	raft-each -q -g g -k jobs --drain --no-newline -- false || [ $? -eq 1 ]
	raft-each -g g --retry "$job"
	ln -sfn 0 days
	timeout "${PATIENCE:-120}" raft-each -g g -k jobs --drain -- true
	is_in 'done' "$job"
}
