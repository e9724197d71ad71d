#!/usr/bin/env bats

# What 0.8.0 wrote. In 0.8.0.tar.xz:
#
#   alone            a sole voter with the lines that were shipped; it was killed. It has four
#                    failed runs of raft-once, and three groups:
#                      slow     runs a job whose record says `ran='
#                      stuck    runs the fourth try of a retried job, whose record says `held'
#                      refused  has a job that --no-retry-on set aside
#                    The workers were killed. Their leases begin anew with the member, for an hour
#   logs             files that were in /var/log
#   ship             their states and the roster, from one raft-ship --many
#   kept             a sole voter whose history was thinned twice; it was killed
#   backup.snap.zst  a backup of `kept'
#   expected         the runs, the queues in /v1/work, and the entries of audit/*

load sample

# With so large a size, retention removes nothing more during a test.
RULES=('--keep=audit/*=forever' '--keep=logs/*=forever,1GiB')
AUDIT=a1,b1,o1,a2,b2,o2,a3,b3,o3

setup() {
	unpack 0.8.0
}

data_at() { # PATH [CURL-OPTION...]
	get "$@" | jq -r .data | paste -sd ,
}

# A state has the paths of its files, so raft-ship must find them where they were.
ship_many() { # [OPTION...]
	unshare --map-root-user --mount sh -c 'mount --bind logs /var/log &&
		exec raft-ship --many -k logs/host1 --state=ship "$@" "/var/log/**/*.log"' sh "$@"
}

@test "0.8.0: the roster and the states of raft-ship --many go on" {
	local name names=(new/brief top web/{ended,late,shop/deep})
	needs_namespaces
	serve_alone alone
	echo 3 | tee -a logs/{top,web/shop/deep,web/debug,web/ended,private/secret}.log
	# The pattern no longer finds this log, which has a line left.
	mv logs/web/ended.log logs/web/ended.log.1
	# Only the roster tells that these archives are not from before the first run.
	seq 2 | gzip >logs/web/late.log.1.gz
	echo 3 >logs/web/late.log
	mkdir logs/new
	seq 3 | gzip >logs/new/brief.log.1.gz
	ship_many --exclude='*debug.log' --exclude=/var/log/private
	raft-dump -k 'logs/*' --format='%k\n' | sort -u >keys
	printf 'logs/host1/%s.log\n' "${names[@]}" | diff - keys
	ship_many
	for name in "${names[@]}" private/secret web/debug; do
		[ "$(lines_of "logs/host1/$name.log")" = 1,2,3 ]
	done
}

@test "0.8.0: the messages of failed runs are read, and new ones are stored as they were" {
	serve_alone alone
	prints_as_it_did runs 0 raft-once --list -J
	prints_as_it_did runs 0 eval 'get /v1/work | jq -c ".jobs[]"'
	run -2 raft-once --check awkward
	[[ ${#lines[@]} -eq 1 && $output == *'grüß dich'* && $output != *'|'* ]]
	run -1 --separate-stderr raft-status --work
	[[ $stderr == *'no such host'* && $output != *'no such host'* ]]
	run -7 raft-once --message new -- sh -c 'echo "a b=%" >&2; exit 7'
	[[ $(lines_of @once/new --latest) == *' message=a%20b%3D%25' ]]
}

take_over() { # GROUP
	end_leases "$1" && raft-each -q -g "$1" -k "$1" --tries=9 --drain -- cat
}

@test "0.8.0: the jobs that its workers have recorded are shown, and taken over" {
	local fields='{name, claims: [.claims[] | {index, last, pid}], last_failed}'
	serve_alone alone
	get /v1/work | jq -Sc ".queues[] | $fields" | diff <(jq -Sc "$fields" expected/queues) -
	run -1 raft-status --work --plugin
	[ "$(take_over slow)" = first ]
	[ "$(take_over stuck)" = again ]
	raft-each -g refused --retry
	expect_status 1 raft-each -q -g refused -k refused --tries=9 --no-retry-on=64,65 --drain -- \
		sh -c 'cat >>tries; exit 65'
	[ "$(<tries)" = bad ]
	raft-each -g refused --failed -J | holds -s 'length == 1'
}

@test "0.8.0: kept entries are read from a directory and over HTTP" {
	local first second
	prints_as_it_did audit 0 raft-dump -J -k 'audit/*' kept
	serve_alone kept "${RULES[@]}"
	first=$(get '/v1/log?limit=1' -D - -o body | tr -d '\r' | sed -n 's/^Raft-First: //p')
	second=$(jq -r 'select(.data == "b1").index' expected/audit)
	prints_as_it_did audit 0 get '/v1/log?key=audit/*'
	[ "$(data_at '/v1/log?limit=8')" = a1,b1,o1,n1,a2,b2,o2,n2 ]
	[ "$(data_at '/v1/log?key=audit/a/in&from=-99999')" = a1,a2,a3 ]
	[ "$(get "/v1/log/$second")" = b1 ]
	[ "$(http_status "/v1/log?from=$second")" = 410 ]
	[ "$(data_at "/v1/log?from=$second&limit=3&kept=$first" -D headers)" = b1,o1,n1 ]
	grep '^Raft-Kept: 1' headers
	[ "$(http_status "/v1/log?from=$second&kept=$((first - 1))")" = 410 ]
	[ "$(data_at "/v1/log?from=$second&key=audit/b/in")" = b1,b2,b3 ]
	[ "$(lines_of audit/b/in -i "$second:")" = b1,b2,b3 ]
	[ "$(http_status "/v1/log?from=$second&key=logs/quiet")" = 410 ]
	[ "$(data_at '/v1/log?key=audit/a/in' -H 'Raft-Wait-Ms: 9000')" = a3 ]
	[ "$(data_at '/v1/log?key=audit/a/in&kept=0' -H 'Raft-Wait-Ms: 9000')" = a1,a2,a3 ]
}

@test "0.8.0: raft-forget counts and spares what the rules keep" {
	local last
	serve_alone kept "${RULES[@]}"
	last=$(raft-append -k logs/quiet l4)
	raft-forget -n -J --before="$last" | holds '.spared >= 4'
	get '/v1/forget?dry_run=1' -d "{\"before_index\":$last,\"count_from\":1}" |
		holds '.counted > 1 and .spared >= 0'
	raft-forget --yes --before="$last"
	[ "$(lines_of logs/quiet)" = l4 ]
	[ "$(raft-dump -q --raw | grep '^n' | paste -sd ,)" = n1,n2,n3 ]
	[ "$(data_at '/v1/log?key=audit/*')" = "$AUDIT" ]
}

@test "0.8.0: a * matches within a key" {
	[ "$(lines_of 'audit/*/in' kept)" = a1,b1,a2,b2,a3,b3 ]
	serve_alone kept "${RULES[@]}"
	[ "$(lines_of 'audit/*/in')" = a1,b1,a2,b2,a3,b3 ]
	[ "$(lines_of 'audit/b/o*d/in')" = o1,o2,o3 ]
	[ "$(lines_of '*/b/*')" = b1,o1,b2,o2,b3,o3 ]
	[ "$(lines_of 'audit/*/in' --latest)" = a3,b3 ]
	[ "$(data_at '/v1/keys?key=audit/*/in')" = a3,b3 ]
	raft-once j -- true
	prints_nothing raft-dump -q --raw -k '*/j'
}

@test "0.8.0: a compressed backup with kept entries is read and restored" {
	prints_as_it_did audit 0 raft-dump -J -k 'audit/*' backup.snap.zst
	[ "$(lines_of 'audit/*' --latest backup.snap.zst)" = a3,b3,o3 ]
	[ "$(raft-dump -q --raw -i "$(jq -s '.[0].index' expected/audit)" backup.snap.zst)" = a1 ]
	raft-dump --diff backup.snap.zst kept
	zstd -qdc backup.snap.zst | sed 's/"data":"n3"/"data":"N3"/' >damaged.snap
	run -9 raft-dump --raw damaged.snap
	raft-snapshot restore backup.snap.zst -D restored --id=1 --members="1=$(address_of 1)"
	serve_alone restored "${RULES[@]}"
	[ "$(data_at '/v1/log?key=audit/*')" = "$AUDIT" ]
}
