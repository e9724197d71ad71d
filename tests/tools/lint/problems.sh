#!/bin/sh
# problems.sh - each kind of problem has a test, and is in the manual
set -eu

kinds=$(sed -n 's/^	{"\([^"]*\)",.*/\1/p' lib/member/report/health.c)
for kind in ${kinds:?}; do
	grep -qE "^	+reports_problem( [^ ]+ $kind( |\$)|\\(n, \"$kind\")" \
		tests/programs/*.bats tests/unit/member/report/*.c ||
		printf '%s: no test calls reports_problem for it\n' "$kind"
	grep -qxF -e "- \`$kind\`\\" man/raftkit-troubleshooting.7.md ||
		printf '%s: is not in raftkit-troubleshooting(7)\n' "$kind"
done | awk '1; END { exit NR > 0 }'
