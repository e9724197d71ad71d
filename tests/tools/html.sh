#!/bin/sh
# html.sh - render the guide and the manual as HTML in DIR; the guide is the index
set -eu

dir=$1
rm -rf "$dir"
mkdir -p "$dir"
cp "$(dirname "$0")/html.css" "$dir/style.css"

render() { # FILE
	sed -E 's/\]\(([^()/]*)\.md([#)])/](\1.html\2/g' "$1" |
		lowdown -s -Thtml --out-no-smarty --parse-no-super --parse-no-intraemph \
			--parse-no-metadata -m css=style.css -m "title=$(sed 's/^# //; q' "$1")" |
		# The ids of headings are in lower case, as in a repository's web view.
		sed -E 's/^(<h[1-6] id=")([^"]*)/\1\L\2/; /^<h[1-6] /s/%20/-/g'
}

for page in man/*.[1-9].md; do
	render "$page" >"$dir/$(basename "$page" .md).html"
done
render man/README.md >"$dir/index.html"
