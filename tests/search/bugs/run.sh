#!/bin/sh
# run.sh - every seeded bug must be caught by the checks it names
#
# usage: run.sh [NAME.bug...]; by way of make check-bugs [BUGS='NAME...']
#
# That the tests find nothing says little unless they would find something. So
# each file here is one bug that is known from the literature, from another
# system, or as the way in which a rule of ours would most likely be broken:
#
#   # What the bug is, and where it is known from.
#   file: lib/core/leader.c
#   caught-by: scenario figure_8_older_term_is_not_committed_by_counting
#   ---
#   the lines as they are
#   +++
#   the lines with the bug
#
# There is one caught-by for each check that must fail on it:
#
#   unit TEST NAME           that test of TEST.c, below tests/unit
#   scenario NAME            what tests/scenario/NAME.txt expects
#   spec SCENARIO            the rules of Raft, applied to the steps of that
#                            scenario: see tests/search/spec
#   sim SEEDS STEPS [FIRST]  the simulator, nearly always within so many seeds:
#                            any change gives the same seeds other histories;
#                            it says how many it takes
#   witness SEEDS STEPS [FIRST]
#                            the same, with a witness in each seed
#   model NAME               the model tests/search/model/NAME.c
#   queue COUNT              the simulator of a queue, within so many seeds
#   crash SEED               a power cut at any moment of that life
#   work SEED KIND FAULT V   that round of make check-work: V is violated; V may
#                            list alternatives, as in a|b; circumstances may
#                            follow FAULT, after commas
#   net SEED WITH NEMESIS V  that round of make check-net; V as above
#   bats FILE NAME           that test of tests/programs/FILE.bats; a pattern
#
# Prints TAP, a test for each check: `not ok` if the check passes with the bug
# (a hole in the tests), or fails or hangs otherwise than a check should. A unit
# or bats test must first pass without the bug. A check that cannot be tried here
# is a skip, or with FORBID_SKIPS=1 a failure.
set -eu

here=$(dirname "$0")
[ -n "${BUG_TREE:-}" ] || {
	printf 'run.sh: by way of make check-bugs\n' >&2
	exit 2
}
# Those first for which real members have to run: they take longest.
# shellcheck disable=SC2046 # No name has a space.
[ $# -gt 0 ] || set -- $(grep -l '^caught-by: bats' "$here"/*.bug) \
	$(grep -L '^caught-by: bats' "$here"/*.bug)
# shellcheck disable=SC3045 # Every sh of Linux has it.
ulimit -c 0
began=$(date +%s)
printf '%s\n' "$@" | xargs -P "${BUG_JOBS:-2}" -n 1 sh "$here/one.sh" |
	awk -v bugs=$# -v began="$began" '
	/^bug / { # LAYER CAUGHT SEEDS
		seen++
		layers[$2]++
		caught += $3
		seeds += $4
		simulated += $4 > 0
		next
	}
	/^not ok/ { failed++ }
	sub(/^not ok/, "not ok " n + 1) || sub(/^ok/, "ok " n + 1) { n++ }
	{ print; fflush() }
	END {
		if (seen != bugs) {
			print "not ok " ++n " - each bug was tried"
			failed++
		}
		printf "1..%d\n# tally {\"kind\":\"seeded-bugs\",", n
		"date +%s" | getline now
		printf "\"seconds\":%d,\"failures\":%d,", now - began, failed
		printf "\"counts\":{\"bugs\":%d,\"caught\":%d,", bugs, caught
		printf "\"checks\":%d,\"simulated\":%d,", n, simulated
		printf "\"seeds\":%d},\"faults\":{", seeds
		for (layer in layers) {
			printf "%s\"%s\":%d", sep, layer, layers[layer]
			sep = ","
		}
		print "}}"
		exit failed > 0
	}'
