#!/usr/bin/env bats
#
# The commands of README and the guide, as printed there. Those that build and install are
# run by .ci/run and tests/system/install.

load library/examples

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kill_listed "$BATS_TEST_TMPDIR/pids"
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 20 "$BATS_TEST_TMPDIR"/*.log || true
	cluster_stop
}

# The indented lines from a heading to the next one.
examples() { # HEADING
	sed -n "/^$1\$/,/^## /s/^    //p" "$ROOT/README.md"
}

# The lines of all sessions: commands after a $, and their output.
sessions() { # FILE
	awk '/^    \$ / { on = 1 } !/^    / { on = 0 } on { print substr($0, 5) }' "$ROOT/$1"
}

# Run the commands of the file `session', and write printed.log.
print_session() {
	{
		# A busy machine adds messages about waiting.
		echo 'exec 2>messages.log'
		# shellcheck disable=SC2016 # For that shell.
		sed -n 's/^\$ //p' session | sed 's/ &$/ \& echo $! >>pids/'
		echo wait
	} >commands
	# On a terminal, as some output differs there.
	env -u RAFT_CLUSTER_DIR SHELL=/bin/sh script -qec \
		'stty cols 80 -onlcr; bash -eo pipefail commands' /dev/null </dev/null >printed.log 3>&-
}

# Copy a session, with the indexes in FILE in place of those that raft-append prints.
with_indexes() { # FILE
	awk -v file="$1" '/^\$ / { appends = /^\$ raft-append / }
		appends && /^[0-9]+$/ { getline <file } 1'
}

# The commands of a column of their table.
column() { # NUMBER
	sed -n '/^## The commands/,/^## /p' "$ROOT/README.md" | grep '^| `' | cut -d '|' -f $(($1 + 1)) | cut -d '`' -f 2
}

# Run the commands of a column in a new directory; those that never end, in the background.
run_column() ( # NUMBER
	local name command commands
	mkdir "$1"
	cd "$1" || exit
	printf '%s\n' http://localhost/a http://localhost/b >urls
	for name in deploy fetch; do
		# shellcheck disable=SC2016 # For that script.
		printf '%s\n' '#!/bin/sh' 'echo "$0" "$@" >>ran' >"$name"
		chmod +x "$name"
	done
	mapfile -t commands < <(column "$1")
	for command in "${commands[@]}"; do
		case $command in
		*' -f'* | raft-each*)
			sh -c "exec $command" >>followed 2>>../background.log 3>&- &
			echo "$!" >>../pids
			;;
		*) sh -c "$command" ;;
		esac
	done
)

# A job may run twice if its worker was too slow to keep it.
ran_the_same() {
	cmp <(sort -u 1/ran) <(sort -u 2/ran)
}

@test "readme: the first commands are the two that CI runs" {
	[ "$(examples '# raftkit' | sed 's/ *#.*//')" = $'make demo\nmake check' ]
}

@test "readme: each command of the table does what its twin on one host does" {
	cluster_start 1
	run_column 1
	run_column 2
	[ "$(<1/ran)" = "$(printf './%s\n' deploy 'fetch http://localhost/'{a,b})" ]
	wait_for ran_the_same
	wait_for grep -qw started 1/followed
	wait_for grep -qw started 2/followed
}

@test "readme: the status page is at the URL that raft-status --leader prints" {
	cluster_start 1
	curl -sSf -H 'Accept: text/html' -o page "$(raft-status --leader)"
	grep -q '<h2>Members' page
}

@test "readme: the sessions print what they show, one after the other in one shell" {
	local bin=${PATH%%:*} types
	mkdir -p build/plain
	ln -s "$bin" build/plain/bin
	export RAFT_CLUSTER_DIR=$PWD/raft-cluster
	sessions README.md | sed "s/127.0.0.1:7400/127.0.0.1:$(free_port)/g" >session
	grep -q 'raft-cluster kill leader' session
	PATH=${PATH#*:} print_session

	# A busy machine may also add an election, whose entry shifts the later indexes.
	cluster_start 3
	raft-dump --all --format='%y\n' >types
	types=$(head -n 5 types | xargs)
	if [ "$types" != 'configuration data data noop data' ]; then
		raft-dump --format='%i\n' >indexes
		with_indexes indexes <session >shifted
		mv shifted session
	fi
	# On a terminal, jq adds colours.
	sed 's/\x1b\[[0-9;]*m//g' printed.log | diff <(grep -v '^\$ ' session) -
}

@test "guide: the sessions print what they show, one after the other in one shell" {
	# The python3 of provide_library may preload a sanitizer, which no other program may inherit.
	local python
	python=$(command -v python3)
	export RAFT_CLUSTER_DIR=$PWD/raft-cluster
	provide_library
	# A block of code begins with the name of its file.
	awk '/^```./ { getline; file = $2 } /^```$/ { file = "" } file { print >file }' \
		"$ROOT/man/README.md"
	"$python" -B "$BATS_TEST_DIRNAME/session.py" --guide "$ROOT/man/README.md" 3>&-
}

@test "guide: the check for failed jobs is silent only if the group has none" {
	local check
	check=$(sed -n '/--failed -J/s/^\$ //p' "$ROOT/man/README.md")
	cluster_start 1
	# The query fails, as the group does not exist. Most scripts lack pipefail.
	[ -n "$(sh -c "$check")" ]
	raft-append -k jobs one
	raft-each -k jobs -g count --drain --no-newline -- true
	prints_nothing sh -c "$check"
	raft-append -k jobs two
	expect_status 1 raft-each -k jobs -g count --drain --no-newline -- false
	[ -n "$(sh -c "$check")" ]
}

@test "readme: it begins a cluster of three hosts as the manual does" {
	examples '## On three hosts' | grep '^host' >commands
	grep -q 'raft-setup new' commands
	# shellcheck disable=SC2016 # The backquotes are Markdown's.
	sed -n '/^host1# raft-setup new/,/^```/{ /^```/!p }' "$ROOT/man/raft-setup.1.md" | cmp - commands
}
