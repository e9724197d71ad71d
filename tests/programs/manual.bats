#!/usr/bin/env bats
#
# The manual as a whole: README's size, the references, and the HTML.

load helpers

setup() {
	cd "$BATS_TEST_DIRNAME/../.." || return
}

@test "manual: README stays short and narrow, and its picture small" {
	[ "$(wc -l <README.md)" -le 175 ]
	prints_nothing awk 'length > 100 && !/^[|]/' README.md man/README.md
	[ "$(wc -c <man/status-page.png)" -le 80000 ]
}

@test "manual: the guide leads to the overview, which has the only index" {
	sed '/^## /q' man/README.md | grep -F '](raftkit.7.md)'
}

@test "manual: the overview leads to every page outside the library's reference" {
	for page in man/*.[157].md; do
		name=${page#man/}
		[ "$name" = raftkit.7.md ] || grep -e "^- \[[^]]*\]($name)" man/raftkit.7.md
	done
}

@test "manual: in HTML, each link leads to a page, and to a heading there" {
	local file fragment
	sh tests/tools/html.sh "$BATS_TEST_TMPDIR/html"
	cd "$BATS_TEST_TMPDIR/html"
	grep -q 'href="raft-each.1.html"' raft-ship.1.html
	grep -o 'href="[^":]*"' ./*.html | grep -v '"\.\./' |
		sed -E 's/^(.*):href="#/\1#/; s/^.*:href="//; s/"$//' | sort -u >../links
	while IFS='#' read -r file fragment; do
		ls "$file"
		[ -z "$fragment" ] || grep -q "id=\"$fragment\"" "$file"
	done <../links
}

@test "manual: for man(1), an option is a tagged paragraph, and a command can be pasted" {
	sh man/roff.sh man/raft-ship.1.md 1.2.3 >"$BATS_TEST_TMPDIR/page"
	cd "$BATS_TEST_TMPDIR"
	grep -qxF '.TH RAFT-SHIP 1 "" "raftkit 1.2.3"' page
	grep -A 1 -x .TP page | grep -F '\fB\-\-many\f'
	grep -F '\(aq/var/log/nginx/*.log\(aq' page
	run -1 grep -F .md page
}

@test "manual: lint finds a dead link, and a reference that is no link" {
	local lint=$PWD/tests/tools/lint/links.py
	cd "$BATS_TEST_TMPDIR"
	mkdir man
	printf '%s\n' '# a(1)' '## Two words' '[ok](#two-words) [b](b.md) [c](a.md#c) raft-x(1)' >man/a.md
	run -1 python3 -B "$lint" man/a.md
	[ "${#lines[@]}" -eq 3 ]
	[[ $output == *'b.md: no such file'*'a.md#c: no such heading'*'raft-x(1) is not a link' ]]
}
