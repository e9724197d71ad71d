#!/usr/bin/env bats
#
# The manual as a whole: README's size, the references, and the HTML.

load helpers

setup() {
	cd "$BATS_TEST_DIRNAME/../.." || return
}

@test "manual: README stays short and narrow, and its picture small" {
	[ "$(wc -l <README.md)" -le 175 ]
	prints_nothing awk 'length > 100' README.md man/README.md
	[ "$(wc -c <man/status-page.png)" -le 80000 ]
}

@test "manual: the guide names every page outside the library's reference, and README's links exist" {
	for page in man/*.[157]; do
		name=${page#man/}
		grep -qE "^\\| .*\`(man )?${name%.*}\`" man/README.md
	done
	grep -o '](\([^)]*\))' README.md | tr -d ']()' | xargs ls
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
