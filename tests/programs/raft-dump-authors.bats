#!/usr/bin/env bats
# How readers see and select the authors of entries.

load helpers

as() { # NAME ARG...
	raft-append --tls="$RAFT_TLS/$1" --print=none "${@:2}"
}

# One member, and a log in which the entries of alice are far apart.
setup() {
	local name
	cd "$BATS_TEST_TMPDIR" || return
	SAFE=1 cluster_start 1 '--keep=conf=forever'
	dir=$RAFT_CLUSTER_DIR/1
	for name in alice alice2 bob; do raft-cert client -q "$RAFT_TLS" "$name"; done
	as alice a1
	as alice -k conf a2
	as bob -k conf b1
	as alice -k own a3
	seq 300 | as alice2
}

teardown() {
	kill_listed pids
	cluster_stop
}

get() { # PATH [OPTION...]
	curl -sS --cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/cert.pem" \
		--key "$RAFT_TLS/key.pem" "${@:2}" "https://${RAFT_ENDPOINTS#*://}$1"
}

prints() { # WORDS ARG...
	diff <(echo "$1") <(raft-dump -q --format='%u:%d\n' "${@:2}" | paste -sd ' ')
}

@test "raft-dump --by: selects the same from a cluster, a directory and a snapshot" {
	local source first
	first=$(raft-dump --by=alice2 --format='%i\n' | sed -n 1p)
	raft-snapshot save -q -o saved
	wait_for prints alice2:300 -n 1 "$dir"
	for source in "$RAFT_ENDPOINTS" "$dir" saved; do
		prints 'alice:a1 alice:a2 alice:a3' --by=alice "$source"
		prints 'alice:a2 alice:a3' --by=alice -n 2 "$source"
		prints alice:a2 --by=alice -k conf "$source"
		prints alice:a3 --by=alice --latest "$source"
		prints 'alice:a3 alice2:1' --by='alice*' -i ":$first" -n 2 "$source"
		prints '' --by=ali "$source"
		[ "$(raft-dump -J --by=bob "$source" | jq -r .by)" = bob ]
		run -3 raft-dump --by=alice --latest -k conf "$source"
		[[ $output == *'no such entry by alice'* ]]
		run -2 raft-dump --by=$'alice\r' "$source"
		[[ $output == *'printable ASCII'* ]]
	done
	run -2 raft-dump --by=
	run -2 raft-dump --by='*ice'
	run -2 raft-dump --by=alice --meta "$dir"
	[ "$(raft-dump --stats -J --by=alice | jq -s '.[0].entries')" = 3 ]

	# The member selects them, and counts only these.
	[ "$(get '/v1/log?by=alice&limit=3' | jq -j '.by, .data')" = alicea1alicea2alicea3 ]
	[ "$(get '/v1/keys?by=bob' | jq -j '.by, .key')" = bobconf ]
	[ "$(get '/v1/log?by=' | jq .status)" = 400 ]
	get /v1/keys/conf -i | grep -Fix $'Raft-Author: bob\r'

	# What outlives the forgotten part of the log keeps its author.
	raft-forget --yes -q --before="$(raft-append last)"
	prints alice:a2 --by=alice -k conf
	prints alice:a3 --by=alice --latest
	wait_for prints alice:a3 --by=alice --latest "$dir"
}

@test "raft-dump --by: follows a cluster and a directory" {
	local source n=0
	wait_for prints alice2:300 -n 1 "$dir"
	for source in "$RAFT_ENDPOINTS" "$dir"; do
		raft-dump -f -n 1 --by=alice --raw "$source" >"out$((n + 1))" 3>&- &
		echo $! >>pids
		raft-dump -f --latest --by=alice --raw "$source" >"out$((n + 2))" 3>&- &
		echo $! >>pids
		n=$((n + 2))
	done
	for n in 1 2 3 4; do wait_for grep a3 "out$n"; done
	as bob -k own b2
	as alice -k conf a4
	for n in 1 2 3 4; do
		wait_for grep a4 "out$n"
		[ "$(<"out$n")" = $'a3\na4' ]
	done
}

@test "raft-dump: a terminal shows the author, the fixed columns do not, and --diff compares it" {
	run -0 script -qec 'stty cols 80; raft-dump --by=bob' /dev/null </dev/null
	[[ ${lines[0]} == *' AUTHOR SIZE KEY  DATA'* ]]
	[[ ${lines[1]} == *'Z bob       2 conf b1'* ]]
	run -0 raft-dump --by=bob
	[ "${lines[0]}" = '   INDEX  TERM TYPE      TIME                        SIZE DATA' ]
	[[ ${lines[1]} =~ \ data:conf\ [^\ ]+Z\ +2\ b1$ ]]

	raft-dump -J --all >one
	sed 's/"by":"bob"/"by":"bob@web1"/' one >other
	prints bob@web1:b1 --by=bob other
	prints bob@web1:b1 --by=bob@web1 other
	prints '' --by=bob@web other
	run -9 raft-dump --diff one other
	[[ $output == *"the authors differ: 'bob' and 'bob@web1'"* ]]
}

@test "raft-each: a job gets the author of its entry, also after --retry" {
	# shellcheck disable=SC2016 # For that shell.
	local job=(sh -c 'echo "$RAFT_AUTHOR" >>authors; [ "$RAFT_AUTHOR" = alice ]')
	run raft-each -k conf -g g --drain --tries=1 --no-newline -- "${job[@]}"
	raft-each -g g --retry
	run raft-each -k conf -g g --drain --tries=1 --no-newline -- "${job[@]}"
	raft-each --latest -k own --drain -- "${job[@]}"
	[ "$(paste -sd ' ' authors)" = 'alice bob bob alice' ]
}

@test "raft-each: data that a client has put among the failed jobs get no author, and no key outside -k" {
	# shellcheck disable=SC2016 # For that shell.
	local job=(sh -c 'echo "$RAFT_AUTHOR:$RAFT_KEY:$(cat)"') conf own
	put() { # KEY DATA
		get "/v1/keys/$1?reserved=1" -f -X PUT -d "$2"
	}
	record() { # INDEX KEY
		put "@each-job/g/$1" $'status 1 failed=1 lost=0 stopped=0 retry=0 time=1\n\n\n'"$2"
	}
	retried() {
		raft-each -g g --retry
		raft-each -k conf -g g --drain --no-newline -- "${job[@]}" | xargs
	}
	lift_guard
	raft-cluster restart 1
	conf=$(raft-dump -k conf --by=alice --format=%i) own=$(raft-dump -k own --format=%i)
	expect_status 1 raft-each -k conf -g g --drain --no-newline -- false
	# Other data than the original's, and an original that is no job.
	as alice2 -k "g/failed/$conf" forged
	as alice2 -k "g/failed/$own" a3
	record "$own" own
	[ "$(raft-each -g g --failed -J | jq -r .key | xargs)" = 'conf conf null' ]
	[ "$(retried)" = ':conf:forged bob:conf:b1 ::a3' ]
	put "@each-retry/g/$own" forged
	[ "$(retried)" = ::forged ]
	[ "$(raft-dump -k '@each-job/*' --raw | grep -cx own)" = 1 ]

	raft-forget --yes -q --before="$((own + 1))"
	as alice2 -k "g/failed/$own" forged
	record "$own" own
	[ "$(raft-each -g g --failed -J | jq -r .key)" = null ]
	[ "$(retried)" = ::forged ]
}

@test "raft-each: a batch has an author only if all its entries have the same" {
	# shellcheck disable=SC2016 # For that shell.
	local job=(sh -c 'echo "$RAFT_AUTHOR:$(xargs)"')
	as bob -k conf b2 b3
	run -0 raft-each -k conf -g g --drain --batch=2 -- "${job[@]}"
	[ "$output" = $':a2 b1\nbob:b2 b3' ]
}

@test "raft-dump: on a terminal long data get half of the width, and a cut is marked" {
	on_terminal() { # COLUMNS
		script -qec "stty cols $1 -onlcr; raft-dump -n 1" /dev/null </dev/null
	}
	as bob "$(printf %0100d 0)"
	run -0 on_terminal 200
	[[ ${lines[0]} =~ ^INDEX\ TERM\ TYPE\ TIME\ +AUTHOR\ SIZE\ DATA$ ]]
	[[ ${lines[1]} =~ \ 0{100}$ ]]
	run -0 on_terminal 80
	[[ ${lines[0]} =~ ^INDEX\ TYPE\ TIME\ +DATA$ ]]
	[[ ${lines[1]} =~ ^.{36}0{43}…$ ]]
	run -0 on_terminal 40
	[[ ${lines[1]} =~ ^.{6}0{33}…$ ]]
	# A pipe gets everything.
	raft-dump -n 1 | grep -E ' 100 0{100}$'
}
