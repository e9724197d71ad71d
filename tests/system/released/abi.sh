#!/bin/sh
# abi.sh - a program that was linked with a released library works with ours
#
# COMMIT.abi.xz is what abidw says of that commit's library. abidiff names what such
# a program would miss: a function that went or takes something else, or a structure
# that has changed. Nothing is suppressed.
set -eu

here=$(dirname "$0")
library=${RAFTKIT_BIN:-build/plain/bin}/../lib/libraftkit.so.0
released=$(mktemp)
trap 'rm "$released"' EXIT
number=0 failed=0
readelf -S "$library" | grep -qF .debug_info ||
	echo '# abi: the library was built without -g, so only names are compared'
# shellcheck disable=SC2046 # Commits are words.
set -- $(awk '!/^#/ { print $1 }' "$here/releases.txt")
# Each release has all that those before it had.
[ -z "${SAMPLE-}" ] || shift $(($# - 1))
echo "1..$#"
for commit; do
	number=$((number + 1))
	xz -dc "$here/$commit.abi.xz" >"$released"
	if said=$(abidiff --no-added-syms "$released" "$library" 2>&1); then
		echo "ok $number - abi: programs linked at $commit find all they know"
	else
		failed=1
		echo "not ok $number - abi: programs linked at $commit miss something"
		printf '%s\n' "$said" | sed 's/^/# /'
	fi
done
exit "$failed"
