#!/usr/bin/env bats
# The short recipes for queues of raftkit-recipes(7).
# shellcheck disable=SC2016,SC2030,SC2031 # The hosts expand these; each test has its RECIPE.

load hosts

setup() {
	hosts_start
}

put_program() { # HOST NAME COMMANDS
	printf '#!/bin/sh\n%s\n' "$3" | on "$1" "install /dev/stdin /usr/local/bin/$2"
}

start_worker() { # HOST NAME
	put_file "/usr/local/bin/$2" "$1"
	on "$1" "$2 >/var/log/$2.service.log 2>&1 &"
}

has_runs() { # COUNT
	[ "$(wc -l <"$MNT/runs")" -eq "$1" ]
}

@test "queues: a job is queued once while it waits, and is retried without its key" {
	export RECIPE='A job that is queued only once'
	local first second
	first=$(follow --if=0)
	run -7 follow --if=0
	put_program host2 render '[ -e failed ] || { touch failed; exit 1; }
		echo "$RAFT_INDEX $(cat)" >>/mnt/runs'
	start_worker host2 render-worker
	wait_for has_runs 1
	second=$(follow --if=0)
	wait_for has_runs 2
	[ "$(xargs <"$MNT/runs")" = "$first home $second home" ]
}

@test "queues: all hosts together make at most two calls a second" {
	export RECIPE='A rate limit for all hosts'
	local host
	for host in host{1,2,3}; do
		put_program "$host" call-api 'echo "$(date +%s.%N) $(cat)" >>/mnt/runs'
		start_worker "$host" api-worker
	done
	on host1 'seq 6 | raft-append -k calls'
	wait_for has_runs 6
	[ "$(cut -d ' ' -f 2 "$MNT/runs" | sort | xargs)" = '1 2 3 4 5 6' ]
	sort -n "$MNT/runs" | awk '{ at[NR] = $1 } NR > 2 && $1 - at[NR - 2] < 1 { exit 1 }'
}

has_results() { # COUNT
	[ "$(on host1 "raft-dump -q --latest -k 'result/*' -J" | wc -l)" -eq "$1" ]
}

@test "queues: the caller gets the result of its own job, or fails" {
	export RECIPE='A result for the caller'
	local began=$SECONDS
	run -1 on host1 "$(block 1001 | sed 's/^host1# //; s/1001/6/; s/5m/0.1/')"
	start_worker host2 factor-worker
	run -0 follow 1001
	[ "$output" = '1001: 7 11 13' ]
	run -0 on host1 "$(block 1001 | sed 's/^host1# //; s/1001/15/; s/-k numbers/& --in=1s/')"
	[ "$output" = '15: 3 5' ]
	# The results have ended the waits, and not the time limit.
	[ $((SECONDS - began)) -lt 300 ]
	# Only that of the caller who gave up is left.
	has_results 1
}

@test "queues: an hour's results that nobody has fetched are deleted when they are old" {
	export RECIPE='A result for the caller'
	put_file /etc/cron.d/results host2 host3
	put_file /usr/local/bin/sweep-results host2 host3
	on host1 "seq -f 'result/%g=x' 50000 | raft-append -K= --print=none; raft-append -k results/own x"
	prints_nothing cron_runs host2 /etc/cron.d/results
	has_results 50000
	on host3 'sed -i "s/now - 3600/now + 1/" /usr/local/bin/sweep-results
		sed -i "s/ results / --force results /" /etc/cron.d/results'
	prints_nothing cron_runs host3 /etc/cron.d/results
	has_results 0
	on host1 'raft-dump --latest -k results/own'
}

with_tasks() { # HOST COMMAND
	on "$1" "cd /srv/tasks; export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$SOURCES/lib/python \
		LD_LIBRARY_PATH=$RAFTKIT_BIN/../lib; $2"
}

@test "queues: functions run as jobs, also later, and within their time limit" {
	export RECIPE='Functions as jobs'
	put_file /srv/tasks/tasks.py host1 host2
	on host2 "sed -i 's/^FUNCTIONS = {/&\"sleep\": time.sleep, \"sh\": os.system, /' /srv/tasks/tasks.py"
	put_file /etc/systemd/system/tasks.service host2
	on host2 "sed -i 's/backoff=10s/backoff=10ms/; /^.Service/a Environment=PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$SOURCES/lib/python \
		LD_LIBRARY_PATH=$RAFTKIT_BIN/../lib' /etc/systemd/system/tasks.service && systemctl start tasks"
	[ "$(block uuid4 | with_tasks host1 /usr/bin/python3)" = 42 ]
	with_tasks host1 /usr/bin/python3 <<-'END'
		import raftkit, tasks
		tasks.submit("later", "area", "ab", 2, delay=1)
		assert raftkit.cancel(tasks.submit("never", "area", 1, 1, delay=600))
		tasks.submit("hangs", "sleep", 3600, limit=0.5)
		assert tasks.result("later") == "abab"
		try:
		    tasks.result("hangs")
		    exit("it has a result")
		except RuntimeError as error:
		    assert error.args[0] == "signal 14"
	END
	with_tasks host1 '/usr/bin/python3 -c "import raftkit; exit(raftkit.queues()[\"tasks\"].failed != 1)"'
	has_results 0
	# A stop lets the running job finish.
	with_tasks host1 /usr/bin/python3 <<<'import tasks; tasks.submit("last", "sh", "touch /mnt/runs; sleep 2")'
	wait_for test -e "$MNT/runs"
	on host2 'systemctl stop tasks'
	[ "$(on host1 'raft-dump --latest -k result/last --raw')" = 0 ]
}
