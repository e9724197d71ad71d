#!/usr/bin/env bats
# The module for Patroni against real members, without PostgreSQL; the cases are in
# test_module.py. With PATRONI_SOURCE it uses that version of Patroni.

load ../../programs/helpers

cases_pass() { # CLASS
	# shellcheck disable=SC2046 # A word for each variable.
	export $(sh "$BATS_TEST_DIRNAME/paths.sh" "${PG_ROOT:-}")
	cd "$BATS_TEST_TMPDIR" || return
	PYTHONPATH=${PATRONI_SOURCE:+$PATRONI_SOURCE:}$PYTHONPATH RAFT_CONFIG='' \
		/usr/bin/python3 -B "$BATS_TEST_DIRNAME/test_module.py" "$1"
}

@test "patroni: lost, late and missing replies give the lock to one host at most" {
	# shellcheck disable=SC2086 # Words.
	cluster_start 3 $STEADY
	cases_pass Faults
}

@test "patroni: settings, certificates and tokens work as for the programs" {
	SAFE=1 cluster_start 1
	raft-cert client -q "$RAFT_TLS" patroni
	raft-cert client -q --keys='service/*' "$RAFT_TLS" limited
	raft-cert token -q "$RAFT_TLS" bearer >"$BATS_TEST_TMPDIR/token"
	cp "$RAFT_TLS/tokens" "$RAFT_TLS/member-1"
	raft-cluster kill all
	raft-cluster restart all
	cases_pass Settings
}
