#!/bin/sh
# database.sh - a member with an SQL database: database.sh -D DIR --id=N ...
#
# It has the options of raft-node serve. Each entry is one line of SQL, and what it
# selects or returns is the answer. Do not use the clock, random(), temporary tables
# or changes(): the members' answers would differ.
#
# If a statement fails, the answer has sqlite3's message, which begins with `Parse error'
# or `Runtime error'. The entry's earlier statements take effect, even after BEGIN.
#
# Those messages depend on the versions of sqlite3 and of this script. To upgrade either,
# stop all members, upgrade, and start them again. Otherwise their machines may differ.
#
# An entry that is only VACUUM is ignored. Any other VACUUM, ATTACH, and functions that
# use files, such as readfile() and load_extension(), stop the service until you skip
# their entry with raft-node skip.
set -eu
# What only the member knows: commands of sqlite3 itself begin with this word, and
# those of clients are no commands.
word=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
# This ends each selected row, and begins the marker's line. sqlite3 allows 19 bytes.
end=$(od -An -N8 -tx1 /dev/urandom | tr -d ' \n')
row_end="$end
"
# First end the string, comment, trigger and transaction that an entry has left open:
# in an open transaction .backup would fail. A transaction stays open if it violates a
# deferred constraint, so roll that one back.
marker="/*'*/;/*\"*/;/*\`*/;/*]*/;
savepoint s;
end;
savepoint s;
rollback;
$word.print $end %m"
# sqlite3 would cut an entry at a NUL, so make that entry a syntax error.
entries="s/^[.#]/ &/; s/^$word//; s/^ *vacuum[ ;]*\$//I; s/.*\\x00.*/NUL;/"
# Remove the line numbers from messages: they count from the start of sqlite3, so they
# differ between members. Selected text may look like a message, so collect such lines up
# to the next $end. They are a message if that is the marker's, and not the end of a row.
message='^(Parse error|Runtime error|Error:) near line [0-9]+'
answers="/$message/ {
	h
	:more
	/$end/! { n; H; b more; }
	g
	/$end\$/! s/$message/\\1/Mg
}
s/$end ?//
p"
# Keep -nonce last: sqlite3 3.40 ignores the option that follows it.
exec raft-node serve --marker="$marker" \
	--save="$word.nonce $word
$word.backup '%f'" --load="$word.nonce $word
$word.restore '%f'" "$@" -- \
	sh -c "LC_ALL=C sed -u '$entries' |
		stdbuf -oL sqlite3 -newline '$row_end' -safe -nonce $word 2>&1 |
		LC_ALL=C stdbuf -oL sed -nE '$answers'"
