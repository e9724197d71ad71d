#!/usr/bin/env bats
# A web application under gunicorn queues tasks, and waits for their results.

load ../../programs/library/examples

@test "gunicorn: forked processes with threads each get their own results" {
	local calls=$ROOT/tests/programs/library port worker server
	cluster_start 3
	port=$(free_port)
	python3 "$calls/task_calls.py" worker 3>&- &
	worker=$!
	# The application has used the cluster before gunicorn forks.
	ENQUEUES_EARLY=1 "$GUNICORN" --preload --workers=3 --threads=4 --pythonpath="$calls" \
		--bind="127.0.0.1:$port" task_calls:application 3>&- &
	server=$!
	wait_for curl -fs "127.0.0.1:$port/0"
	curl -fsS --parallel --parallel-max 12 -o 'reply.#1' "127.0.0.1:$port/[1-200]"
	cat reply.{1..200} | cmp - <(seq 2 201)
	kill "$server" "$worker"
	wait "$server" "$worker"
}
