#!/usr/bin/env bats
#
# The examples of README, the manual and --help, with the entries of awkward.bash.

load helpers
load awkward
load printed

setup() {
	ENTRIES=$BATS_TEST_TMPDIR/entries
	awkward_entries "$ENTRIES"
	export no_proxy='*'
}

teardown() {
	kill_listed "$BATS_TEST_TMPDIR/pids"
	cluster_stop
}

# Append each entry, and write its index to ../index/NAME.
append_all() { # KEY
	local entry
	mkdir -p ../index
	for entry in "$ENTRIES"/*; do
		raft-append -1 -k "$1" <"$entry" >"../index/${entry##*/}"
	done
}

# Set $names to the entries that can be an argument.
read_names() {
	local entry name
	names=()
	for entry in "$ENTRIES"/*; do
		case ${entry##*/} in empty | nul) continue ;; esac
		IFS= read -rd '' name <"$entry" || true
		names+=("$name")
	done
}

# Print each entry as a line of base64.
encoded() {
	local entry
	for entry in "$ENTRIES"/*; do
		base64 "$entry" | grep . || echo
	done
}

# Let the worker of an example end when its jobs are done, and make one attempt at each.
draining() {
	sed 's/raft-each /&--drain /; s/--tries=3 --backoff=1m//'
}

failed_indexes() { # GROUP
	raft-each -g "$1" --failed -J | jq .index
}

# Start a server of Python, and send all that curl sends in this directory to it.
serve() { # PORT ARG...
	python3 -B "${@:2}" >/dev/null 2>&1 3>&- &
	echo $! >>"$BATS_TEST_TMPDIR/pids"
	disown
	echo "connect-to \"::127.0.0.1:$1\"" >.curlrc
	export CURL_HOME=$PWD
	# Another port, which shows that the setting works.
	wait_for curl -s "127.0.0.1:$(free_port)"
}

compresses() {
	local name example
	read_names
	append_all files
	touch blank one
	for example in "$(command_with raft-each.1 '-g zip -j2')" \
		"$(help_command_with raft-each gzip | draining | sed 's/-g zip/-g help/')"; do
		touch -- "${names[@]}"
		expect_status 1 paste_in <<<"$example"
		for name in "${names[@]}"; do rm -- "$name.gz"; done
		[ "$(echo ./*)" = './blank ./one' ]
	done
	failed_indexes zip | cmp - <(cat ../index/{empty,nul})
}

@test "awkward: raft-each compresses the files that are queued, and no others" {
	for_each_shell compresses
}

passes_arguments() {
	local name
	read_names
	append_all jobs
	printf '#!/bin/sh\nprintf "%%s\\0" "$#" "$@" >>got\n' >fetch
	chmod +x fetch
	# shellcheck disable=SC2016 # The backquotes are Markdown's.
	grep -o 'raft-each[^`]*./fetch' "$DOCUMENTS/README.md" | draining | expect_status 1 paste_in
	printf '1\0%s\0' "${names[@]}" '' | sort -z | cmp - <(sort -z got)
	failed_indexes workers | cmp - ../index/nul

	touch -- "${names[@]}"
	command_with README 'wc -l' | paste_in
	failed_indexes count | cmp - <(cat ../index/{empty,nul})
}

@test "awkward: the workers of README and the guide get each job as an argument" {
	for_each_shell passes_arguments
}

downloads() {
	local entry port
	port=$(free_port)
	mkdir -p ../www/moved ../index
	echo moved >../www/moved/index.html
	serve "$port" -m http.server -b 127.0.0.1 -d ../www "$port"
	echo "http://127.0.0.1:$port/moved" >urls.txt
	for entry in "$ENTRIES"/*; do
		echo "${entry##*/}" >"../www/${entry##*/}"
		printf 'http://127.0.0.1:%s/%s?' "$port" "${entry##*/}" | cat - "$entry" |
			raft-append -1 -k jobs >"../index/${entry##*/}"
	done
	block_with raft-each.1 urls.txt | draining | expect_status 1 paste_in
	[ "$(<moved)" = moved ]
	failed_indexes workers >failed
	grep -xf ../index/two-lines failed
	[ "$(wc -l <failed)" -le 5 ]
	for entry in "$ENTRIES"/*; do
		entry=${entry##*/}
		grep -qxf "../index/$entry" failed || [ "$(<"$entry")" = "$entry" ]
	done
}

@test "awkward: raft-each downloads each URL, or its job fails" {
	for_each_shell downloads
}

imports() {
	append_all orders
	block_with raft-each.1 'TABLE orders' | paste_in
	sqlite3 shop.db 'SELECT id, lower(hex(item)) FROM orders ORDER BY id' |
		cmp - <(raft-dump -k orders --format='%i|%x\n')
}

@test "awkward: raft-each stores each order in SQLite as it is" {
	for_each_shell imports
}

installs() {
	local entry
	for entry in "$ENTRIES"/*; do
		raft-append -1 -k app.conf <"$entry"
		command_with raft-each.1 app.new | paste_in
		cmp app.conf "$entry"
		rm app.conf
		command_with raft-dump.1 'mv new app.conf' | paste_in
		cmp app.conf "$entry"
		command_with raft-append.1 '-1 -k app.conf' | paste_in
		raft-dump --latest -k app.conf --raw | cmp - "$entry"
	done
}

@test "awkward: a file that is stored under a key comes back unchanged" {
	for_each_shell installs
}

posts() {
	local entry port
	port=$(free_port)
	append_all mail
	echo 0 >failures
	serve "$port" "$BATS_TEST_DIRNAME/handler.py" "$port"
	command_with raft-http.5 8080/mail | draining | paste_in
	for entry in "$ENTRIES"/*; do
		printf '/mail '
		cat "$entry"
		echo
	done | cmp - handled
}

@test "awkward: a web application gets each job as it is" {
	for_each_shell posts
}

count() {
	block_with raft-http.5 '/v1/keys/n"' | url=$RAFT_ENDPOINTS paste_in
}

counts() {
	local entry
	count
	[ "$(raft-dump --latest -k n --raw)" = 1 ]
	raft-append -k n 010
	count
	[ "$(raft-dump --latest -k n --raw)" = 11 ]
	for entry in "$ENTRIES"/*; do
		raft-append -1 -k n <"$entry"
		run -2 count
		raft-dump --latest -k n --raw | cmp - "$entry"
	done
}

@test "awkward: the counter of raft-http(5) refuses a value that is no number" {
	[ -z "${SAFE-}" ] || skip 'the example has no certificate'
	for_each_shell counts
}

consume() {
	block_with raft-dump.1 '>entries' | PATH=$PWD:$PATH paste_in
}

consumes() {
	local entry
	printf '#!/bin/sh\nbase64 | grep . >>got || echo >>got\n' >process
	chmod +x process
	raft-cert client -q --scope=read "$RAFT_TLS" reader
	raft-cert client -q --scope=read --keys='a/*' "$RAFT_TLS" limited
	for entry in "$ENTRIES"/*; do
		raft-append -1 -k a/b <"$entry"
		RAFT_TLS=$RAFT_TLS/reader consume
	done
	encoded | cmp - got

	rm got index
	RAFT_TLS=$RAFT_TLS/limited consume
	append_all a/b
	RAFT_TLS=$RAFT_TLS/limited consume
	{ encoded && encoded; } | cmp - got
}

@test "awkward: a consumer that may not write gets each entry once" {
	SAFE=1 for_each_shell consumes
}

meets_another_cluster() {
	ln -s "$(type -P true)" process
	raft-append one
	consume
	raft-cluster kill all
	rm -r "$RAFT_CLUSTER_DIR"
	cluster_start 1
	raft-append one two
	run -8 consume
}

@test "awkward: that consumer does not take its index to another cluster" {
	for_each_shell meets_another_cluster
}

# Turn the output of the examples for jq into lines of base64.
from_jq() {
	command jq -r '.data_base64? // @base64'
}

lists() {
	append_all a
	encoded >expected
	command_with README --since=10m | sed 's/| grep.*//' | paste_in | from_jq | cmp - expected
	command_with raft-dump.1 '-f -J' | sed 's/ -f//' | paste_in | from_jq | cmp - expected
	help_command_with raft-dump '-f -J' | sed 's/ -f//' | paste_in | from_jq | cmp - expected
	raft-cluster down
	command_with raft-data.5 '-f -J' | sed "s/ -f//; s|DIR|$RAFT_CLUSTER_DIR/1|" | paste_in |
		from_jq | cmp - expected
}

@test "awkward: the examples for jq print each entry" {
	for_each_shell lists
}

searches() {
	append_all logs/web1
	raft-append -k logs/web1 $'error: caf\351' 'error: disk full'
	command_with raft-dump.1 '| grep' | paste_in | cmp - <(printf 'error: %s\n' $'caf\351' 'disk full')
}

@test "awkward: a search finds the lines that follow binary data" {
	for_each_shell searches
}

copies() {
	append_all jobs
	raft-snapshot save -q backup.snap
	block_with raftkit-troubleshooting.7 saved.ndjson | sed s/SOURCE/backup.snap/ | paste_in
	command_with raftkit-operations.7 7:506 |
		sed "s|7:506|:$(<../index/two-lines)|; s|/var/lib[^ ]*|backup.snap|; s|/srv/||g" | paste_in
	raft-dump -k jobs --format='%b\n' | cmp - <(for _ in {1..3}; do encoded; done)
}

@test "awkward: entries that are appended again keep their data" {
	for_each_shell copies
}

deletes() {
	local name
	read_names
	for name in "${names[@]}"; do
		tolerate 2 raft-append -k "cache/$name" value
	done
	raft-append -k other value
	[ "$(raft-dump --latest -J | wc -l)" -ge 7 ]
	block_with raft-append.1 "'cache/*'" | paste_in
	[ "$(raft-dump --latest --format=%k)" = other ]
}

@test "awkward: all keys with a prefix are deleted" {
	for_each_shell deletes
}

cleans_up() {
	local name
	read_names
	mkdir -p logs/in other
	for name in "${names[@]}"; do echo line >"logs/in/$name.log"; done
	rm 'logs/in/*.log'
	tolerate 1,2 raft-ship --many -k logs --state=ship 'logs/**/*.log'
	find ship -name state | sort >kept
	[ "$(wc -l <kept)" -ge 7 ]
	for name in "${names[@]}" $'x\n'"$PWD/other"; do
		mkdir -p "ship/old/$name"
		touch "ship/old/$name/state"
	done
	find ship -name state -exec touch -d '40 days ago' {} +
	block_with raft-ship.1 'find /var/lib/ship' | sed "s|/var/lib/ship|$PWD/ship|" | paste_in
	[ -d other ]
	find ship -name state | sort | cmp - kept
}

@test "awkward: the clean-up of raft-ship(1) removes only the states of logs that are gone" {
	for_each_shell cleans_up
}
