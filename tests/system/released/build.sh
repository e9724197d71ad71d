#!/bin/sh
# build.sh - build the programs of the last release, once, and print their directory
#
# It takes them from this repository's history, which is there in a full clone.
set -eu

cd "$(dirname "$0")/../../.."
commit=$(sh tests/system/released/last.sh)
tree=$PWD/build/released
mkdir -p build
exec 9>"$tree.lock"
flock 9 # Another test may be building it.
if [ ! -e "$tree/done-$commit" ]; then
	git -c safe.directory='*' cat-file -e "$commit^{commit}" || {
		printf 'build.sh: commit %s is not in this clone; %s\n' \
			"$commit" 'to have all history: git fetch --unshallow' >&2
		exit 1
	}
	rm -rf "$tree"
	mkdir "$tree"
	git -c safe.directory='*' archive "$commit" Makefile lib cmd tests/tests.mk \
		tests/system/released/releases.txt | tar -x -C "$tree"
	# Nothing of the make that runs this test; quick to build, not to run.
	env -i PATH="$PATH" HOME="$HOME" make -s -j2 -C "$tree" COMMIT="$commit" \
		LDFLAGS=-Wl,--enable-new-dtags \
		OUR_CFLAGS='-std=c23 -pthread -fPIC -fvisibility=hidden -w' >&2
	touch "$tree/done-$commit"
fi
printf '%s/build/plain/bin\n' "$tree"
