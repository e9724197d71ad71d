#!/bin/sh
# progress.sh - run a make, and show its steps as one line of percentages
#
# usage: progress.sh WHAT MAKE [ARG...]
#
# All else that it prints, such as warnings and errors, gets lines of its own.
set -eu

what=$1
shift
steps=$("$@" -n 2>/dev/null | grep -c "printf '%-4s") || :

show() {
	count=0 tenths=0 is_open=
	while IFS= read -r line; do
		case $line in
		'CC   '* | 'LINK '* | 'AR   '* | 'COPY '*)
			count=$((count + 1))
			[ "$is_open" ] || printf 'Building %s:' "$what"
			is_open=1
			[ "$count" -lt "$steps" ] || continue
			[ $((10 * count / steps)) -gt "$tenths" ] || continue
			tenths=$((10 * count / steps))
			printf ' %d%%' $((10 * tenths))
			;;
		'exit status 0')
			[ -z "$is_open" ] || printf ' done\n'
			return
			;;
		*)
			[ -z "$is_open" ] || printf '\n'
			is_open=
			printf '%s\n' "$line" >&2
			;;
		esac
	done
	return 1
}

{ "$@" 2>&1 && echo 'exit status 0'; } | show
