#!/bin/sh
# length.sh - name functions and files that are long
#
# That is no fault: think whether a reader is better off with two.
set -eu

git ls-files '*.c' '*.h' '*.sh' | while read -r file; do
	[ -e "$file" ] || continue
	case $file in
	*.sh) most=300 ;;
	*) most=800 ;;
	esac
	awk -v most="$most" -v file="$file" '
	# A function opens with a brace in column 0 and closes with one.
	/^{/ { start = NR }
	/^}/ && start {
		if (NR - start + 1 > 70)
			printf "%s:%d: function of %d lines\n", file, start, NR - start + 1
		start = 0
	}
	END {
		if (NR > most)
			printf "%s: %d lines\n", file, NR
	}' "$file"
done
