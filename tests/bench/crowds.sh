#!/bin/sh
# crowds.sh - bring the queue g into states with many jobs and clients; for busy.sh and tests
#
# The cluster of the environment has no certificates. Files go to the current directory.

# Print the first line of the reply.
post_to_queue() { # PATH [BODY]
	curl -fsS -m 300 --retry 9 --data-binary "${2-}" -o reply "${RAFT_ENDPOINTS%%,*}/v1/$1" &&
		head -n 1 reply
}

join_queue() { # HOST TRIES
	post_to_queue "workers/g?key=jobs&tries=$2&backoff=1h&ttl=1h&host=$1" | jq -nr 'input.worker // error("no worker")'
}

# Report the last claim, and get the next one. `claim' is 0 if there is none.
take_jobs() { # WORKER MOST END
	claim=$(post_to_queue "take/g?worker=$1&most=$2" \
		"{\"claim\":${claim:-0},\"index\":1,\"last\":999999999,\"end\":\"$3\",\"number\":1}" |
		jq -n 'input.claim // error("no claim")')
}

fail_jobs() { # COUNT END
	seq "$1" | raft-append -k jobs -t 300s --print=none
	first=$(join_queue first 2)
	while take_jobs "$first" 1000 "$2" && [ "$claim" != 0 ]; do :; done
	post_to_queue "take/g?worker=$first&leave" >/dev/null
}

# Make so many jobs due for their last try. The process $idle has so many workers, whose host
# counts as failing, so only the worker $sound gets those jobs.
make_last_tries() { # JOBS WORKERS
	fail_jobs "$1" status
	raft-append -k jobs --print=none last
	raft-each -q -g g -k jobs --tries=2 --backoff=1h --ttl=5m -j "$2" -- false 2>/dev/null 3>&- &
	# shellcheck disable=SC2034 # For the caller.
	idle=$!
	until raft-status --work -t 60s | grep -q "failing: .* x$2"; do
		kill -0 $! && sleep 0.2 || return
	done
	sound=$(join_queue sound 2)
	raft-each -q -g g --pause
	raft-each -q -g g -t 300s --waiting --retry
	raft-each -q -g g --resume
}

succeed_singly() { # COUNT
	for _ in $(seq "$1"); do take_jobs "$sound" 1 'done'; done
}

put_other_keys() { # COUNT
	curl -fsS -X PUT -d x "${RAFT_ENDPOINTS%%,*}/v1/keys/other#[1-$1]" >/dev/null
}
