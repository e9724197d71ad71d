#!/bin/sh
# bugs.sh - every seeded bug still fits the code that it is for
set -eu

rc=0
for bug in tests/search/bugs/*.bug; do
	file=$(sed -n '/^---$/q; s/^file: *//p' "$bug")
	awk -f tests/search/bugs/mutate.awk "$bug" "$file" >/dev/null || {
		printf '%s: its lines are no longer in %s as they were\n' \
			"$bug" "$file"
		rc=1
	}
done
exit $rc
