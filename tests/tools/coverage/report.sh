#!/bin/sh
# report.sh - line and branch coverage of core, store and codec, from what a
# build in B has counted
#
# Not counted among the branches, but told: those within an assert(), for its
# failure is meant to be impossible; and the way past all cases of a switch that
# names every one. (An allocation that fails ends the process within mem_alloc()
# and is no branch of its caller.) With -l also each line and branch that was
# not reached.
set -eu

here=$(dirname "$0")
B=${B:-build/coverage}

for file in lib/core/*.c lib/disk/store/*.c lib/base/file*.c \
	lib/net/*/codec*.c lib/entry/line*.c; do
	[ -e "$B/${file%.c}.gcda" ] || {
		printf '%s: never run\n' "$file"
		continue
	}
	gcov -t -b -c -o "$B/$(dirname "$file")" "$file" 2>/dev/null |
		awk -v file="$file" -v list="${1:-}" -f "$here/count.awk"
done | awk '
	!/^=/ { print; next }
	{
		depth = split($2, path, "/")
		for (i = 3; i <= 8; i++) {
			sum[path[depth - 1], i] += $i
			all[i] += $i
		}
		show($2, $3, $4, $5, $6)
		kinds[path[depth - 1]]
	}
	function show(name, lines, reached, branches, taken) {
		printf "%-34s %5d lines %6.2f %%  %5d branches %6.2f %%\n",
			name, lines, lines ? 100 * reached / lines : 100,
			branches, branches ? 100 * taken / branches : 100
	}
	END {
		for (k in kinds)
			show("total of " k, sum[k, 3], sum[k, 4], sum[k, 5],
				sum[k, 6])
		show("total", all[3], all[4], all[5], all[6])
		printf "not counted: %d branches within asserts, %d ways past " \
			"every case of a switch\n", all[7], all[8]
	}'
