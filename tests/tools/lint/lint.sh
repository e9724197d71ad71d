#!/bin/sh
# lint.sh - run every lint script; exit 1 if any fails
#
# One that succeeds may have remarks.
set -eu

here=$(dirname "$0")
rc=0
for script in format includes headers units structures length tidy symbols names curl shell asserts python man links words bugs removals problems thresholds suites; do
	if out=$(sh "$here/$script.sh" 2>&1); then
		printf 'ok - lint %s\n%s' "$script" "${out:+$out
}"
	else
		printf 'not ok - lint %s\n%s\n' "$script" "$out"
		rc=1
	fi
done
exit $rc
