# each.bash - start workers of raft-each, and see what their commands have done

# Commands write here; each line in one write, so that lines stay whole.
setup() {
	export OUT=$BATS_TEST_TMPDIR/out
	: >"$OUT"
}

# Run a worker in the background, and set `worker` to its process.
start_worker() { # ARGUMENT...
	raft-each "$@" 3>&- &
	# shellcheck disable=SC2034 # For the tests.
	worker=$!
}

# Whether the numbers 1 to N are all in $OUT.
all_done() { # N
	sort -nu "$OUT" | cmp - <(seq "$1")
}
