#!/bin/sh
# memcheck.sh - run a unit test under valgrind, whose complaint is a failure
set -eu

log=$(mktemp)
trap 'rm -f "$log"' EXIT
rc=0
valgrind --quiet --error-exitcode=99 --leak-check=full \
	--errors-for-leak-kinds=definite --log-file="$log" "$1" || rc=$?
sed 's/^/# /' "$log" >&2
exit "$rc"
