#!/usr/bin/env bats
#
# A leader, a follower and a witness survive wrong values in each parameter and field of each
# route. SEED chooses a sample of the values; WHOLE=1 sends all.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	# Without a sanitizer, these make glibc overwrite what is freed.
	export MALLOC_PERTURB_=165 GLIBC_TUNABLES=glibc.malloc.tcache_count=0
}

# Start members that have keys, a session and a snapshot.
start() { # [OPTION...]
	WITNESSED=1 cluster_start 3 "$STEADY" "$@"
	lead_by 1
	seq 50 | raft-append --print=none -k k1 --session=k1
	raft-snapshot save -q -o saved
}

sweep() { # [OPTION...]
	local sample=("--seed=${SEED:-$RANDOM}")
	[ -z "${WHOLE-}" ] || sample=()
	echo "${sample[*]}"
	python3 "$BATS_TEST_DIRNAME/sweep.py" "${sample[@]}" "$@" \
		"$(url_of 1)" "$(url_of 2)" "$(url_of 3)"
}

# The cluster still works. Its members then stop, so that a sanitizer reports their leaks.
check_members() {
	local id pid
	raft-append 'still here'
	for id in 3 2 1; do
		pid=$(<"$RAFT_CLUSTER_DIR/$id.pid")
		[ -e "/proc/$pid/exe" ] # A zombie has none.
		kill "$pid"
		wait_for test ! -e "/proc/$pid/exe"
	done
	run -1 grep -aE -A 30 'Sanitizer|runtime error|Assertion' "$RAFT_CLUSTER_DIR"/*.trace
}

@test "sweep: all routes, with kept and erased entries" {
	start '--keep=logs/*=30d,20GiB'
	repeat_after 7 raft-forget --yes -q --erase "$(raft-append -k k2 erased)"
	repeat_after 7 raft-forget --yes -q --before=30
	sweep
	check_members
}

@test "sweep: the routes for certificates, and those of a limited client" {
	SAFE=1 start
	raft-cert client -q --keys='k*' "$RAFT_TLS" limited >/dev/null
	sweep --only=certificates --tls="$RAFT_TLS/member-1"
	sweep --only=limited --tls="$RAFT_TLS/limited"
	check_members
}

@test "sweep: the routes of a state machine" {
	start --query=cat -- cat
	sweep --only=machine
	check_members
}
