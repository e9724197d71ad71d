#!/usr/bin/env bats
# The lists of keys and entries on the page, on a cluster in use.

load ../../programs/helpers
load browser

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	browser_start
}

teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || text_of body || true
	browser_stop
	[ -z "${worker:-}" ] || kill "$worker" || true
	cluster_stop
}

# The column "Data" of a list, the oldest row first.
data_of() { # keys|entries
	in_page "[...document.querySelectorAll('#newest-$1 td:last-child')]
		.map(cell => cell.innerText).reverse().join('\n')"
}

lists() { # keys|entries LINE...
	[ "$(data_of "$1")" = "$(printf '%s\n' "${@:2}")" ]
}

# The last eight entries, escaped by raft-dump, and cut as the page cuts them.
dumped() {
	raft-dump -n 8 | sed -E '1d; s/^[^Z]*Z +[0-9]+ //; s/^(.{200}).+/\1…/'
}

# The entries must have no keys.
agrees_with_dump() {
	lists entries "$(dumped)"
}

# Click the Nth row from the top, and wait for the entry. The mouse could miss, as
# rows move when the sections above them grow.
open_row() { # keys|entries N
	in_page "document.querySelectorAll('#newest-$1 td:last-child')[$2 - 1].click()"
	wait_for is_true 'document.querySelector("dialog").open'
}

# Click outside the entry.
close_row() {
	local type
	for type in mousePressed mouseReleased; do
		browser Input.dispatchMouseEvent \
			"{\"type\":\"$type\",\"x\":1,\"y\":1,\"button\":\"left\",\"clickCount\":1}"
	done
	wait_for is_true '!document.querySelector("dialog").open'
}

# Append as many entries of raftkit's own, as locks and workers do.
bury() { # COUNT
	seq "$1" | curl -sSf -o /dev/null --data-binary @- \
		"$(url_of 1)/v1/keys?key=@filler&split=lines&reserved=1"
}

@test "entries: locks, a worker and a change of the leader hide none of the newest" {
	cluster_start 3 "$STEADY"
	lead_by 1
	raft-append hello
	for _ in $(seq 25); do
		raft-lock deploy -- true
	done
	browse "$(url_of 2)/"
	wait_for lists entries hello

	raft-each -g g --no-newline -- true 3>&- 7>&- 8<&- &
	worker=$!
	seq 3 | raft-append --print=none
	lead_by 3
	wait_for lists entries hello 1 2 3
	# The page searches while it is open, and after a load.
	seq 1000 | raft-append --print=none
	bury 60000
	bury 60000
	raft-append --print=none a b
	bury 300
	wait_for lists entries 995 996 997 998 999 1000 a b
	agrees_with_dump
	browse "$(url_of 1)/"
	wait_for agrees_with_dump
	prints_nothing complaints
}

@test "entries: large ones are cut short, and a click shows all" {
	local first index long
	cluster_start 1
	first=$(printf 'a%01048575d' 1 | raft-append --one -k a)
	index=$(printf 'b%01048575d' 2 | raft-append --one -k b)
	raft-append -k c later
	browse "$(url_of 1)/"
	printf -v long '%0199d…' 0
	wait_for lists entries "a$long" "b$long" later
	wait_for lists keys "a$long" "b$long" later

	open_row keys 2
	# The shell would take long to read all of the dialog.
	[ "$(text_of 'dialog h2')" = "Entry $index" ]
	shows 'dialog p' 'key b'
	is_true 'document.querySelector("dialog samp").textContent === "b" + "2".padStart(1048575, "0")'
	picture entry
	raft-forget --yes -q --erase "$first" "$index"
	wait_for lists entries erased erased later
	wait_for lists keys erased erased later
	seq -f '%.0f' 50 | awk '{ printf "%s %043000d\n", $1, 0 }' | raft-append --print=none
	wait_for agrees_with_dump
	# The entry stays open, although its row is gone.
	is_true 'document.querySelector("dialog").open'
	close_row
	prints_nothing complaints
}

@test "entries: bytes that are not text are escaped as by raft-dump, and markup stays text" {
	local data index tag='<img src=x onerror=alert(1)>'
	cluster_start 1
	for data in 'GET /caf\xe9/menu.html' 'caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x99\x82 \\xe9' \
		'\x00\x1b[31m\r\n\t\x7f' '\xc0\xaf \xed\xa0\x80 \xf4\x90\x80\x80 \xe2\x82' "$tag\\xff"; do
		index=$(printf %b "$data" | raft-append --one)
	done
	browse "$(url_of 1)/"
	wait_for shows '#newest-entries' 'GET /caf\xe9/menu.html'
	agrees_with_dump
	open_row entries 1
	shows dialog "Entry $index"$'\n'
	shows dialog "$tag\\xff"
	is_true '!document.querySelector("img")'
	prints_nothing complaints
}

@test "entries: an erased one says so, a forgotten one goes, and a key keeps its value" {
	local secret
	cluster_start 1
	raft-append -k conf/a 'old value'
	secret=$(raft-append -k password secret)
	raft-append last
	bury 100
	browse "$(url_of 1)/"
	wait_for lists entries 'old value' secret last
	raft-forget --yes -q --erase "$secret"
	wait_for lists entries 'old value' erased last
	wait_for lists keys 'old value' erased
	open_row entries 2
	shows dialog "Entry $secret"$'\n'
	shows dialog erased
	close_row

	raft-forget --yes -q --before=$((secret + 1))
	wait_for lists entries last
	browse "$(url_of 1)/?login=0"
	wait_for shows '#newest-keys' 'old value'
}

@test "entries: those that retention has kept are listed" {
	cluster_start 1 --keep='audit=forever'
	raft-append -k audit --print=none one two
	seq 100 | raft-append --print=none
	raft-forget --yes -q --before="$(raft-append last)"
	browse "$(url_of 1)/"
	wait_for lists entries one two last
	[ "$(raft-dump -n 8 --raw | xargs)" = 'one two last' ]
}

@test "entries: running jobs are shown with their data, which stay text" {
	local tag='<img src=x onerror=alert(1)>' first
	cluster_start 1
	first=$(raft-append -k jobs "$tag")
	head -c 500000 /dev/zero | tr '\0' x | raft-append -k jobs --print=none
	raft-append -k jobs --print=none queued
	raft-each -g g -k jobs -j2 --no-newline -- sleep 1000 3>&- &
	worker=$!
	browse "$(url_of 1)/"
	wait_for shows '#in-progress' "$(printf 'x%.0s' {1..200})…"
	[[ $(text_of '#in-progress') == *"g $first $HOSTNAME "*' running since '*"$tag"$'\n'* ]]
	fails shows '#in-progress' queued
	is_true '!document.querySelector("img")'
	picture running
	raft-forget --yes --erase "$first"
	wait_for fails shows '#in-progress' onerror
	prints_nothing complaints
}
