#!/bin/sh
# roff.sh - print a page of the manual as man(1) reads it
#
# usage: roff.sh PAGE.N.md VERSION
#
# lowdown does the conversion. The filters around it add what Markdown cannot say, and even
# out the differences between lowdown's versions. ../cmd/README.md has the conventions that
# they rely on.
set -eu

file=$1 version=$2
page=$(basename "$file" .md)

# Drop the title, which goes into the header, and raise the other headings by one level.
# Reduce each link to its text.
flatten() {
	# shellcheck disable=SC2016 # The backquotes are Markdown's.
	expand -t 4 "$file" | sed -E '1d
		/^ *```/,/^ *```/b
		s/^##/#/
		s/\[([^][]*)\]\([^()]*\)/**\1**/g'
}

# Indent each block of code, as far as 80 columns allow. lowdown sets all code flush with
# the margin of 7 columns, even in a list, whose text is 7 columns further in.
indent_code() {
	awk '/^ *```/ && !in_code { in_code = 1; count = 0; indent = /^ / ? 11 : 4; print; next }
		!in_code { print; next }
		!/^ *```/ { lines[++count] = $0; next }
		{
			room = 73 + index($0, "`") - 1
			for (i = 1; i <= count; i++)
				if (length(lines[i]) + indent > room)
					indent = room - length(lines[i])
			for (i = 1; i <= count; i++)
				print substr("           ", 1, indent) lines[i]
			in_code = 0
			print
		}'
}

# Turn each list item that begins with a term and a line break into a tagged paragraph.
# Drop the negative spaces, with which lowdown closes up some items but not others.
tag_items() {
	sed -E '/^\.if [nt] \\$/d; /^\.sp -/d' | awk '
		{ lines[NR] = $0 }
		END {
			for (i = 1; i <= NR; i++) {
				if (lines[i] ~ /^\.IP "?\\[[(]bu/ && lines[i + 2] == ".br") {
					print ".TP\n" lines[i + 1]
					i += 2
				} else {
					print lines[i]
				}
			}
		}'
}

# Set code in bold, as a terminal has no other way to mark it. Keep groff from replacing
# hyphens and quotes by typographic ones, which could be neither pasted nor searched for.
mark_code() {
	sed -E '/^\./b
		s/\\f(C|\(C[RB]|\[C[RB]?\])/\\fB/g
		s/\\?-/\\-/g
		s/'\''/\\(aq/g
		s/`/\\(ga/g'
}

# Not in one pipeline, where a failure of lowdown would go unnoticed.
body=$(flatten | indent_code | "${LOWDOWN:-lowdown}" -Tman --out-no-smarty --parse-no-super \
	--parse-no-autolink --parse-no-intraemph --parse-no-metadata --parse-no-strike)

title=$(echo "${page%.*}" | tr '[:lower:]' '[:upper:]')
# Text is neither hyphenated nor justified, and a sentence ends with a single space.
printf '%s\n' '.\" -*- coding: utf-8 -*-' ".TH $title ${page##*.} \"\" \"raftkit $version\"" \
	'.nr HY 0' '.nh' '.ds AD l' '.ad l' '.ss 12 0'
printf '%s\n' "$body" | tag_items | mark_code
