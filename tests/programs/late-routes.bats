#!/usr/bin/env bats
#
# Every route that changes something, with a reply that is lost or a request that is late.
#
# A test is named after its route, and sets these commands for `compare':
#
#   before   prepares a new cluster of $count members
#   command  uses the route, through the proxy of disturb.py
#   other    a second client, which makes a repetition of the command visible
#   state    prints what the command and the second client have left behind

# shellcheck disable=SC2016 # These commands are expanded when they run.

load helpers

# The routes that have no test of their own, and why.
EXEMPT='
POST /v1/query            changes nothing
POST /v1/peer/append      between members: fenced by the term; the simulator repeats and delays these
POST /v1/peer/vote        likewise
POST /v1/peer/snapshot    likewise
POST /v1/peer/timeout-now likewise
POST /v1/certificate      between members: signs the key that a member has already
POST /v1/ids              between members: only raises the highest id in use
POST /v1/issued           between members: adds to a set of certificates'

setup() {
	count=1 before=: other=: is_encrypted=
	state='raft-dump --format="%y %k %d\n"'
	# Long enough for a busy machine, and the time that a command looks for its change.
	export RAFT_TIMEOUT=60s
}

teardown() {
	local file
	for file in "$BATS_TEST_TMPDIR"/*/{,cluster/}*.pid; do
		[ ! -e "$file" ] || kill -9 "$(<"$file")" 2>/dev/null || true
	done
}

# A member that names the proxy as its address, so that clients send all requests there.
start_encrypted() { # PORT
	local address
	address=127.0.0.1:$(free_port)
	skewed -400 raft-cert -q new --for=1000d tls 127.0.0.1
	raft-node serve -D 1 --id=1 --tls=tls -l "$address" \
		--advertise="127.0.0.1:$1" --new-cluster 2>1.trace 3>&- &
	echo $! >1.pid
	export RAFT_TLS=$PWD/tls RAFT_ENDPOINTS=only=$address
	wait_for raft-dump -t 1s
}

start_plain() {
	local exports
	exports=$(raft-cluster up -n "$count" -o "$STEADY")
	eval "$exports"
	[ "$count" -eq 1 ] || lead_by 1
}

# Run the test's commands on a new cluster, and write the files `result' and `state'.
play() ( # MODE PORT
	local status=0
	mkdir "$BATS_TEST_TMPDIR/$1"
	cd "$BATS_TEST_TMPDIR/$1" || exit
	exec 2>errors
	export RAFT_CLUSTER_DIR=$PWD/cluster
	if [ "$is_encrypted" ]; then start_encrypted "$2"; else start_plain; fi
	eval "$before" >&2
	python3 "$BATS_TEST_DIRNAME/disturb.py" "$1" "$route" "$2" "$command" "$other" \
		>result || status=$?
	echo "status $status" >>result
	eval "$state" >./state
)

is_unknown() { # MODE
	[ "$(tail -n 1 "$1/result")" = 'status 6' ]
}

# In each mode, the status, the output and the state must be those of an undisturbed run.
# In the given modes the command must exit 6 instead, and its change is then made once: before
# that of the second client, or after it if the request is late.
compare() { # [MODE...]
	local route mode port players=() pid
	route=$(cut -d ' ' -f 1,2 <<<"${BATS_TEST_DESCRIPTION%%: *}")
	for mode in none lost overtaken late ${1:+reversed}; do
		port=$(free_port)
		play "$mode" "$port" 3>&- &
		players+=("$!")
	done
	for pid in "${players[@]}"; do
		wait "$pid" || {
			tail "$BATS_TEST_TMPDIR"/*/errors
			false
		}
	done
	cd "$BATS_TEST_TMPDIR" || return
	tail ./*/{result,state,errors}
	[ "$(tail -n 1 none/result)" = 'status 0' ]
	[ -s none/state ]
	for mode in lost overtaken late; do
		if [[ " $* " != *" $mode "* ]]; then
			diff none/result "$mode/result"
			diff none/state "$mode/state"
		elif [ "$mode" = late ]; then
			is_unknown late
			diff reversed/state late/state
		else
			is_unknown "$mode"
			diff none/state "$mode/state"
		fi
	done
}

# Print the method and the path of each route that may change something. A path that is no
# string in the table has no methods, and so fails the test.
changing_routes() {
	local path
	sed -n '/^static const struct route routes/,/^};/s/^\t{"\?\([^",]*\).*/\1/p' \
		"$BATS_TEST_DIRNAME/../../lib/member/api/api.c" | while read -r path; do
		curl -sS -X OPTIONS -o /dev/null -D - "$RAFT_ENDPOINTS${path/\{*\}/1}" | tr -d , |
			awk -v path="$path" '$1 == "Allow:" { sub(/\r/, ""); n = NF
				for (i = 2; i <= NF; i++) if ($i !~ /^(GET|HEAD)$/) print $i, path }
				END { if (!n) print "no methods for", path }'
	done
}

@test "each route that changes something has a test here, or a reason" {
	cluster_start 1
	diff <(changing_routes | sort) <({
		sed -n 's/^@test "\([A-Z]* \/[^ :]*\):.*/\1/p' "$BATS_TEST_FILENAME"
		awk 'NF { print $1, $2 }' <<<"$EXEMPT"
	} | sort -u)
	raft-cluster down
}

# ---- entries and keys ----

@test "POST /v1/log: raft-append appends its lines once" {
	command='raft-append a b' other='raft-append c'
	compare
}

@test "POST /v1/keys: raft-append does not overwrite a later value" {
	command='raft-append -k k --if=k=0 a' other='raft-append --delete -k k'
	compare
}

@test "POST /v1/later: raft-append delays its entry once" {
	command='raft-append --in=1h -k k a' other='raft-append b'
	state='raft-dump --latest -k "@later/*" --format="%d\n"'
	compare
}

@test "DELETE /v1/keys/{key}: raft-append does not delete a later value" {
	before='raft-append -k k a' command='raft-append --delete -k k' other='raft-append -k k b'
	compare
}

@test "POST /v1/keys: raft-lock runs its command once, and leaves the lock free" {
	command='raft-lock --ttl=1h l -- echo ran' other='raft-append a'
	state='raft-lock -n l -- echo free'
	compare
}

@test "DELETE /v1/keys/{key}: raft-lock --break does not break the host's next lock" {
	before='raft-lock --until-back=forever l -- true' other=$before
	command='raft-lock --break="$(uname -n)" l 2>&1'
	state='raft-lock -n l -- true || echo "status $?"'
	compare
}

@test "POST /v1/keys: raft-once runs its job once, and leaves no run open" {
	command='raft-once --ttl=1h --every=1000d job -- echo ran' other='raft-append a'
	state='raft-once --list -J | jq -c "del(.. | numbers, (strings | select(test(\"^20\"))))"'
	compare
}

@test "POST /v1/keys/{key}: a renewal does not bring a released lock back" {
	command='raft-lock --ttl=30s l -- sleep 12' other='raft-append a'
	state='raft-lock -n l -- echo free'
	compare
}

# ---- queues ----

# Leave the jobs 1 and 2 of the group g waiting for their next try.
make_waiting() {
	raft-append -k jobs 1 2 >indexes
	raft-each -g g -k jobs --tries=2 --backoff=1h --no-newline -- false &
	wait_for has_two_waiting
	kill $!
	wait $! || true
}

has_two_waiting() {
	[ "$(raft-each -g g --waiting -J | wc -l)" -eq 2 ]
}

make_failed() {
	raft-append -k jobs 1 2
	raft-each -g g -k jobs --tries=1 --drain --no-newline -- false || [ $? -eq 1 ]
}

run_each_job_once() {
	before='raft-append -k jobs 1 2 3' command='raft-each -g g -k jobs --newline --drain -- cat'
	other='raft-append other'
	state='raft-append -k jobs --print=none 4 && raft-each -g g -k jobs --newline --drain -- cat'
	compare
}

@test "POST /v1/workers/{group}: raft-each runs each job once" {
	run_each_job_once
}

@test "POST /v1/take/{group}: raft-each runs each job once" {
	run_each_job_once
}

@test "POST /v1/jobs/{group}: raft-each --drop reports the jobs that it has dropped" {
	before=make_waiting command='raft-each -g g --waiting --drop $(<indexes) 2>&1'
	other='raft-append a' state='raft-each -g g --waiting -J | wc -l'
	compare
}

@test "POST /v1/jobs/{group}: raft-each --retry puts jobs back once" {
	before=make_failed command='raft-each -g g --retry 2>&1' other='raft-append a'
	state='raft-each -g g -k jobs --newline --drain -- cat'
	compare
}

@test "POST /v1/jobs/{group}: raft-each --retry does not put back a job that has failed again" {
	before=make_failed command='raft-each -q -g g --retry'
	other='raft-each -g g -k jobs --tries=1 --drain --no-newline -- false || true'
	state='raft-each -g g --list -J | jq .state'
	compare
}

@test "POST /v1/jobs/{group}: raft-each --cancel cancels only its job" {
	before='raft-each -g g -k jobs --drain --no-newline -- true; raft-append -k jobs 1 >index'
	command='raft-each -g g --cancel "$(<index)" 2>&1' other='raft-append -k jobs 2'
	state='raft-each -g g -k jobs --newline --drain -- cat'
	compare
}

@test "POST /v1/jobs/{group}: raft-each --remove does not remove a later group of that name" {
	before='raft-each -g g -k jobs --drain --no-newline -- true' command='raft-each -g g --remove 2>&1'
	other='raft-each -g g -k jobs --drain --no-newline -- true' state='raft-status --groups -J | jq .group'
	compare
}

@test "POST /v1/keys: raft-each --pause does not undo a later --resume" {
	before=make_failed command='raft-each -q -g g --pause' other='raft-each -g g --resume'
	state='raft-status --work -J | jq .paused'
	compare
}

# ---- routes that only other programs use ----

@test "PUT /v1/keys/{key}: curl with a session does not overwrite a later value" {
	command='curl -fs --retry 1 --retry-all-errors -H "Idempotency-Key: s/1" -X PUT -d a "$URL/v1/keys/k"'
	other='raft-append -k k b'
	compare
}

@test "DELETE /v1/keys: curl does not delete a later value" {
	before='raft-append -k k a >index' other='raft-append -k k b'
	command='curl -s -o /dev/null -X DELETE "$URL/v1/keys?if=k=$(<index)" || exit 6'
	compare lost overtaken late
}

# Send a take of the worker in the file `worker' to URL, and print the data of its jobs.
take_at() { # URL PARAMETERS [OUTCOME]
	curl -fs --retry 1 --retry-all-errors -o reply -d "${3-}" "$1/v1/take/g?worker=$(<worker)&$2" &&
		jq -r '.data // empty' reply
}

join_for_two_jobs() {
	raft-append -k jobs 1 2
	curl -fsS -d '' "$RAFT_ENDPOINTS/v1/workers/g?key=jobs&tries=2&ttl=1h" | jq -r .worker >worker
}

@test "POST /v1/workers/{group}: curl joins again, and the unused lease holds no job" {
	before='raft-append -k jobs 1 2' other='raft-append a'
	command='curl -fs --retry 1 --retry-all-errors -d "" "$URL/v1/workers/g?key=jobs&ttl=1h" |
		jq -r .worker >worker && [ -s worker ]'
	state='take_at "$RAFT_ENDPOINTS" most=9'
	compare
}

@test "POST /v1/take/{group}: curl gets the same claim again" {
	export -f take_at
	before=join_for_two_jobs command='take_at "$URL" most=1' other='raft-append a'
	state='take_at "$RAFT_ENDPOINTS" most=9'
	compare
}

@test "POST /v1/take/{group}: the failure that curl reports costs one try" {
	export -f take_at
	before='join_for_two_jobs && take_at "$RAFT_ENDPOINTS" most=1 &&
		jq -cn "input | {claim, index: .ranges[0].index, \"end\": \"status\"}" reply >outcome'
	command='take_at "$URL" most=1 "$(<outcome)"' other='raft-append a'
	state='take_at "$RAFT_ENDPOINTS" most=1 && jq -n "input.ranges[].failed" reply'
	compare
}

@test "LOCK /v1/keys/{key}: curl takes the lock once" {
	command='curl -s -o /dev/null -X LOCK -d "{\"ID\":\"a\"}" "$URL/v1/keys/k" || exit 6'
	other='raft-append b'
	compare lost overtaken late
}

@test "UNLOCK /v1/keys/{key}: curl does not release a later holder's lock" {
	before='curl -fsS -X LOCK -d "{\"ID\":\"a\"}" "$RAFT_ENDPOINTS/v1/keys/k"'
	command='curl -s -o /dev/null -X UNLOCK -d "{\"ID\":\"a\"}" "$URL/v1/keys/k" || exit 6'
	other='curl -fsS -X UNLOCK -d "{\"ID\":\"a\"}" "$RAFT_ENDPOINTS/v1/keys/k"
		curl -fsS -X LOCK -d "{\"ID\":\"b\"}" "$RAFT_ENDPOINTS/v1/keys/k"'
	state='raft-dump --all --format="%y %d\n" | grep -v ^config'
	compare lost overtaken late
}

# ---- administration ----

MEMBERS='raft-member list -J | jq -c "[.id, .kind]"'

@test "POST /v1/forget: raft-forget forgets no entry that is appended later" {
	before='seq 1000 | raft-append --print=none -k old'
	command='raft-forget --force --keep=10KiB | cut -d " " -f 1; exit "${PIPESTATUS[0]}"'
	other='seq 1000 | raft-append --print=none -k jobs'
	state='raft-dump -q -k jobs --raw | wc -l'
	compare
}

@test "POST /v1/forget: raft-forget reports the data that it has erased" {
	before='raft-append secret >index' command='raft-forget --erase "$(<index)"'
	other='raft-append later'
	compare
}

@test "POST /v1/members: raft-member add does not bring a removed member back" {
	command='raft-member add --learner 4 127.0.0.1:9' other='raft-member remove 4' state=$MEMBERS
	compare overtaken late
}

@test "DELETE /v1/members/{id}: raft-member remove does not remove a successor" {
	before='raft-member add --learner 4 127.0.0.1:9' command='raft-member remove 4'
	other='raft-member add --learner 4 127.0.0.1:9' state=$MEMBERS
	compare overtaken late
}

@test "PUT /v1/members: raft-member set does not undo a later change" {
	before='raft-member add --learner 4 127.0.0.1:9 && echo "1=$RAFT_ENDPOINTS" >list'
	command='raft-member set "$(<list)"' other='raft-member add --learner 5 127.0.0.1:10'
	state=$MEMBERS
	compare overtaken late
}

@test "PUT /v1/members/{id}: raft-member promote reports the new quorum" {
	count=2 command='raft-member promote 2' other='raft-append a' state=$MEMBERS
	before='curl -fsS -X PUT -d "{\"role\":\"learner\"}" "$(url_of 1)/v1/members/2"
		wait_for raft-member promote --dry-run 2'
	compare late
}

@test "POST /v1/leader/transfer: raft-member transfer moves the leadership once" {
	count=2 command='raft-member transfer' other='raft-append a' state=leader_id
	compare lost overtaken late
}

@test "POST /v1/snapshots: raft-snapshot take changes no entry" {
	before='raft-append a' command='raft-snapshot take >/dev/null' other='raft-append b'
	compare
}

# ---- certificates ----

@test "POST /v1/invitations: raft-member welcome issues one invitation" {
	is_encrypted=1 command='raft-member welcome web >/dev/null' state='grep -c invited 1.trace'
	compare lost overtaken late
}

@test "POST /v1/join: raft-cert join gets one certificate" {
	is_encrypted=1 before='raft-member welcome web >invitation'
	command='raft-cert -q join web <invitation'
	state='raft-cert list -J tls | jq -r .name && raft-dump --tls=web'
	compare
}

@test "POST /v1/access: raft-cert token does not undo a later revocation" {
	is_encrypted=1 command='raft-cert token -e "$RAFT_ENDPOINTS" tls web >token'
	other='raft-cert revoke -e "$RAFT_ENDPOINTS" tls web'
	state='curl -sS --cacert tls/ca.pem -o /dev/null -w "%{http_code}\n" \
		--oauth2-bearer "$(<token)" "https://${RAFT_ENDPOINTS#only=}/v1/log"'
	compare
}

@test "POST /v1/renewal: a client goes on with its old certificate" {
	is_encrypted=1 command='raft-dump --tls=tls/web' state='raft-append --tls=tls/web a'
	before='skewed -300 raft-cert client tls web && touch -d "300 days ago" tls/web/cert.pem'
	compare
}
