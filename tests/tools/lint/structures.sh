#!/bin/sh
# structures.sh - released public structures stay as they are, and new ones can grow
#
# tests/system/released/structures.txt has the released ones; `witness' and `indirect' have since
# taken bytes of padding. With -p, print all in that form, for the next release.
set -eu

# A line for each structure of the public headers: its name, and its fields.
structures() {
	sed '/^#ifdef __cplusplus/,/^#endif/d' lib/include/raftkit*.h | tr '\t\n' '  ' |
		sed -E 's,/\*([^*]|\*+[^*/])*\*+/,,g; s/ +/ /g
			s/(enum [a-z_]+) \{[^}]*\}/\1/g
			s/__extension__ struct \{ ([^}]*) \};/\1/g' |
		grep -oE 'struct rk_[a-z0-9_]+ \{[^}]*\}' | sed 's/^struct //'
}

if [ "${1-}" = -p ]; then
	structures
	exit
fi
# shellcheck disable=SC2016 # They are awk's.
structures | awk '
	function fail(name, why) { print "struct " name ": " why; failed = 1 }
	# Turn the fields that have each taken a word of `spare` back into that.
	function with_spare(text,  words) {
		for (words = 0; words < 8; words++)
			sub("(uint64_t|rk_index) [a-z_]+; uint64_t spare\\[" words "\\]; }$",
			    "uint64_t spare[" words + 1 "]; }", text)
		return text
	}
	FILENAME != "-" { released[$1] = $0; next }
	!($1 in released) && !/ uint64_t spare\[8\]; }$/ {
		fail($1, "is new, and does not end with uint64_t spare[8]")
	}
	$1 in released && released[$1] != with_spare($0) { fail($1, "is released, and has changed") }
	{ delete released[$1] }
	END {
		for (name in released)
			fail(name, "is released, and is missing")
		exit failed
	}' tests/system/released/structures.txt -
