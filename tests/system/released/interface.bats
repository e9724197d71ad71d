#!/usr/bin/env bats

# What the releases since commit 458e4b4 offered: interface.txt has a fact on each
# line, and each must still be true; there may be more. Of replies, only the names of the
# fields are compared. exits.txt has exit statuses. interface-5.txt and exits-5.txt have
# those of a cluster with a witness, jobs, a queue and locks. interface-6.txt and
# exits-6.txt have what ab0cb360 added, and the files with a version in their names what
# that release added. python.bats checks the facts about Python.

load ../../programs/helpers
load facts

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	unset RAFT_TLS
}

# The options in a program's --help=all, with their arguments as they stand there.
options_of() { # PROGRAM
	"$1" --help=all | sed '/^[Ee]xamples:/,$d' | grep -oE -- \
		'(^|[][ ,|(])(--[a-z][a-z-]+(\[?=)?|-[A-Za-z0-9]( [A-Z]+)?)' |
		sed "s/^[][ ,|(]*/option $1 /"
}

@test "interface: all options, commands and settings are there" {
	local program word
	for program in append backup bench cert cluster dump each forget lock \
		member node once snapshot status; do
		options_of "raft-$program"
		[ "$program" = cluster ] || "raft-$program" --help=all |
			sed -nE "/^Examples/q; s/^  ([a-z]+)( .*)?  .*/command raft-$program \1/p"
	done >facts
	for word in up down env status kill pause resume restart run; do
		raft-cluster --help | grep -qw "$word"
		echo "command raft-cluster $word"
	done >>facts
	# With the default of each.
	raft-node serve --print-config | sed -E 's/ *= *(.*[^ ])? *# default$/ = \1/
		s/ *= *$/ =/; s/^/setting /' >>facts
	has_all 'option|command|setting' <facts
	{
		raft-setup --complete - | sed 's/^/option raft-setup /'
		raft-setup --complete '' | sed 's/^/command raft-setup /'
		raft-setup --complete authority '' | sed 's/^/command raft-setup authority /'
		raft-ship --complete - | cut -f 1 | sed 's/^/option raft-ship /'
	} >>facts
	has_all 'option|command|setting' interface-6.txt <facts
	has_all 'option|setting' interface-0.4.0.txt <facts
	has_all option interface-0.5.0.txt <facts
	has_all option interface-0.6.0.txt <facts
	has_all option interface-0.7.0.txt <facts
	has_all option interface-0.8.0.txt <facts
	has_all option interface-0.9.0.txt <facts
	has_all option interface-0.11.0.txt <facts
}

@test "interface: all alerts, units and shared files have their names" {
	local files=$BATS_TEST_DIRNAME/../../../cmd/files
	sed -n 's/^ *- alert: /alert /p' "$files/share/raftkit/alerts.yml" >facts
	find "$files" ! -type d -printf 'file %P\n' >>facts
	has_all 'alert|file' interface-6.txt <facts
	has_all alert interface-0.4.0.txt <facts
	has_all alert interface-0.5.0.txt <facts
	has_all alert interface-0.8.0.txt <facts
}

# Ask the leader, which has certificates.
ask() { # METHOD PATH [CURL-OPTION...]
	curl -sS --cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/cert.pem" \
		--key "$RAFT_TLS/key.pem" -X "$1" "${@:3}" "$leader$2"
}

# The status of a reply, and the names of all its fields; ids count as one name.
say_route() { # METHOD PATH [CURL-OPTION...]
	local where="$1 ${2%%\?*}"
	echo "route $where $(ask "$@" -o reply -w '%{http_code}')"
	jq -r 'paths | map(if type == "number" or test("^[0-9]+$")
		then "*" else . end) | join(".")' reply 2>/dev/null |
		sed "s|^|field $where |"
}

# The routes, in the words of say_route.
say_routes() {
	local members
	members=$(ask GET /v1/members | jq -c '{members: .addresses}')
	say_route POST /v1/log -d x -H 'Accept: application/json'
	say_route GET '/v1/log?limit=1'
	say_route GET /v1/log/2
	say_route GET '/v1/keys?limit=1'
	say_route GET /v1/keys/a
	say_route PUT /v1/keys/b -d y -H 'Accept: application/json'
	say_route DELETE /v1/keys/b -H 'Accept: application/json'
	say_route POST '/v1/keys?key=c' -d z -H 'Accept: application/json'
	say_route POST '/v1/keys/a?renew' -H 'If-Match: "1"'
	say_route GET '/v1/query?q=x'
	say_route POST /v1/query -d x
	say_route POST '/v1/members?dry_run=1' \
		-d '{"id":4,"url":"http://127.0.0.1:1","role":"learner"}'
	say_route PUT '/v1/members?dry_run=1' -d "$members"
	say_route PUT '/v1/members/2?dry_run=1' -d '{"role":"voter"}'
	say_route DELETE '/v1/members/2?dry_run=1'
	say_route POST '/v1/leader/transfer?dry_run=1' -d '{"to":2}'
	say_route POST '/v1/forget?dry_run=1' -d '{"before_index":2}'
	say_route POST /v1/snapshots
	say_route GET /v1/snapshots/latest -H 'Range: bytes=0-0'
	say_route POST /v1/invitations -d '{"id":9,"address":"127.0.0.1:1"}'
	say_route POST /v1/join -d '{}'
	say_route POST /v1/certificate -d '{}'
	for path in /v1/status /v1/cluster /v1/leader /v1/recent /v1/members \
		/v1/snapshots /v1/snapshots/1-1 /livez /readyz /leaderz \
		/metrics /; do
		say_route GET "$path"
	done
}

say_header_names() {
	sed -nE 's/^(Raft-[A-Za-z-]+|ETag|Idempotency-Replayed):.*/header \1/p'
}

# With the names of their labels.
say_metric_names() {
	sed -nE 's/^(raftkit_[a-z_]+)(\{(.*)\})? [^ ]+$/\1 \3/p' |
		sed -E 's/="[^"]*"//g; s/^/metric /; s/ $//'
}

say_headers() {
	{
		ask GET /v1/log/1 -D - -o /dev/null
		ask PUT '/v1/keys/d?ttl=1h' -d x -D - -o /dev/null
		ask GET /v1/keys/d -D - -o /dev/null
		ask GET '/v1/log?limit=1' -D - -o /dev/null
		for _ in 1 2; do
			ask POST /v1/log -H 'Idempotency-Key: s/1' -d x -D - \
				-o /dev/null
		done
	} | say_header_names
}

@test "interface: all routes, fields, headers and metrics are there" {
	SAFE=1 cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	raft-append --print=none one two three
	raft-append --print=none -k a -- x
	leader=$(raft-status --leader)
	leader=https://${leader#*://}
	say_routes >facts
	say_headers >>facts
	ask GET /metrics | say_metric_names >>facts
	has_all 'route|field|header|metric' <facts
}

@test "interface: exit statuses are as they were" {
	SAFE=1 cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	raft-append --print=none -k a -- x
	raft-lock held -- sh -c 'touch locked
		while [ -e locked ] && [ ! -e released ]; do sleep 0.1; done' 3>&- &
	wait_for test -e locked
	unset RAFT_TIMEOUT
	exit_as_they_did exits.txt
}

# The names of the fields that each command of FILE prints.
say_json() { # FILE
	local command
	sed -n 's/^json \(.*\): .*/\1/p' "$BATS_TEST_DIRNAME/$1" | uniq |
		while read -r command; do
			RAFT_TIMEOUT='' bash -c "$command" </dev/null |
				jq -r --arg command "$command" '"json \($command): \(keys[])"'
		done
}

say_work_routes() {
	local path
	say_route GET /v1/work
	say_route GET /v1/sessions/s
	say_route POST '/v1/later?in=1h&key=a' -d x -H 'Accept: application/json'
	say_route LOCK /v1/keys/state -d '{"ID":"1"}'
	say_route POST '/v1/keys/state?ID=1' -d x
	say_route POST '/v1/keys/state?ID=2' -d x
	say_route UNLOCK /v1/keys/state -d '{"ID":"1"}'
	say_route POST /v1/access -d '{"revoked":"","tokens":""}'
	for path in /v1/revoked /v1/status /v1/cluster /v1/members; do
		say_route GET "$path"
	done
}

@test "interface: all that tells of a witness, jobs, queues and locks is there" {
	local exports
	exports=$(raft-cluster up -s --witness -o "--sign-head=1d $STEADY")
	eval "$exports"
	raft-status --wait=healthy
	wait_for raft-dump --print-head
	RAFT_TIMEOUT='' exit_as_they_did exits-5.txt
	leader=$(raft-status --leader)
	leader=https://${leader#*://}
	{
		say_json interface-5.txt
		say_work_routes
		ask GET /v1/keys/q -D - -o /dev/null | say_header_names
		ask GET /metrics | cat - raftkit-work-*.prom | say_metric_names
		raft-each -g env -k q --drain --no-newline -- env |
			sed -nE 's/^(RAFT_[A-Z]+)=.*/variable raft-each \1/p'
		leader=$(url_of 3) # Ask the witness.
		leader=https://${leader#*://}
		say_route GET /v1/status
		say_route GET /v1/log/1
	} >facts
	has_all '[a-z]+' interface-5.txt <facts
}

# A worker of the group g registers, and claims a job.
say_claim_routes() {
	local worker
	raft-append --print=none -k q 'to be claimed'
	worker=$(ask POST '/v1/workers/g?key=q&ttl=1h&host=host1&pid=1' -d '' | jq -r .worker)
	ask POST "/v1/take/g?worker=$worker" -d '' >claim
	say_route GET /v1/work
}

say_routes_of_version_6() {
	say_route GET /v1/status
	say_route GET /v1/cluster
	say_route POST /v1/access -d '{"revoked":"","tokens":""}'
	say_route POST /v1/invitations -d '{"any_member":true}'
	say_route POST /v1/renewal -d '{}'
	say_route POST /v1/forget -d "{\"erase\":[$(raft-append x)]}"
	say_route DELETE "/v1/keys?if=a=$(raft-append -k a x)" -H 'Accept: application/json'
}

say_headers_of_version_6() {
	# Only a long reply is a stream, whose last line marks its end.
	seq 20000 | raft-append --print=none
	{
		ask GET /v1/log -H 'Raft-End: 1' -H 'Raft-Want-Members: 1' -D - -o stream
		ask GET '/v1/keys/q?wait=1ms&ticket=1' -D - -o /dev/null \
			-H "If-None-Match: \"$(raft-append -k q x)\""
		ask PUT '/v1/keys/@once/@running/j?reserved=1&if=0&ttl=1h&job=0-0-1' \
			-d 'host1 1' -D - -o /dev/null
	} | say_header_names
	echo "line Raft-End $(tail -n 1 stream)"
}

@test "interface: all that tells of claims, pauses, invitations and backups is there" {
	SAFE=1 WITNESSED=1 cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	lead_by 1
	cp -r "$RAFT_TLS"/{ca-key.pem,issued} "$RAFT_TLS/member-1" # So that it can invite.
	tar -xOf "$BATS_TEST_DIRNAME/version-6.tar.xz" ./machine.snap >backup
	exit_as_they_did exits-6.txt
	raft-member welcome ann | raft-cert join ann
	raft-status --metrics=.
	leader=$(url_of 3)
	leader=https://${leader#*://}
	say_route GET /v1/log/1 | sed 's/$/ # the witness/' >facts
	leader=$(url_of 1)
	leader=https://${leader#*://}
	{
		say_json interface-6.txt
		say_claim_routes
		say_routes_of_version_6
		say_headers_of_version_6
		ask GET /metrics | cat - raftkit-work-*.prom | say_metric_names
		raft-lock l -- env | sed -nE 's/^(RAFT_[A-Z_]+)=.*/variable raft-lock \1/p'
	} >>facts
	has_all 'route|field|header|line|json|metric|variable' interface-6.txt <facts
}

say_routes_of_0_4_0() {
	local path
	for path in /v1/cluster /v1/status /v1/work; do
		say_route GET "$path"
	done
	say_route POST /v1/ids -d '{"id":0}'
	say_route DELETE '/v1/keys/nothing?always=1' | sed '1s/$/ # always=1/'
	ask GET '/v1/keys?key=q&digest=1' | jq -r '"line digest=1 " + .data'
	raft-append --print=none passed
	ask GET '/v1/log?key=nothing&follow=1&positions=1' -N |
		sed -E 's/^\{"next":[0-9]+\}$/line positions=1 {"next":N}/; q'
}

say_problems() {
	sed -nE 's/^raftkit_problem\{kind="(.*)",level="(.*)"\} .*/problem \1 \2/p'
}

@test "interface: all that 0.4.0 has added is there" {
	SAFE=1 cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	lead_by 1
	cp -r "$RAFT_TLS"/{ca-key.pem,issued} "$RAFT_TLS/member-1" # So that it gives ids.
	exit_as_they_did exits-0.4.0.txt
	raft-append -k q x
	raft-each -g g -k q --drain --no-newline -- true
	raft-status --metrics=.
	leader=$(url_of 1)
	leader=https://${leader#*://}
	{
		say_routes_of_0_4_0
		raft-append -J <<<'{}' 2>&1 | jq -r '"json raft-append -J <<<{} 2>1: \(keys[])"'
		ask GET /metrics | tee metrics | cat - raftkit-work-*.prom | say_metric_names
		say_problems <metrics
	} >facts
	has_all 'route|field|line|json|metric|problem' interface-0.4.0.txt <facts
}

@test "interface: all that 0.5.0 has added is there" {
	local -x job
	local worker
	cluster_start 1
	echo line >file
	job=$(raft-append -k q x)
	timeout 120 raft-each -q -g g -k q --tries=2 --backoff=1h --no-newline -- false 3>&- &
	worker=$!
	wait_for raft-each -g g --waiting "$job"
	kill "$worker"
	wait "$worker" || true
	exit_as_they_did exits-0.5.0.txt
	curl -sS "$(url_of 1)/metrics" | say_problems >facts
	has_all problem interface-0.5.0.txt <facts
}

@test "interface: all that 0.6.0 has added is there" {
	mkdir -m 755 sockets
	SAFE=1 cluster_start 1 "--socket-dir=$PWD/sockets"
	exit_as_they_did exits-0.6.0.txt
}

@test "interface: all that 0.7.0 has added is there" {
	SAFE=1 cluster_start 1 --keep=30d,20GiB
	exit_as_they_did exits-0.7.0.txt
	leader=$(url_of 1)
	leader=https://${leader#*://}
	{
		say_route GET /v1/cluster
		say_route GET /v1/status
		say_route GET /v1/work
		say_json interface-0.7.0.txt
		ask GET /metrics | say_problems
	} >facts
	has_all 'field|json|problem' interface-0.7.0.txt <facts
}

@test "interface: all that 0.8.0 has added is there" {
	local worker
	SAFE=1 cluster_start 1
	exit_as_they_did exits-0.8.0.txt
	run -1 raft-once --message job -- sh -c 'echo why >&2; false'
	raft-append -k q bad slow
	# shellcheck disable=SC2016 # For that shell.
	raft-each -q -g g -k q --message --no-newline -- sh -c '[ "$(cat)" = bad ] || exec sleep 120; echo why >&2; false' 3>&- &
	worker=$!
	wait_for eval "raft-each -g g --list -J | holds -s 'map(.state) == [\"failed\", \"running\"]'"
	leader=$(url_of 1)
	leader=https://${leader#*://}
	raft-status -q --metrics=.
	{
		say_route GET /v1/work
		say_json interface-0.8.0.txt
		cat raftkit-work-*.prom | say_metric_names
	} >facts
	kill "$worker"
	has_all 'field|json|metric' interface-0.8.0.txt <facts
}

@test "interface: all that 0.9.0 has added is there" {
	SAFE=1 cluster_start 1
	exit_as_they_did exits-0.9.0.txt
	run -1 raft-once --message job -- sh -c 'echo why >&2; false'
	raft-append -k q bad
	run raft-each -q -g g -k q --drain --message --no-newline -- sh -c 'echo why >&2; false'
	leader=$(url_of 1)
	leader=https://${leader#*://}
	raft-status -q --metrics=.
	{
		say_route GET /v1/work
		say_json interface-0.9.0.txt
		cat raftkit-work-*.prom | say_metric_names
	} >facts
	has_all 'field|json|metric' interface-0.9.0.txt <facts
}
