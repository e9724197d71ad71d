#!/bin/sh
# hash.sh - see that a seed is one history, twice and by two compilers:
# hash.sh SIM-RUN OTHER-SIM-RUN. TAP.
set -eu

[ $# -eq 2 ] || {
	echo 'usage: hash.sh SIM-RUN OTHER-SIM-RUN' >&2
	exit 2
}
seeds=${COUNT:-100}
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

# What happened in each seed, and its hash; or why it failed.
histories() { # SIM-RUN
	"$1" --seed=1 --steps=2000 --count="$seeds" | grep -E '^(not )?ok|, event '
}

failed=0
same() { # NUMBER SENTENCE FILE
	if [ "$(grep -c '^ok' "$dir/first")" -eq "$seeds" ] &&
		cmp -s "$dir/first" "$dir/$3"; then
		echo "ok $1 - $2"
	else
		grep -v '^ok' "$dir/first" || :
		diff "$dir/first" "$dir/$3" | sed 's/^/# /;20q'
		echo "not ok $1 - $2"
		failed=1
	fi
}

histories "$1" >"$dir/first" &
histories "$1" >"$dir/again"
wait
histories "$2" >"$dir/other"
echo '1..2'
same 1 "$seeds seeds are the same histories when run again" again
same 2 "$seeds seeds are the same histories by another compiler" other
exit $failed
