#!/bin/sh
# soak.sh - crash on and on, with other seeds: soak.sh SECONDS SEED
#
# Two thirds of the time for states after a power cut, the rest for flipped
# bits and for cuts of real file systems, as far as it goes. One seed in four lets
# calls fail and kills real members instead. Builds nothing.
set -eu

[ $# -eq 2 ] || {
	echo 'usage: soak.sh SECONDS SEED' >&2
	exit 2
}
seconds=$1 seed=$2
here=$(dirname "$0")
B=${B:-build/plain}
export RAFTKIT_BIN="${RAFTKIT_BIN:-$B/bin}"
export RAFTKIT_TESTS="${RAFTKIT_TESTS:-$B/tests}"
began=$(date +%s)
n=0

said=$(mktemp)
trap 'rm -f "$said"' EXIT

# Each prints its own plan; they become one here, each one test.
part() { # NAME COMMAND...
	name=$1
	n=$((n + 1))
	shift
	if "$@" >"$said" 2>&1; then
		echo "ok $n - $name"
		grep '^# tally' "$said" || true
	else
		echo "not ok $n - $name"
		grep -v '^ok\|^1\.\.' "$said" | sed 's/^\([^#]\)/# \1/'
		exit 1
	fi
}

if [ $((seed % 4)) -eq 0 ]; then
	part "failing calls in the life of seed $seed" env SEED="$seed" \
		"$RAFTKIT_TESTS/crash-faults"
	part "kills in the life of seed $seed" env SEED="$seed" sh "$here/kills.sh"
	part "acknowledgements wait for syncs" sh "$here/gates.sh"
	part "kills of members with seed $seed" env SEED=$((seed % 32768)) \
		sh "$here/../../tools/run-test.sh" "$here/members.bats"
	echo "1..$n"
	exit 0
fi
part "states from seed $seed on" env SEED="$seed" STATES=1000000000 \
	LIMIT=$((seconds * 2 / 3)) "$RAFTKIT_TESTS/crash-states"
part "cuts from seed $seed on" env SEED="$seed" COUNT=100000 \
	LIMIT=$((seconds / 6)) sh "$here/cuts.sh"
while [ $(($(date +%s) - began)) -lt "$seconds" ]; do
	part "flips in the directory of seed $seed" env SEED="$seed" \
		"$RAFTKIT_TESTS/crash-flips"
	seed=$((seed + 1))
done
echo "1..$n"
