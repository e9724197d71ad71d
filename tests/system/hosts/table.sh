#!/bin/sh
# table.sh - print the cells that have run: table.sh RESULTS 'FAULT...' 'ROLE...'
set -eu

results=$1 faults=$2 roles=$3

row() { # NAME CELL...
	{
		printf '%-13s' "$1"
		shift
		printf ' %-23s' "$@"
		echo
	} | sed 's/ *$//'
}

echo
# shellcheck disable=SC2086 # Roles are words.
row '' $roles
for fault in $faults; do
	ls -d "$results/$fault":* >/dev/null 2>&1 || continue
	set --
	for role in $roles; do
		set -- "$@" "$(cat "$results/$fault:$role/result" 2>/dev/null || echo -)"
	done
	row "$fault" "$@"
done
cat <<'END'

A cell has the longest wait of an append, the number of elections, and the failed points:
1 appends, 2 locks, 3 readers, 4 verdict and metrics, 5 elections and traces, L lost lines.
With >, that append was still waiting at the end. A point in parentheses is excused.
The columns w-leader, w-follower and witness have two data members and a witness.
END
