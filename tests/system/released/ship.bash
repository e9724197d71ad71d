# ship.bash - raft-ship goes on with the states in ship.tar.xz
#
# For `load`. The archive has:
#
#   alone        a sole voter with the lines that were shipped; it was killed
#   CASE         what was in /var/log: the logs, and their states in `state'. The keys of the lines
#                begin with CASE. Each test says what the release did there
#   CASE.stamps  the inodes and times of these files, for thaw.py

load sample

setup() {
	needs_namespaces
	unpack ship
	serve_alone alone
}

teardown() {
	cd "$BATS_TEST_TMPDIR" || return
	kill_members
}

enter() { # CASE
	key=$1
	cd "$BATS_TEST_TMPDIR/$1" && thaw "../$1.stamps" state
}

# A state has the paths of its files, so raft-ship must find them where they were.
ship() { # ARG...
	unshare --map-root-user --mount sh -c 'mount --bind . /var/log && cd /var/log &&
		exec raft-ship --state=state "$@"' sh -k "$key" "$@"
}

# The times of files advance in steps. Wait until they are later than all so far.
next_moment() {
	local now
	now=$(date +%s.%N)
	wait_for sh -c "touch clock && find clock -newermt @$now | grep ."
}
