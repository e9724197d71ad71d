#!/bin/sh
# run-test.sh - run one test file, by its kind, so that it prints TAP
#
# The file is a unit test (a program), a bats file, a shell script or a scenario.
# After TEST_SECONDS it is ended, with all that it started, and the exit status is 124.
# ONLY_TESTS is a regular expression for the names of the bats tests to run.
# WITHOUT_FULL=1 leaves out the bats tests that have the tag `full'.
#
# No other process may take a port that a test has chosen, or that a member will need
# again. So where root may make one, each file has a network of its own, with nothing
# but the loopback device, and its own mounts; KEEP_NETWORK=1 turns that off. Otherwise
# the file keeps to the 300 ports from TEST_PORTS on.
set -eu

[ $# -eq 1 ] || {
	printf 'usage: run-test.sh FILE\n' >&2
	exit 2
}
# As make exports them.
export RAFTKIT_BIN="${RAFTKIT_BIN:-$PWD/build/plain/bin}"
export RAFTKIT_TESTS="${RAFTKIT_TESTS:-$PWD/build/plain/tests}"
export LIBRARY_TESTS="${LIBRARY_TESTS:-$RAFTKIT_TESTS/programs/library}"
export RAFTKIT_CC="${RAFTKIT_CC:-cc}"
export RAFT_CONFIG=/dev/null RAFT_SOCKET_DIR=
# Tests compare messages. Besides, loading a locale is a quarter of a short process.
unset LANG LANGUAGE LC_ALL LC_COLLATE LC_CTYPE LC_MESSAGES LC_NUMERIC LC_TIME
# A user's PATH lacks these.
PATH=$PATH:/usr/sbin:/sbin
# The python3 of a version manager takes eight times as long to start as the system's.
case $(command -v python3) in
*/shims/*) [ ! -x /usr/bin/python3 ] || PATH=$(echo "$PATH" | sed 's|[^:]*/shims:||g') ;;
esac

case $1 in
*.bats)
	# To look for leaks takes a program as long as all the rest.
	export ASAN_OPTIONS="${BATS_ASAN_OPTIONS:-detect_leaks=0}"
	set -- bats --tap --print-output-on-failure \
		${WITHOUT_FULL:+--filter-tags '!full'} \
		${ONLY_TESTS:+--filter "$ONLY_TESTS"} "$1"
	;;
*.sh) set -- sh "$1" ;;
*.txt)
	KEEP_NETWORK=1
	set -- sh tests/scenario/run.sh "$1"
	;;
esac
if [ -z "${KEEP_NETWORK:-}" ] && unshare --net --mount ip link set lo up 2>/dev/null; then
	unset TEST_PORTS
	# shellcheck disable=SC2016 # For that shell.
	set -- unshare --net --mount sh -c 'ip link set lo up && exec "$@"' - "$@"
elif [ -n "${TEST_PORTS:-}" ]; then
	export TEST_PORTS_USED="$TMPDIR/ports-used"
	PATH=$(cd "$(dirname "$0")/ports" && pwd):$PATH
fi
exec timeout -k 10 "${TEST_SECONDS:-3600}" "$@" </dev/null
