#!/bin/sh
# man.sh - each page of the manual converts cleanly, is found by whatis, and fits 80 columns
set -eu

export LC_ALL=C.UTF-8
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

check() { # FILE
	page=$(basename "$1" .md)
	[ "$(head -n 1 "$1")" = "# ${page%.*}(${page##*.})" ] || echo 'line 1 is not the title'
	# To lowdown, a line of a paragraph that begins with "0. " is the start of a list.
	awk '/^ *```/ { in_code = !in_code }
		!in_code && /^ *[0-9]+\. / && before != "" && !in_list { print NR ": looks like a list" }
		{ before = $0; in_list = $0 != "" && (in_list || /^1\. /) }' "$1"
	sh man/roff.sh "$1" 1 >"$work/$page" || echo 'it cannot be converted'
	lexgrog "$work/$page" | grep -qF ": \"${page%.*} - " || echo 'whatis does not find its name'
	# groff's warnings are findings, too.
	groff -k -t -man -ww -Tutf8 -P-cbou "$work/$page" >"$work/text"
	grep -E '^.{81}' "$work/text" | sed 's/^ */wider than 80 columns: /'
	grep -E '\]\(|\*\*[A-Za-z][^*]*\*\*|\*[A-Z]+\*|^ *(```|#{2,3} [A-Z])' "$work/text" |
		sed 's/^ */markup in the text: /'
}

if [ $# -eq 0 ]; then
	sh man/reference.sh "$work" >/dev/null
	# shellcheck disable=SC2046 # File names here hold no spaces.
	set -- $(git ls-files 'man/*.[1-9].md') "$work"/*.md
fi
for file; do
	check "$file" 2>&1 | sed "s|^|${file#"$work"/}: |"
done | awk '1; END { exit NR > 0 }'
