#!/bin/sh
# run-test.sh - run one test file, by its kind, so that it prints TAP
#
# prove hands over a unit test (a program), a bats file, a shell script or a
# scenario (a text file that the runner of scenarios compares). What a test
# says when it fails goes to standard error, too, as prove does not show it.
# So does its last seed, which is all that a test leaves when it aborts.
#
# A test that hangs must not stop all others: after TEST_SECONDS it is ended,
# with all that it started, and has failed. The next test that it would have
# printed is the one that hangs.
#
# Where root may make one, each test has a network of its own, with nothing but
# the loopback device: so no other process takes a port that the test has chosen,
# or that a member will need again. KEEP_NETWORK=1 turns that off.
#
# ONLY_TESTS is a regular expression for the names of the bats tests to run.
#
# TURNS is an empty directory for the tests of one run. They then begin one by one,
# and each waits until the processors have room. Otherwise they starve one another,
# and members miss their time limits. A few always run, as the load may be somebody
# else's.
set -eu

is_crowded() { # MOST_THREADS
	read -r _ _ _ threads _ </proc/loadavg
	[ "${threads%/*}" -gt "$1" ] || return
	set -- "$TURNS"/*
	[ $# -ge 8 ]
}

take_turn() (
	most=$((4 * $(nproc)))
	flock 9
	while is_crowded "$most"; do sleep 0.3; done
	: >"$TURNS/$$"
) 9<"$TURNS"

in_own_network() {
	if [ -z "${KEEP_NETWORK:-}" ] && unshare --net ip link set lo up 2>/dev/null; then
		# shellcheck disable=SC2016 # For that shell.
		set -- unshare --net sh -c 'ip link set lo up && exec "$@"' - "$@"
	fi
	exec timeout -k 10 "${TEST_SECONDS:-3600}" "$@"
}

# The leak check of clang 14 misreads the thread-local data of a library
# from dlopen(3), such as GnuTLS, at one address in 128, and crashes.
export LSAN_OPTIONS="intercept_tls_get_addr=0${LSAN_OPTIONS:+:$LSAN_OPTIONS}"

run() {
	case $1 in
	# To look for leaks takes a program as long as all the rest.
	*.bats)
		set -- env "ASAN_OPTIONS=${BATS_ASAN_OPTIONS:-detect_leaks=0}" \
			bats --tap --print-output-on-failure \
			${ONLY_TESTS:+--filter "$ONLY_TESTS"} "$1"
		;;
	*.sh) set -- sh "$1" ;;
	*.txt) set -- sh tests/scenario/run.sh "$1" ;;
	esac
	in_own_network "$@" &
	trap 'kill "$!"' INT TERM HUP
	rc=0
	wait "$!" || rc=$?
	[ "$rc" -ne 124 ] ||
		printf 'not ok - it took more than %s s\n' "${TEST_SECONDS:-3600}"
	return "$rc"
}

[ $# -eq 1 ] || {
	printf 'usage: run-test.sh FILE\n' >&2
	exit 2
}
# As make exports them.
export RAFTKIT_BIN="${RAFTKIT_BIN:-$PWD/build/plain/bin}"
export RAFTKIT_TESTS="${RAFTKIT_TESTS:-$PWD/build/plain/tests}"

if [ -n "${TURNS:-}" ]; then
	turn=$TURNS/$$
	trap 'rm -f "$turn"' EXIT
	take_turn
	unset TURNS
fi

# The status comes out through 3, as the pipe's is awk's.
exec 4>&1
status=$({
	{
		rc=0
		run "$1" 3>&- 4>&- || rc=$?
		[ "$rc" -eq 0 ] || printf '# exit status %d\n' "$rc"
		printf '%d' "$rc" >&3
	} | awk -v name="${1##*/}" '
		/^(not )?ok/ { failed = /^not/ }
		/^#.* SEED=/ { seed = $0 }
		/^# exit status/ && seed != "" { print name ": " seed >"/dev/stderr" }
		failed { print name ": " $0 >"/dev/stderr" }
		{ print; fflush() }' >&4
} 3>&1)
exit "$status"
