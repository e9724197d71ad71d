#!/bin/sh
# abi.sh - a program that was linked with the last release's library works with ours
#
# abidiff names what such a program would miss: a function that went or takes something
# else, or a structure that has changed. Only new fields in place of `spare' are suppressed;
# the lint of structures checks these. COMMIT.abi.xz is the output of
#
#   abidw --no-corpus-path --no-comp-dir-path --headers-dir lib/include --drop-private-types
#
# for the library of that commit.
set -eu

here=$(dirname "$0")
library=${RAFTKIT_BIN:-build/plain/bin}/../lib/libraftkit.so.0
commit=$(sh "$here/last.sh")
released=$(mktemp)
trap 'rm "$released"' EXIT
readelf -S "$library" | grep -qF .debug_info ||
	echo '# abi: the library was built without -g, so only names are compared'
echo 1..1
xz -dc "$here/$commit.abi.xz" >"$released"
if said=$(abidiff --no-added-syms --suppr "$here/spare.abignore" "$released" "$library" 2>&1); then
	echo "ok 1 - abi: programs linked at $commit find all they know"
else
	echo "not ok 1 - abi: programs linked at $commit miss something"
	printf '%s\n' "$said" | sed 's/^/# /'
	exit 1
fi
