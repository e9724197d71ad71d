#!/bin/sh
# soak.sh - run every suite that has seeds, with new ones, for MINUTES
#
# Each suite has a soak.sh SECONDS SEED of its own, which prints TAP and
# tallies: comments with what it ran, as JSON. They take turns, as many at a
# time as there are cores. Each turn appends its tallies to the ledger, with
# the commit, the date and the seed; what fails is printed whole, and the
# failures are in the ledger too. The longer histories of the models, and the tests
# of the packages and of ARM, which CI leaves out, run once; ONCE= names others.
# Exits 1 if a turn has failed.
set -eu

usage='usage: soak.sh MINUTES [SUITE...]'
here=$(dirname "$0")
minutes=${1:?$usage}
shift
once=
if [ $# -eq 0 ]; then
	set -- sim queue random crash net work fuzz damage spec bugs sanitize
	once=${ONCE-model install arm}
fi
slice=${SLICE:-60}
ledger=${LEDGER:-build/soak/ledger.jsonl}
mkdir -p build/soak
commit=$(git -C "$here" rev-parse --short HEAD)
changes=$(git -C "$here" status --porcelain)
[ -z "$changes" ] || commit=$commit+
end=$(($(date +%s) + minutes * 60))
work=$(mktemp -d)
# Those of the make that called this.
unset MAKEFLAGS MAKELEVEL
trap 'rm -rf "$work"' EXIT

# The failures that a run's TAP has.
failures() { # LOG
	grep -c '^not ok' "$1" || true
}

# One turn of a suite; its lines go into the ledger, and what failed without
# saying so in the last of them.
turn() { # SUITE SEED LANE
	suite=$1 seed=$2 log=$work/$3
	script=$here/../$suite/soak.sh
	[ -e "$script" ] || script=$here/../../system/$suite/soak.sh
	sh "$script" "$slice" "$seed" >"$log" 2>&1 || rc=$?
	bad=$(failures "$log")
	[ "${rc:-0}" -eq 0 ] || [ "$bad" -gt 0 ] || bad=1
	if [ "$bad" -gt 0 ]; then
		printf 'FAILED: %s with seed %s\n' "$suite" "$seed" | tee -a "$work/failed"
		cat "$log"
	fi
	{
		sed -n 's/^# tally //p' "$log" | grep . ||
			printf '{"kind":"%s"}\n' "$suite"
	} | jq -cs --arg date "$(date -u +%FT%TZ)" --arg commit "$commit" \
		--argjson seed "$seed" --argjson bad "$bad" \
		'last.failures |= ([. // 0, $bad] | max) | .[] |
		 {date: $date, commit: $commit, seed: $seed} + .' >>"$ledger"
	printf '%s %s seed %s: %s failed\n' "$(date +%T)" "$suite" "$seed" \
		"$bad"
	rc=
}

# Turns until the time is up; each lane begins with another suite.
lane() { # NUMBER SUITE...
	number=$1
	shift
	turns=0
	while [ $(($(date +%s) + slice / 2)) -lt "$end" ]; do
		skip=$(((turns + number) % $#))
		for suite; do
			[ "$skip" -gt 0 ] || break
			skip=$((skip - 1))
		done
		turn "$suite" "$(shuf -n 1 -i 1000000-999999999)" "$number"
		turns=$((turns + 1))
	done
}

lanes=$(nproc) pids=''
while [ "$lanes" -gt 0 ]; do
	lanes=$((lanes - 1))
	{
		[ "$lanes" -gt 0 ] || for suite in $once; do
			turn "$suite" 0 0
		done
		lane "$lanes" "$@"
	} &
	pids="$pids $!"
done
for pid in $pids; do
	wait "$pid" || echo "FAILED: a lane ended with status $?" >>"$work/failed"
done
if [ -e "$work/failed" ]; then
	cat "$work/failed"
	exit 1
fi
