#!/bin/sh
# run.sh - run the simulator: SEED if there is one, else a few short seeds and
# then COUNT from FROM on, on two processors. TAP, and the tally.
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
	# One for each kind of fault that stays: see lasting.c.
	for seed in 1059 1083 1099 1131 1139 1179 1475; do
		"$sim" --seed="$seed" --steps=300 --no-witness || ended $?
	done
	"$sim" --seed=2003 --steps=1000 --witness || ended $?
	"$sim" --seed="$from" --steps="$steps" --count="$half" ||
		ended $?
	wait "$other" || ended $? >>"$out"
	cat "$out"
} | awk -v least="${LEAST-1000}" -f "$here/sum.awk"
