#!/bin/sh
# units.sh - each unit test is named after a file of its module
set -eu

git ls-files 'tests/unit/*test_*.c' | while read -r test; do
	module=${test%/*}
	module=${module#tests/unit/}
	[ -d "lib/$module" ] && module=lib/$module || module=cmd/$module
	stem=${test##*/test_}
	stem=${stem%.c}
	until [ -e "$module/$stem.c" ] || [ -e "$module/$stem.h" ]; do
		[ "$stem" != "${stem%_*}" ] || {
			printf '%s: no file of %s has such a name\n' "$test" "$module"
			break
		}
		stem=${stem%_*}
	done
done | awk '1; END { exit NR > 0 }'
