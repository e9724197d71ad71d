#!/usr/bin/env bats

# The tutorial and the pages of section 3, as they are printed.

load examples

setup_file() {
	export PAGES=$BATS_FILE_TMPDIR
	sh "$ROOT/man/reference.sh" "$PAGES" >"$PAGES/links"
}

# The name of the page that describes a function.
page_of() { # FUNCTION
	sed -n "s/^$1://p" "$PAGES/links"
}

# Build the example of raftkit(3), or that of a function as its page shows it.
build() { # NAME
	if [ "$1" = raftkit ]; then
		sed -n '/^## DESCRIPTION/,$p' "$ROOT/man/raftkit.3.md"
	else
		sed -n '/^## EXAMPLES/,$p' "$PAGES/$(page_of "$1").3.md"
	fi | awk '/^#(include|define)/ { on = 1 } on && /^```/ { exit } on' >"$1.c"
	[ "$1" = raftkit ] || sed '1,/^$/d' "$ROOT/man/examples/$1.c" | cmp - "$1.c"
	# shellcheck disable=SC2046 # Several options.
	cc "$1.c" -o "$1" -pthread $(pkg-config --cflags --libs raftkit)
}

@test "manual: the commands of the tutorial print what it shows" {
	awk '/^```/ { on = 0 } /^\$ / { on = 1 } on' "$ROOT/man/raftkit-tutorial.7.md" >session
	sed -n "s|/usr/share|$ROOT/cmd/files/share|; s/^\$ //p" session >commands
	grep -v '^\$ ' session >expected
	# Only the program that is killed may fail.
	sed -i 's/^timeout .*/& || [ $? -eq 137 ]/' commands
	bash -e commands >printed 3>&-
	diff expected printed
	[ -s printed ]
}

@test "manual: the code of the tutorial is that of the examples" {
	local file
	awk '/^<!-- This is in / { file = $5 }
		/^```/ { in_code = !in_code; if (!in_code) file = ""; next }
		in_code && file { print >"shown." file }' "$ROOT/man/raftkit-tutorial.7.md"
	sed -n '/^#include/,$p' "$EXAMPLES/never-twice.c" | diff - shown.never-twice.c
	[ "$(wc -l <shown.never-twice.c)" -le 30 ]
	for file in table.c only-one.c store.c; do
		[ -s "shown.$file" ]
		run -1 grep -Fxvf <(tr -d '\t' <"$EXAMPLES/$file") <(tr -d '\t' <"shown.$file")
	done
}

@test "manual: the example of each page works" {
	local file name
	build raftkit
	for file in "$ROOT"/man/examples/*.c; do
		build "$(basename "$file" .c)"
	done
	# Some examples append without a session, which an election would leave in doubt.
	cluster_start 3 "$STEADY"
	./raftkit
	[ "$(raft-dump -i "$(./rk_client_append)" --raw)" = one ]
	[[ $(./rk_client_read | tr -d '0-9\n') == ' hello one two' ]]
	wait_for sh -c './rk_client_open | grep -E "^[0-9a-f]+$"'
	wait_for sh -c './rk_client_status | grep "^healthy: .* 3 of 3 members up"'

	[ "$(./rk_client_key_get)" = gray ]
	raft-append -k config/color red
	[ "$(./rk_client_key_get)" = red ]
	seq 8 | xargs -P 8 -n 1 ./rk_client_append_keyed
	[ "$(raft-dump --raw -k visits)" = "$(seq 8)" ]
	raft-dump --raw >entries
	wait_for sh -c './rk_reader_open cluster/1 | cmp - entries'

	# These only have to succeed, as does any new example.
	rm rk_client_{open,append,append_keyed,read,key_get,status} rk_reader_open
	for file in "$ROOT"/man/examples/*.c; do
		name=$(basename "$file" .c)
		[[ ! -e $name || $name =~ rk_serve_machine|rk_client_query ]] ||
			"./$name" </dev/null
	done
}

@test "manual: the example of rk_serve_machine(3) replies, and stops on SIGTERM" {
	local pid
	build rk_serve_machine
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS
	./rk_serve_machine "$RAFT_ENDPOINTS" 3>&- &
	pid=$!
	wait_for raft-status
	[ "$(raft-append a b)" = $'ticket 1\nticket 2' ]
	kill "$pid"
	wait "$pid"
}

@test "manual: the example of rk_client_query(3) asks SQLite" {
	build rk_client_query
	printf '#!/bin/sh\nexec sqlite3 -cmd ".timeout 60000" parts.db\n' >bin/parts
	chmod +x bin/parts
	eval "$(raft-cluster up -n 1 -o "--one-shot --query=$PWD/bin/parts" -- "$PWD/bin/parts")"
	raft-append 'create table part (n); insert into part values (1), (2);'
	[ "$(./rk_client_query)" = 2 ]
}

@test "manual: each function of the headers is in the NAME of one page" {
	cat "$ROOT"/lib/include/raftkit*.h | tr '\n' ' ' |
		grep -oE '(RK_API|RK_CALL) [^;(#]*rk_[a-z_]+\(' |
		sed -E 's/.*\<(rk_[a-z_]+)\($/\1/' | sort >declared
	sed -sn '5,/^$/p' "$PAGES"/*.3.md | grep -o '\<rk_[a-z_]*' | sort >named
	diff declared named
	grep -qx rk_client_append named
}

@test "manual: the pages have every word of the headers' comments and declarations" {
	words() {
		grep -oE '[A-Za-z0-9_]+' | tr '[:upper:]' '[:lower:]' | sort | uniq -c
	}
	sed -E '/^#ifdef __cplusplus/,/^#endif/d; /^#(if|endif|include)/d
		/^#define (RAFTKIT_|RK_(API|CHECKED|CALL) )/d; s/^RK_(API|CALL)//' \
		"$ROOT"/lib/include/raftkit*.h | words >written
	sed -s '/^## EXAMPLES/,$d; /^##* /d' "$PAGES"/*.3.md | words >shown
	grep -q ' rk_linearizable$' written
	# shellcheck disable=SC2016 # They are awk's.
	prints_nothing awk 'NR == FNR { count[$2] = $1; next } count[$2] < $1' shown written
}

@test "manual: each function has a comment, and raftkit(3) leads to each page" {
	local name
	# Below the code of a function comes text, not the next heading.
	# shellcheck disable=SC2016 # They are awk's.
	prints_nothing awk '/^##/ && heading != "" && !has_text { print heading }
		/^##/ { heading = /\(\)$/ ? $0 : ""; has_text = 0; next }
		/^```/ { in_code = !in_code; next }
		in_code ? /\/\*/ : NF { has_text = 1 }' "$PAGES"/*.3.md
	grep '^- \[' "$ROOT/man/raftkit.3.md" | grep -oP '\[\Krk_\w+' | while read -r name; do
		page_of "$name"
	done | sort -u >listed
	cut -d : -f 2 "$PAGES/links" | sort -u | diff - listed
}
