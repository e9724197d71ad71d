#!/bin/sh
# prepare.sh - make TREE a checkout of COMMIT that has the product from BUILD
#
# usage: prepare.sh COMMIT BUILD TREE
#
# Tests, manual, examples and headers stay those of COMMIT: they stand for the scripts
# and programs that users have written.
set -eu

commit=$1 build=$2 tree=$3
there=$tree/build/plain
released=$(sh tests/system/released/build.sh)

rm -rf "$tree"
mkdir -p "$there/lib" "$there/tests"
git -c safe.directory='*' archive "$commit" | tar -x -C "$tree"
for kind in races added probes steps; do
	patch=tests/system/previous/$kind-$commit.diff
	[ ! -e "$patch" ] || git -c safe.directory='*' apply --unsafe-paths --directory="$tree" "$patch"
done
rm -r "$tree/lib/python"
cp -R lib/python "$tree/lib"
for part in lib share/raftkit share/bash-completion share/fish share/zsh; do
	rm -r "$tree/cmd/files/$part"
	cp -R "cmd/files/$part" "$tree/cmd/files/$part"
done
# The Python module, and the tests that compare versions, take the version from this line.
sed -i "s/^#define RK_VERSION_NUMBER .*/$(grep '^#define RK_VERSION_NUMBER ' lib/include/raftkit.h)/" \
	"$tree/lib/include/raftkit.h"
# A test demands that this page lists exactly the metrics of a member.
cp man/raftkit-metrics.7.md "$tree/man"
# A test that may fail does not wait long for what never comes.
for file in "$tree"/tests/programs/*.bats; do
	awk 'NR == FNR { may_fail["@test \"" $0 "\" {"]; next }
		{ print $0 ($0 in may_fail ? "\n\tPATIENCE=5" : "") }' \
		tests/system/previous/changed.txt "$file" >"$tree/edited"
	cat "$tree/edited" >"$file"
done
cp -R "$build/bin" "$build/raftkit.pc" "$build/needed.so" "$there"
cp "$build/tests/stepped-raft-each" "$there/bin/raft-each"
cp -P "$build"/lib/libraftkit.* "$there/lib"
cp "$build/tests/core-drive" "$there/tests" # It contains the core.

# Tools that call hidden functions are linked with the objects of the release.
# shellcheck disable=SC2016 # For make.
echo 'for-bats: $(TOOL_BIN) $(LIBRARY_BIN) $(HTTP_BIN)' |
	env -i PATH="$PATH" make -s -j"$(nproc)" -C "$tree" -f Makefile -f - for-bats \
		-o build/plain/lib/libraftkit.so.0 -o build/plain/tests/core-drive \
		LIB_OBJ="\$(wildcard ${released%/bin}/lib/*/*.o ${released%/bin}/lib/*/*/*.o)" CFLAGS=-w
cmp "$build/lib/libraftkit.so.0" "$there/lib/libraftkit.so.0"
