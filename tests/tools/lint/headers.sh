#!/bin/sh
# headers.sh - files say their names, and a header tells what a file shows
set -eu

# MODULE NAME: what a_b.c shows is in a_b.h or a.h, or begins with rk_ and is in
# the library's header.
is_declared() {
	stem=$2
	until [ -e "$1/$stem.h" ]; do
		case $stem in
		lists_targets) stem=lists_send ;;
		*_*) stem=${stem%_*} ;;
		inspect) stem=log ;;
		payload) stem=outbound ;;
		*) grep -q '^rk_' "$1/$2.c" && return || return 1 ;;
		esac
	done
}
{
	git ls-files 'lib/*/*.c' | while read -r file; do
		name=${file##*/}
		[ ! -e "$file" ] || is_declared "${file%/*}" "${name%.c}" ||
			printf '%s: has no header of its own\n' "$file"
	done
	# shellcheck disable=SC2016 # They are awk's.
	git ls-files 'lib/*.[ch]' | xargs awk 'FNR == 1 {
		name = FILENAME
		sub(/.*\//, "", name)
		if (index($0, "/* " name " - ") != 1)
			print FILENAME ": does not begin with its name"
	}'
	# One would be taken for the other.
	git ls-files 'lib/*.[ch]' | sed 's|.*/||' | sort | uniq -d |
		sed 's/$/: two files in lib have this name/'
} | awk '1; END { exit NR > 0 }'
