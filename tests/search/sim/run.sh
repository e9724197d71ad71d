#!/bin/sh
# run.sh - run the simulator: SEED if there is one, else the seeds that ever
# failed and then COUNT more, on two processors. TAP, and the tally.
set -eu

sim=${RAFTKIT_TESTS:-build/plain/tests}/sim-run
here=$(dirname "$0")
from=${FROM:-1000} count=${COUNT:-2320} steps=${STEPS:-28000}

if [ -n "${SEED:-}" ]; then
	exec "$sim" --seed="$SEED" --steps="$steps"
fi

out=$(mktemp)
trap 'rm -f "$out"' EXIT

# It may end without a word.
ended() { # STATUS
	echo "not ok - a simulation ended with status $1"
}

{
	# Half of the seeds in a process of its own.
	half=$((count / 2))
	"$sim" --seed=$((from + half)) --steps="$steps" \
		--count=$((count - half)) >"$out" 2>&1 &
	other=$!
	sed '/^#/d' "$here/seeds" | while read -r seed long kind _; do
		[ "$kind" = witness: ] && option=--witness || option=--no-witness
		"$sim" --seed="$seed" --steps="$long" "$option" || ended $?
	done
	"$sim" --seed="$from" --steps="$steps" --count="$half" ||
		ended $?
	wait "$other" || ended $? >>"$out"
	cat "$out"
} | awk -v least="${LEAST-1000}" -f "$here/sum.awk"
