#!/usr/bin/env bats

# What 0.9.0 wrote, with a clock of November 2023: every wait has long passed its limit.
# In 0.9.0.tar.xz:
#
#   alone            a sole voter with the lines that were shipped; it was killed. It has the runs
#                    `fine', `failed', `late', and `again', whose record says `failing='. Its groups:
#                      plain    has noted a success and has a job left, as have the next four
#                      daily    has --warn-after=26h
#                      patient  has --warn-after=0
#                      reset    had a limit, which was taken back
#                      resumed  was paused
#                      broken   has a failed job
#                      missing  could not start its command
#                      down     retries three jobs, whose records say `setback'. Its worker was
#                               killed, and the lease begins anew with the member, for an hour
#   logs             files that were in /var/log; web-2 is a log of its own, and wtmp is binary
#   ship             their states and the rosters, from one raft-ship --many
#   kept             a sole voter whose history was thinned twice; it was killed
#   backup.snap.zst  a backup of `kept'
#   expected         the problems in /v1/work, the entries of audit/*, and the cut of `kept'

load sample

# With so large a size, retention removes nothing more during a test.
RULES=('--keep=audit/*=forever' '--keep=logs/*=forever,1GiB')

setup() {
	unpack 0.9.0
}

# Whether the job or queue NAME in /v1/work passes the filter, in which `kinds' lists its problems.
row_holds() { # NAME JQ-FILTER
	get /v1/work | holds "def kinds: [.problems[].kind];
		(.jobs[], .queues[]) | select(.name == \"$1\") | $2"
}

header_of() { # NAME PATH
	get "$2" -D - -o body | tr -d '\r' | sed -n "s/^$1: //p"
}

write_log() { # NAME FIRST LAST
	seq -f "12:00:00 $1 %g" "$2" "$3" >>"logs/$1"
}

# A state has the paths of its files, so raft-ship must find them where they were.
ship_many() {
	unshare --map-root-user --mount sh -c 'mount --bind logs /var/log && exec raft-ship --many \
		-k logs/host1 --state=ship "/var/log/*.log" "/var/log/web*" "/var/log/*tmp"'
}

@test "0.9.0: the rosters and the states of raft-ship --many go on" {
	local name names=(app.log moved.log site.log web web-2)
	needs_namespaces
	serve_alone alone
	write_log web 35 40
	write_log web-2 35 40
	# A rotation into logrotate's olddir, and one with compression.
	write_log app.log 31 35
	mkdir logs/old
	mv logs/app.log logs/old/app.log.1
	write_log app.log 36 40
	write_log site.log 31 35
	gzip <logs/site.log >logs/site.log.1.gz
	rm logs/site.log
	write_log site.log 36 40
	ship_many
	write_log moved.log 31 40
	mv logs/moved.log logs/renamed.log
	ship_many
	raft-dump -k 'logs/*' --format='%k\n' | LC_ALL=C sort -u >keys
	printf 'logs/host1/%s\n' "${names[@]}" | diff - keys
	for name in "${names[@]}"; do
		[ "$(lines_of "logs/host1/$name")" = "$(seq -s , -f "12:00:00 $name %g" 40)" ]
	done
}

@test "0.9.0: its jobs and queues have the same problems" {
	serve_judged alone
	# The group `down' is stalled, and no outage, as its old worker cannot go on.
	get /v1/work | command jq -c '(.jobs[], .queues[]) | {name, warn_after_ms, unstarted: .unstarted.host,
		problems: [.problems[] | {kind, limit_ms}]}' |
		diff <(sed 's/"outage","limit_ms":null/"stalled","limit_ms":3600000/' expected/verdicts) -
	run -1 raft-status -q --work -J
	holds 'select(.name == "down").problems[0].kind == "stalled"' <<<"$output"
	row_holds down '.problems[0].message == "connection refused"'
	row_holds daily '.problems[0].since | startswith("2023-11-14")'
	row_holds broken '.problems[0].advice[0] | [.purpose, .command | type] == ["string", "string"]'
	raft-status -q --metrics=.
	cat raftkit-work-*.prom >metrics
	grep '^raftkit_queue_problem{.*name="down",kind="stalled"} 1$' metrics
	grep '^raftkit_queue_problem{.*name="down",kind="outage"} 0$' metrics
	grep '^raftkit_queue_problem{.*name="patient",kind="backlog"} 0$' metrics
	grep '^raftkit_job_problem{.*name="failed",kind="failed"} 1$' metrics
	grep '^raftkit_job_problem{.*name="late",kind="overdue"} 1$' metrics
	grep '^raftkit_job_problem{.*name="fine",kind="failed"} 0$' metrics
	grep -E '^raftkit_queue_oldest_job_age_seconds\{.*name="plain"\} [0-9]{8}' metrics
	grep '^raftkit_queue_oldest_job_age_seconds{.*name="broken"} 0$' metrics
}

@test "0.9.0: jobs that had a setback, or could not be started, are taken over" {
	serve_judged alone
	end_leases down
	raft-each -q -g down -k down --tries=99 --backoff=1s --newline --drain -- cat >taken
	[ "$(sort taken | paste -sd ,)" = 1,2,3 ]
	[ "$(raft-each -q -g missing -k missing --drain -- cat)" = job ]
	wait_for row_holds down 'kinds == []'
	wait_for row_holds missing 'kinds == []'
}

@test "0.9.0: the limits of its groups are read, and new ones are stored as they were" {
	serve_judged alone
	raft-each -g daily -k daily --drain -- true
	row_holds daily '.warn_after_ms == 93600000'
	raft-each -g plain --warn-after=90m
	[ "$(lines_of @each-job/plain/warn-after --latest)" = 5400000 ]
	row_holds plain '.problems[0] | .kind == "backlog" and .limit_ms == 5400000'
	raft-each -g down --warn-after=0
	row_holds down 'kinds == []'
	raft-each -g patient --warn-after=default
	row_holds patient '.warn_after_ms == null and kinds == ["stalled"]'
	raft-each -g daily --remove
	prints_nothing raft-dump -q --latest -k '@each-job/daily/*'
}

@test "0.9.0: raft-status --fields prints the same columns and escapes" {
	serve_judged alone
	[ "$(raft-status --fields=id,status.role,voter,witness)" = $'1\tleader\ttrue\t-' ]
	[ "$(raft-status --groups --fields=group | grep -cx '[a-z]*')" -eq 8 ]
	run -7 raft-once --message two -- sh -c 'printf "a\\\\b\nc\n" >&2; exit 7'
	run -1 raft-status -q --work --fields=name,problems.0.kind,workers
	grep -Fx $'broken\tfailed\t[]' <<<"$output"
	run -1 raft-status -q --work --fields=name,message
	grep -Fx $'two\t''a\\b\nc' <<<"$output"
}

reads_kept() { # SOURCE
	local cut from
	cut=$(<expected/cut) from=$(jq -s '.[1].index' expected/audit)
	prints_as_it_did audit 0 raft-dump -J -k 'audit/*' "$1"
	run -3 raft-dump -i "$from:" "$1"
	run -3 raft-dump -i "$from:" --kept=$((cut - 1)) "$1"
	raft-dump -q --raw -i "$from:" --kept="$cut" "$1" >entries
	[ "$(grep -o '[ab][1-3]' entries | paste -sd ,)" = b1,a2,b2,a3,b3 ]
}

@test "0.9.0: raft-dump --kept reads a directory, a backup and a cluster" {
	reads_kept kept
	reads_kept backup.snap.zst
	serve_alone kept "${RULES[@]}"
	reads_kept "http://$RAFT_ENDPOINTS"
	[ "$(header_of Raft-Kept-Ranges '/v1/log?limit=1&kept=0')" = 1 ]
	prints_nothing get "/v1/log?key=audit/*&to=$(($(<expected/cut) - 1))&kept=0&unprotected=1"
	[ "$(http_status '/v1/keys/@kept?reserved=1' -X DELETE)" = 400 ]
}

@test "0.9.0: a part of a damaged backup is printed, with status 9" {
	zstd -qdc backup.snap.zst | sed 's/"data":"a3"/"data":"A3"/' >damaged.snap
	run -9 --separate-stderr raft-dump -q --raw -k audit/a -n 1 damaged.snap
	[ "$output" = A3 ]
}

@test "0.9.0: a stray delay is refused" {
	serve_alone alone
	[ "$(http_status '/v1/log?in=1h' -d x)" = 400 ]
	[ "$(http_status '/v1/keys/a?at=2099-01-01T00:00:00Z' -X PUT -d x)" = 400 ]
}
