#!/usr/bin/env bats
# A * inside a key: reads select by it, and everything else refuses it.

load helpers

GLOB='logs/*/error'

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

append_logs() {
	raft-append --print=none -K= logs/a/error=1 logs/a/access=x logs/b/error=2 \
		logs/b/old/error=x logs/a/error=3 logs/a/errors=x
}

selects() { # WORDS [ARG...]
	raft-dump -q --raw -k "$GLOB" "${@:2}" >selected && [ "$(xargs <selected)" = "$1" ]
}

@test "globs: a member and its files select alike, also among kept entries" {
	local round source last
	cluster_start 1 '--keep=logs/*=forever'
	append_logs
	last=$(raft-append -k logs/c/error 4)
	for round in whole kept; do
		raft-snapshot save "$round.snap"
		for source in '' "$RAFT_CLUSTER_DIR/1" "$round.snap"; do
			selects '1 2 3 4' ${source:+"$source"}
			selects '2 3 4' -n 3 ${source:+"$source"}
			selects '1 2 3 4' --since=2020-01-01 ${source:+"$source"}
			selects '2 3 4' --latest ${source:+"$source"}
			raft-dump -k "$GLOB" --stats -J ${source:+"$source"} | holds '.entries == 4'
		done
		selects '1 2 3 4' -f -i ":$last"
		selects '1 2 3 4' -f -i ":$last" "$RAFT_CLUSTER_DIR/1"
		[ "$(curl -sS "$RAFT_ENDPOINTS/v1/log?key=$GLOB&raw" | xargs)" = '1 2 3 4' ]
		[ "$(curl -sS "$RAFT_ENDPOINTS/v1/keys?key=$GLOB&raw" | xargs)" = '2 3 4' ]
		repeat_after 7 raft-forget --yes -q -t 0 --before="$(raft-append cut)"
	done
}

@test "globs: a client with some keys sees only its own" {
	SAFE=1 cluster_start 1
	raft-cert -q client "$RAFT_TLS" a --keys='logs/a/*'
	append_logs
	selects '1 3' --tls="$RAFT_TLS/a"
	selects '1 3' --tls="$RAFT_TLS/a" -n 2
	selects 3 --tls="$RAFT_TLS/a" --latest
	run -2 raft-cert client "$RAFT_TLS" b --keys="$GLOB"
	[[ $output == *"such as 'logs/*'"* ]]
}

@test "globs: what cannot use one says what to write" {
	cluster_start 1
	run -125 raft-each -g g --from=now -k "$GLOB" --no-newline -- true
	[[ $output == *"such as 'logs/*'"* ]]
	run -2 raft-node serve --print-config --keep="$GLOB=1d"
	[[ $output == *"such as 'logs/*'"* ]]
	run -2 raft-append --delete -k "$GLOB"
	[[ $output == *'raft-dump --latest'* ]]
	run -2 raft-dump -k 'logs/**/error'
	[[ $output == *'one * for each part'* ]]
	curl -sS "$RAFT_ENDPOINTS/v1/keys?prefix=$GLOB" | grep key=PATTERN
}
