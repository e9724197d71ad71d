#!/bin/sh
# html.sh - render the guide and the manual as HTML in DIR; the guide is the index
set -eu

dir=$1
rm -rf "$dir"
mkdir -p "$dir"
cp "$(dirname "$0")/html.css" "$dir/style.css"

made=$(mktemp -d)
trap 'rm -r "$made"' EXIT
links=$(sh man/reference.sh "$made")

render() { # FILE
	# A link to a function leads to its page, instead of its header.
	sed -E 's/\]\(([^()/]*)\.md([#)])/](\1.html\2/g
		s,\[(rk_[a-z_]+)\(3\)\]\(\.\./lib/include/[a-z_]+\.h\),[\1(3)](\1.3.html),g' "$1" |
		lowdown -s -Thtml --out-no-smarty --parse-no-super --parse-no-intraemph \
			--parse-no-metadata -m css=style.css -m "title=$(sed 's/^# //; q' "$1")" |
		# The ids of headings are in lower case, as in a repository's web view.
		sed -E 's/^(<h[1-6] id=")([^"]*)/\1\L\2/; /^<h[1-6] /s/%20/-/g'
}

for page in man/*.[1-9].md "$made"/*; do
	render "$page" >"$dir/$(basename "$page" .md).html"
done
for link in $links; do
	[ "${link%:*}" = "${link#*:}" ] || ln -s "${link#*:}.3.html" "$dir/${link%:*}.3.html"
done
render man/README.md >"$dir/index.html"
