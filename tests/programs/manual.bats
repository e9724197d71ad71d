#!/usr/bin/env bats
#
# The manual as a whole: its size, its references, and its HTML.

load helpers

setup() {
	cd "$BATS_TEST_DIRNAME/../.." || return
}

words() { # PAGE...
	mandoc -T ascii "$@" | sed 's/.\x08//g' | wc -w
}

@test "manual: it stays short enough to read" {
	[ "$(words man/raftkit.7)" -le 2000 ]
	[ "$(wc -l <README.md)" -le 175 ]
	[ "$(wc -w <tests/bench/README.md)" -le 1800 ]
}

@test "manual: the overview leads to every page outside the library's reference" {
	for page in man/*.[157]; do
		name=${page#man/}
		[ "$name" = raftkit.7 ] || grep -x ".It Xr ${name%.*} ${name##*.}" man/raftkit.7
	done
}

@test "manual: in HTML, each page is in the index, and each of our references is a link" {
	sh tests/tools/html.sh "$BATS_TEST_TMPDIR/html"
	for page in man/*.[1-9]; do
		grep -qF "href=\"${page#man/}.html\"" "$BATS_TEST_TMPDIR/html/index.html"
	done
	cd "$BATS_TEST_TMPDIR/html"
	grep -oh 'href="[^"#]*"' ./*.html | cut -d '"' -f 2 | sort -u | grep -v '^http' | xargs ls
	cat ./*.html | tr -s '\n ' ' ' >../all
	grep -q '<a class="Xr" >fdatasync(2)' ../all
	run -1 grep -oE '<a class="Xr" >(raft|rk_)[^<]*' ../all
}
