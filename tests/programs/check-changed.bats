#!/usr/bin/env bats
#
# Which tests `make check-changed' chooses.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p tree/{cmd/{each,shared},lib/{disk/store,client/worker},man,tests/{programs,unit/disk/store,search/sim}}
	cd tree || return
	touch cmd/{raft-each.c,each/{table,work}.c,shared/cmd.c} lib/{disk/store/log.c,client/worker/worker.c} \
		man/raft-each.1.md tests/unit/disk/store/test_{log,file}.c tests/search/sim/run.c \
		tests/programs/{raft-each{,-table},raft-lock,completion,manual}.bats
	echo 'load each' >tests/programs/raft-each.bats
	git init -q
	commit
}

commit() {
	git add .
	git -c user.name=test -c user.email=test@example.org commit -q -m test
}

# Change FILE, and print the names of the chosen tests.
chosen_for() { # FILE
	echo change >>"$1"
	sh "$BATS_TEST_DIRNAME/../tools/changed.sh" HEAD 2>../said | sed 's|.*/||' | paste -s -d ' '
	commit
}

@test "check-changed: a file gets the tests of its program, part or module" {
	[ "$(chosen_for cmd/raft-each.c)" = 'completion.bats raft-each-table.bats raft-each.bats' ]
	[ "$(chosen_for cmd/each/work.c)" = 'raft-each-table.bats raft-each.bats' ]
	[ "$(chosen_for cmd/each/table.c)" = 'raft-each-table.bats raft-each.bats' ]
	[ "$(<../said)" = 'cmd/each/table.c: raft-each.bats raft-each-table.bats' ]
	[ "$(chosen_for lib/disk/store/log.c)" = 'test_file.c test_log.c' ]
	[ "$(chosen_for lib/client/worker/worker.c)" = 'raft-each-table.bats raft-each.bats' ]
	[ "$(chosen_for man/raft-each.1.md)" = 'completion.bats manual.bats' ]
}

@test "check-changed: a program gets its tests by any of their names, or else the main tests" {
	mkdir cmd/ship
	touch tests/programs/{raft-ship,ship-identity,ship-logrotate,revoke}.bats
	commit
	[ "$(chosen_for cmd/ship/log.c)" = 'raft-ship.bats ship-identity.bats ship-logrotate.bats' ]
	[ "$(chosen_for cmd/raft-cert.c)" = 'completion.bats revoke.bats' ]
	[ "$(chosen_for cmd/raft-new.c)" = 'main completion.bats' ]
}

@test "check-changed: a program gets the only tests of its keys, delays or heads" {
	touch tests/programs/{raft-append,raft-dump,keys,later,head}.bats
	mkdir cmd/{append,dump}
	commit
	[ "$(chosen_for cmd/append/input.c)" = 'keys.bats later.bats raft-append.bats' ]
	[ "$(chosen_for cmd/dump/head.c)" = 'head.bats raft-dump.bats' ]
}

@test "check-changed: a new test chooses itself, and a helper the tests that load it" {
	[ "$(chosen_for tests/programs/new.bats)" = new.bats ]
	[ "$(chosen_for tests/programs/each.bash)" = raft-each.bats ]
}

@test "check-changed: a file without tests of its own gets the main tests, or advice" {
	[ "$(chosen_for cmd/shared/cmd.c)" = main ]
	[ "$(chosen_for Makefile)" = main ]
	[ "$(chosen_for tests/search/sim/run.c)" = '' ]
	grep -F 'not tested here; run the suite of tests/search/sim' ../said
}

@test "check-changed: committed changes count from an earlier commit, and an unknown one fails" {
	echo change >lib/disk/store/log.c
	commit
	run -0 --separate-stderr sh "$BATS_TEST_DIRNAME/../tools/changed.sh" HEAD
	[ "$output" = '' ]
	[[ $stderr == 'no file differs from HEAD'* ]]
	run -0 --separate-stderr sh "$BATS_TEST_DIRNAME/../tools/changed.sh" HEAD~
	[ "${#lines[@]}" -eq 2 ]
	run -128 sh "$BATS_TEST_DIRNAME/../tools/changed.sh" unknown
}
