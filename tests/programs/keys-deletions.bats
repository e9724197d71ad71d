#!/usr/bin/env bats
# Deletions within a batch.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Print the status of a POST of these lines.
post() { # PATH LINE...
	printf '%s\n' "${@:2}" | curl -sS -o body -w '%{http_code}' \
		-H 'Content-Type: application/x-ndjson' --data-binary @- "$(url_of 1)$1"
}

# The requests for keys that member 1 has answered.
count_requests() {
	curl -fsS "$(url_of 1)/metrics" | awk '/_total.*path="\/v1\/keys/ { n += $2 } END { print n }'
}

@test "deletions: the pipeline of raft-append(1) deletes a prefix with a few requests" {
	cluster_start 1
	seq -f 'cache/%.0f=v' 20000 | raft-append -K= --print=none
	raft-append -k other v
	# shellcheck disable=SC2016 # The backquotes are Markdown's.
	sed -n '/^raft-dump --latest -J/,/^```/{ /^```/!p }' \
		"$BATS_TEST_DIRNAME/../../man/raft-append.1.md" | bash -eo pipefail
	[ "$(raft-dump --latest --format=%k)" = other ]
	[ "$(count_requests)" -lt 1000 ]
	run -2 raft-append --delete -k 'cache/*'
	[[ $output == *"raft-dump --latest -J -k 'PREFIX*' | jq"* ]]
}

@test "deletions: a batch mixes them with writes, in order, and they get no lease" {
	cluster_start 1
	[ "$(post '/v1/keys?ttl=1h' '{"key":"a","data":"1"}' '{"key":"a","type":"delete"}' \
		'{"key":"b","type":"delete","data":""}' '{"key":"b","data":"2"}')" = 200 ]
	raft-dump -J -y data,delete | holds -s 'map([.key, .type, .ttl_ms != null]) ==
		[["a", "data", true], ["a", "delete", false], ["b", "delete", false], ["b", "data", true]]'
	raft-cluster restart 1
	[ "$(raft-dump --latest --format=%k=%d)" = b=2 ]
}

@test "deletions: one cannot be delayed, nor repeat a write's number" {
	cluster_start 1
	[ "$(post '/v1/later?in=1h' '{"key":"a","type":"delete"}')" = 400 ]
	grep 'cannot be delayed' body
	raft-append -J --session=s <<<'{"key":"a","data":""}'
	run -7 raft-append -J --session=s <<<'{"key":"a","type":"delete"}'
	raft-dump --latest -k a
}

@test "deletions: reserved keys need in a batch what they need singly" {
	cluster_start 1
	[ "$(post /v1/keys '{"key":"@lock/a","type":"delete"}')" = 400 ]
	[ "$(post '/v1/keys?reserved=1' '{"key":"@lock/a","type":"delete"}')" = 200 ]
	[ "$(post '/v1/keys?reserved=1' '{"key":"@head","type":"delete"}')" = 400 ]
	raft-append --in=1h never
	[ "$(post /v1/keys "$(raft-dump --latest -J -k '@later/*' | jq -c '{key, type: "delete"}')")" = 200 ]
	prints_nothing raft-dump --latest -k '@later/*'
}

@test "deletions: a client deletes only its own keys, and a reader none" {
	SAFE=1 cluster_start 1
	raft-cert client -q --keys='app/*' "$RAFT_TLS" app
	raft-cert client -q --scope=read "$RAFT_TLS" reader
	raft-append -K= app/a=1 app/b=1 other=1
	printf '{"type":"delete","key":"%s"}\n' app/a other >lines
	run -8 raft-append --tls="$RAFT_TLS/app" -J --all-or-nothing <lines
	run -8 raft-append --tls="$RAFT_TLS/reader" -J <lines
	[ "$(raft-dump --latest --format='%k ')" = 'app/a app/b other ' ]
	sed s,other,app/b, lines | raft-append --tls="$RAFT_TLS/app" -J
	[ "$(raft-dump --latest --format=%k)" = other ]
	raft-dump -J -y delete | holds -s 'map(.by) == ["app", "app"]'
}

# Run the commands of raftkit-troubleshooting(7) that copy the entries of backup.snap.
copy_backup() {
	# shellcheck disable=SC2016 # The backquotes are Markdown's.
	sed -n '/^raft-dump -J -y data,delete SOURCE/,/^```/{ s/SOURCE/backup.snap/; /```/!p }' \
		"$BATS_TEST_DIRNAME/../../man/raftkit-troubleshooting.7.md" | bash -o pipefail
}

@test "extract: the manual's commands copy nothing from a damaged backup" {
	cluster_start 1
	raft-append 'pay 200'
	raft-snapshot save -q -o intact.snap
	LC_ALL=C sed 's/pay 200/pay 900/' intact.snap >backup.snap
	run -9 copy_backup
	[ "$(raft-dump --raw)" = 'pay 200' ]
}

@test "extract: raft-append -J warns of a cluster's own records, and the manual leaves them out" {
	cluster_start 1
	seq 3 | raft-append
	raft-snapshot save -q -o backup.snap
	copy_backup 2>said
	[ ! -s said ]
	[ "$(raft-dump --raw | xargs)" = '1 2 3 1 2 3' ]
	raft-snapshot extract backup.snap | raft-append -J 2>said
	[ "$(grep -c 'record of a cluster is appended as data' said)" -eq 1 ]
}
