#!/bin/sh
# reference.sh - make the pages of section 3 from the library's headers
#
# usage: reference.sh [DIR]
#
# Print FUNCTION:PAGE for each public function. With DIR, also write each page there, as
# PAGE.3.md. ../cmd/README.md has the conventions that this relies on.
set -eu

here=$(dirname "$0")

# shellcheck disable=SC2016 # They are awk's, and the backquotes are Markdown's.
awk -v dir="${1-}" -v examples="$here/examples" '
# Break a line of code after a `gap` wherever it would exceed 69 columns, which leaves roff.sh
# room to indent it.
function fill(line, gap, indent, later,  words, count, i, text, space) {
	sub(/ \*\/$/, "\t*/", line) # The end of a comment stays with its last word.
	count = split(line, words, gap "[ ]")
	line = indent
	for (i = 1; i <= count; i++) {
		words[i] = words[i] (i < count ? gap : "")
		space = i > 1 ? " " : ""
		if (i > 1 && length(line space words[i]) > 69) {
			text = text line "\n"
			line = later
			space = ""
		}
		line = line space words[i]
	}
	sub(/\t/, " ", line)
	return text line "\n"
}

# Turn each rk_x() and raft-x(1) into a link.
function linked(text,  done, name, file) {
	while (match(text, /rk_[a-z_]+\(3?\)|raft[a-z.-]*\([1-9]\)/)) {
		file = name = substr(text, RSTART, RLENGTH)
		done = done substr(text, 1, RSTART - 1)
		text = substr(text, RSTART + RLENGTH)
		sub(/\(\)/, "(3)", file)
		sub(/\(/, ".", file)
		sub(/\)/, ".md", file)
		done = done "[" name "](" file ")"
	}
	return done text
}

# Read the comment that begins on this line, and return its text.
function comment(  text, is_last) {
	do {
		is_last = sub(/ *\*\/$/, "")
		sub(/^\t*(\/\*| \*) ?/, "")
		text = text $0 "\n"
	} while (!is_last && (getline) > 0)
	return linked(text)
}

# Read the declaration, field or inner comment that begins on this line, as one line.
function statement(  text) {
	text = $0
	while ((text ~ /\/\*/ ? text !~ /\*\/$/ : text ~ /^RK_|\(/ && text !~ /^#|;$/) &&
	    (getline) > 0) {
		sub(/^\t+ \*( |$)/, "")
		text = text " " $0
	}
	gsub(/[ \t]+/, " ", text)
	gsub(/\( /, "(", text)
	sub(/^ /, "", text)
	return text
}

# The example of a function, if it has one: the comment at its top, and then its code.
function example(name,  file, text) {
	file = examples "/" name ".c"
	while ((getline <file) > 0)
		text = text $0 "\n"
	close(file)
	if (!match(text, /\*\/\n\n/))
		return ""
	name = substr(text, 4, RSTART - 5)
	text = substr(text, RSTART + RLENGTH)
	gsub(/\n \* ?/, "\n", name)
	return linked(name) "\n\n```c\n" text "```\n\n"
}

# A group is a comment and the declarations below it. A prototype comes before its comment,
# which refers to the parameters.
function end_group() {
	if (code != "")
		code = "```c\n" code "```\n\n"
	if (calls != "")
		body = body "### " calls "\n\n" code prose "\n"
	else
		body = body (type != "" ? "### " type "\n\n" : "") prose "\n" code
	code = prose = calls = type = ""
}

function end_page(  file) {
	end_group()
	file = dir "/" page ".3.md"
	if (dir != "" && page != "") {
		print "# " page "(3)\n\n## NAME\n\n" names " - " summary "\n" >file
		print "## LIBRARY\n\nlibraftkit (`-lraftkit`)\n" >file
		print "## SYNOPSIS\n\n```c\n#include <" header ">\n```\n" >file
		print "## DESCRIPTION\n\n" body (shown != "" ? "## EXAMPLES\n\n" shown : "") >file
		print "## SEE ALSO\n\n" linked("raftkit(3)" (first != "" ? ", " first "(3)" : "")) >file
		close(file)
	}
	if (first == "")
		first = page
	page = names = body = shown = ""
}

FNR == 1 || /^\/\* ---- / {
	end_page()
	if (FNR == 1) {
		header = $2
		first = ""
	}
	summary = $0
	gsub(/^\/\* ([a-z_.]+ -|----) |(\.| ----)( \*\/)?$/, "", summary)
	summary = tolower(substr(summary, 1, 1)) substr(summary, 2)
	prose = comment()
	sub(/^[^\n]*\n/, "", prose)
	next
}
/^#ifdef __cplusplus/, /^#endif/ { next }
/^#(if|endif|include|define (RAFTKIT_|RK_(API|CHECKED|CALL) ))/ { next }
/^\/\*/ { end_group(); prose = comment(); next }
/^$/ { if (!in_braces) end_group(); else code = code "\n"; next }
/^RK_(API|CALL)/ {
	line = statement()
	sub(/^RK_API /, "", line)
	sub(/^RK_CALL /, "enum rk_code ", line)
	match(line, /rk_[a-z_]+\(/)
	name = substr(line, RSTART, RLENGTH - 1)
	result = substr(line, 1, RSTART - 1)
	sub(/ $/, "", result)
	code = code result "\n" fill(substr(line, RSTART), ",", "", "    ")
	calls = calls (calls != "" ? ", " : "") name "()"
	names = names (names != "" ? ", " : "") name
	shown = shown example(name)
	if (page == "")
		page = name
	print name ":" page
	next
}
{
	in_braces += ($0 ~ /\{$/) - ($0 ~ /^\t*\};$/)
	if ((type == "" || /^[a-z].*\{$/) && match($0, /(struct |enum )?(rk|RK)_[A-Za-z_]+/))
		type = substr($0, RSTART, RLENGTH)
	match($0, /^\t*/)
	indent = substr("        ", 1, 4 * RLENGTH)
	line = statement()
	if (line ~ /\/\*/)
		code = code fill(line, "", indent, indent (line ~ /^\/\*/ ? " * " : "    "))
	else
		code = code fill(line, ",", indent, indent "    ")
}
END { end_page() }' "$here"/../lib/include/raftkit*.h
