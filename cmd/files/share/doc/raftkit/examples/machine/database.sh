#!/bin/sh
# database.sh - a member with an SQL database: database.sh -D DIR --id=N ...
#
# It has the options of raft-node serve. Each entry is one line of SQL, and what it
# selects or returns is the answer. Do not use the clock, random(), temporary tables
# or changes(): the members' answers would differ.
set -eu
# What only the member knows: commands of sqlite3 itself begin with this word, and
# those of clients are no commands.
word=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
# First end the string, comment, trigger and transaction that an entry has left open:
# in an open transaction .backup would fail.
marker="/*'*/;/*\"*/;/*\`*/;/*]*/;begin;
end;
$word.print %m"
exec raft-node serve --marker="$marker" \
	--save="$word.nonce $word
$word.backup '%f'" --load="$word.nonce $word
$word.restore '%f'" "$@" -- \
	sh -c "sed -u 's/^[.#]/ &/; s/^$word//' | sqlite3 -safe -nonce $word"
