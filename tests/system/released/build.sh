#!/bin/sh
# build.sh - build the programs of a released commit, once, and say where
#
# usage: build.sh [COMMIT]
#
# From this repository's history, which is there in a full clone. Prints the
# directory that has them. Without COMMIT it is the oldest released one.
set -eu

cd "$(dirname "$0")/../../.."
commit=${1:-9a102be}
tree=$PWD/build/released-$commit
mkdir -p build
exec 9>"$tree.lock"
flock 9 # Another test may be building it.
if [ ! -e "$tree/done" ]; then
	git -c safe.directory='*' cat-file -e "$commit^{commit}" || {
		printf 'build.sh: commit %s is not in this clone; %s\n' \
			"$commit" 'to have all history: git fetch --unshallow' >&2
		exit 1
	}
	sh tests/tools/deps.sh released >&2
	rm -rf "$tree"
	mkdir -p "$tree/tests/system/released"
	touch "$tree/tests/system/released/releases.txt" # tests.mk reads it.
	git -c safe.directory='*' archive "$commit" Makefile lib cmd tests/tests.mk |
		tar -x -C "$tree"
	# Nothing of the make that runs this test; quick to build, not to run.
	env -i PATH="$PATH" HOME="$HOME" make -s -j2 -C "$tree" COMMIT="$commit" \
		OUR_CFLAGS='-std=c11 -pthread -fPIC -fvisibility=hidden -w' >&2
	touch "$tree/done"
fi
printf '%s/build/plain/bin\n' "$tree"
