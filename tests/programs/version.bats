#!/usr/bin/env bats
#
# Packages of later sources have a higher version, wherever they are built.

load helpers

root=$BATS_TEST_DIRNAME/../..

setup() {
	export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_SYSTEM=/dev/null
	export GIT_AUTHOR_NAME=a GIT_AUTHOR_EMAIL=a@b GIT_COMMITTER_NAME=a GIT_COMMITTER_EMAIL=a@b
	mkdir -p "$BATS_TEST_TMPDIR/clone/tests"
	cd "$BATS_TEST_TMPDIR/clone" || return
	cp -r "$root/Makefile" "$root/.debian" .
	cp "$root/tests/tests.mk" tests/
	echo /build/ >.gitignore
	git init -q
}

commit() { # TIME
	echo "$1" >>file
	git add -A
	GIT_COMMITTER_DATE=$1 git commit -q -m "at $1"
}

version() { # [DIR]
	(cd "${1:-.}" && sh .debian/changelog.sh 0.2.0 | sed -n '1s/.*(\(.*\)).*/\1/p')
}

unpack_dist() { # DIR
	make -s dist 2>/dev/null
	mkdir "$1"
	tar -x -C "$1" --strip-components=1 -f build/raftkit-*.tar.gz
}

@test "version: each change makes it higher than that before, and than 0.1.0" {
	versions=(0.1.0)
	commit 2026-01-01T10:00:00Z
	versions+=("$(version)")
	commit 2026-01-01T10:00:05Z
	versions+=("$(version)")
	commit 2026-01-01T10:00:05Z # As copied commits have it.
	versions+=("$(version)")
	unpack_dist ../tarball
	commit 2026-01-01T09:00:00Z # By a slow clock.
	versions+=("$(version)")
	echo changed >>file
	versions+=("$(version)")
	commit 2026-01-01T10:00:06Z
	versions+=("$(version)")
	for i in "${!versions[@]}"; do
		[ "$i" -eq 0 ] ||
			dpkg --compare-versions "${versions[i - 1]}" lt "${versions[i]}" ||
			fail_with "${versions[@]}"
	done
	[ "$(version ../tarball)" = "${versions[3]}" ]
	echo changed >>../tarball/file
	dpkg --compare-versions "$(version ../tarball)" gt "${versions[3]}"
	dpkg --compare-versions "$(version ../tarball)" lt "${versions[4]}"
}

@test "version: a shallow clone and a tarball have that of the commit" {
	commit 2026-01-01T10:00:00Z
	commit 2026-01-01T10:00:05Z
	git clone -q --depth 1 "file://$PWD" ../shallow
	[ "$(id -u)" -ne 0 ] || chown -R nobody ../shallow # As make does under su.
	unpack_dist ../tarball
	[ "$(version)" = 0.2.0+20260101.100005.0 ]
	[ "$(version ../shallow)" = "$(version)" ]
	[ "$(version ../tarball)" = "$(version)" ]
	[ "$(cut -d ' ' -f 1 ../tarball/.commit)" = "$(git rev-parse --short HEAD)" ]
}

fail_with() { # VERSION...
	printf 'not in order:\n%s\n' "$(printf '%s\n' "$@")"
	return 1
}

@test "version: all programs, the members and pkg-config have the same" {
	version=$(sed -n 's/^#define RK_VERSION_NUMBER //p' "$root/lib/include/raftkit.h")
	version=$((version / 1000000)).$((version / 1000 % 1000)).$((version % 1000))
	cluster_start 1
	[[ "$(field_of 1 version)" == "$version ("* ]]
	for program in "$(dirname "$(command -v raft-node)")"/raft-*; do
		[[ "$("$program" --version)" == raft-*" $version ("* ]]
	done
	pc=$(dirname "$(command -v raft-node)")/../raftkit.pc
	[ "$(sed -n 's/^Version: //p' "$pc")" = "$version" ]
}
