#!/bin/sh
# html.sh - render the manual as HTML in DIR, with links between the pages and an index
set -eu

dir=$1
rm -rf "$dir"
mkdir -p "$dir"
cp "$(dirname "$0")/html.css" "$dir/style.css"

# The names under NAME, each with its section, and the page that describes it.
awk 'FNR == 1 { page = substr(FILENAME, 5); section = substr(page, length(page)) }
	/^\.Nd/ { nextfile }
	/^\.Nm/ { print $2 "." section, page }' man/*.[1-9] >"$dir/names"

# A reference to a page of the system stays text.
link() {
	awk 'NR == FNR { page[$1] = $2; next }
	/<table class="head">/ { print "<nav><a href=\"index.html\">raftkit manual</a></nav>" }
	{
		rest = $0
		while (match(rest, /href="XR:[^"]*"/)) {
			name = substr(rest, RSTART + 9, RLENGTH - 10)
			printf "%s", substr(rest, 1, RSTART - 1)
			if (name in page)
				printf "href=\"%s.html\"", page[name]
			rest = substr(rest, RSTART + RLENGTH)
		}
		print rest
	}' "$dir/names" -
}

for page in man/*.[1-9]; do
	mandoc -T html -I os=raftkit -O 'style=style.css,man=XR:%N.%S' "$page" >"$dir/page"
	link <"$dir/page" >"$dir/${page#man/}.html"
done

list() { # HEADING SECTION
	printf '<h1 class="Sh">%s</h1>\n<dl class="index">\n' "$1"
	for page in man/*."$2"; do
		name=${page#man/}
		printf '<dt><a href="%s.html">%s(%s)</a></dt><dd>%s</dd>\n' "$name" "${name%.*}" "$2" \
			"$(sed -n 's/&/\&amp;/g; s/</\&lt;/g; s/^\.Nd //p' "$page")"
	done
	echo '</dl>'
}

{
	echo '<!DOCTYPE html><html lang="en"><meta charset="utf-8"><title>raftkit manual</title>'
	echo '<meta name="viewport" content="width=device-width, initial-scale=1">'
	echo '<link rel="stylesheet" href="style.css"><h1>raftkit manual</h1>'
	echo '<p>Begin with the <a href="raftkit.7.html">overview</a>.</p>'
	list Guides 7
	list Programs 1
	list 'Files and protocols' 5
	list 'C library' 3
} >"$dir/index.html"
rm "$dir/names" "$dir/page"
