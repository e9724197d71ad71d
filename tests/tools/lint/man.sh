#!/bin/sh
# man.sh - mandoc finds nothing in any page, none is too wide
set -eu

pages=$(git ls-files 'man/*.[1-9]')
[ -n "$pages" ] || exit 0
# shellcheck disable=SC2086 # A list of files.
mandoc -T lint -W warning $pages

for page in $pages; do
	if wide=$(mandoc -T utf8 -O width=78 "$page" |
		LC_ALL=C.UTF-8 sed 's/.\x08//g' |
		LC_ALL=C.UTF-8 grep -E '^.{81}'); then
		printf '%s: wider than 80 columns:\n%s\n' "$page" "$wide"
		exit 1
	fi
	if grep -q '^\.TS' "$page" && [ "$(head -n 1 "$page")" != "'\\\" t" ]; then
		printf '%s: its first line must ask man(1) to run tbl\n' "$page"
		exit 1
	fi
	# Of a text that is longer than its column groff puts each word on a
	# line of its own.
	if grep -n '^\.Bl -column' "$page"; then
		printf '%s: use .Bl -tag, which fits any width\n' "$page"
		exit 1
	fi
done
