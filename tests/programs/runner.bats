#!/usr/bin/env bats
#
# run_tests.py and the helpers that keep test files apart.

# shellcheck disable=SC2016 # For the shell of the inner test.

load helpers

RUNNER=(python3 -B "$BATS_TEST_DIRNAME/../tools/run_tests.py")

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	unset FORBID_SKIPS WITHOUT_FULL ONLY EXCEPT ONLY_TESTS
}

# Run each SCRIPT as a test file, with the options in $OPTIONS.
run_scripts() { # STATUS SCRIPT...
	local script files=()
	for script in "${@:2}"; do
		files+=("$((${#files[@]} + 1)).sh")
		printf '%s\n' "$script" >"${files[-1]}"
	done
	# shellcheck disable=SC2086 # Options are words.
	KEEP_NETWORK=1 run "-$1" "${RUNNER[@]}" --jobs 8 ${OPTIONS-} "${files[@]}"
}

@test "runner: a file that passes gets one line, and skips are counted by reason" {
	run_scripts 0 'printf "%s\n" 1..3 "ok 1 a" "# note" "ok 2 b # skip no disk" \
		"ok 3 - c # SKIP no disk"; echo Killed >&2'
	[ "${#lines[@]}" -eq 3 ]
	[[ ${lines[0]} == 'ok '*[0-9]' s  1.sh' ]]
	[ "${lines[1]}" = 'skipped 2: no disk' ]
	[ "${lines[2]}" = '1 passed, 0 failed, 2 skipped' ]
}

@test "runner: a file fails unless it runs its whole plan and exits 0" {
	run_scripts 1 'echo 1..1; echo "not ok 1 a # skip"; echo why >&2' : 'echo ok 1' \
		'echo 1..2; echo ok 1' 'echo 1..1; echo ok 1; exit 1' \
		'echo "# SEED=7"; echo 1..0; kill -9 $$' 'echo 1..0; echo "Bail out!"' 'echo 1..0'
	[ "$(grep -c '^FAILED' <<<"$output")" -eq 8 ]
	[[ $output == *'1.sh: why'* ]]
	[[ $output == *'6.sh: # SEED=7'* ]]
	[ "${lines[-1]}" = '3 passed, 8 failed, 0 skipped' ]
}

@test "runner: a file that hangs fails, and what a file leaves running is killed" {
	TEST_SECONDS=0.2 run_scripts 1 'sleep 600'
	[[ $output == *'failed: 1.sh: test 1 has not ended within TEST_SECONDS'* ]]
	run_scripts 0 'exec 9>lock; flock 9; timeout 600 sleep 600 & sleep 0.2; echo 1..1; echo ok 1'
	flock -w 100 lock true
}

@test "runner: a filter that selects no test fails the run" {
	ONLY_TESTS=none run_scripts 1 'echo 1..0'
	ONLY_TESTS=some run_scripts 0 'echo 1..0' 'echo 1..1; echo ok 1'
}

@test "runner: it removes nothing behind a mount that a test has left" {
	needs_namespaces
	mkdir precious
	touch precious/file
	echo 'mount --bind -o X-mount.mkdir precious "$TMPDIR/m" && echo 1..1 && echo ok' >1.sh
	KEEP_NETWORK=1 TMPDIR=$PWD unshare --map-root-user --mount "${RUNNER[@]}" 1.sh
	[ -e precious/file ]
}

@test "runner: an unexpected skip fails with FORBID_SKIPS, and not with CI" {
	local skips='echo 1..1; echo "ok 1 a # skip no disk"'
	CI=true run_scripts 0 "$skips"
	FORBID_SKIPS=1 run_scripts 1 "$skips"
	FORBID_SKIPS=1 OPTIONS=--may-skip=disk run_scripts 0 "$skips"
}

@test "runner: a skip as cmocka 1.1.5 prints it is no failure" {
	run_scripts 0 'echo 1..2; echo "ok 1 - a"; echo "not ok 2 # SKIP b"'
	[ "${lines[-1]}" = '1 passed, 0 failed, 1 skipped' ]
}

@test "runner: WITHOUT_FULL leaves out the tests that have the tag full" {
	printf '%s\n' '@test a { true; }' '# bats test_tags=full' '@test b { false; }' >a.bats
	PATH=${PATH//$BATS_LIBEXEC:/} # It has an inner script of that name.
	KEEP_NETWORK=1 WITHOUT_FULL=1 run -0 "${RUNNER[@]}" a.bats
	[ "${lines[-1]}" = '1 passed, 0 failed, 0 skipped' ]
	KEEP_NETWORK=1 run -1 "${RUNNER[@]}" a.bats
	[ "${lines[-1]}" = '1 passed, 1 failed, 0 skipped' ]
}

@test "runner: without make, a file still gets every variable that make exports to tests" {
	local name names tests=$BATS_TEST_DIRNAME/..
	names=$(sed -n 's/^export \([A-Z_]*\) .*/\1/p' "$tests"/{tests,programs/*/suite}.mk)
	echo env >env.sh
	env -i PATH="$PATH" KEEP_NETWORK=1 sh "$tests/tools/run-test.sh" env.sh >got
	grep -Fx "LIBRARY_TESTS=$PWD/build/plain/tests/programs/library" got
	for name in ${names:?}; do
		grep "^$name=" got
	done
}

@test "runner: a test may fail only if it is listed with a reason" {
	printf '%s\n' 'a: one' '	its message has changed' 'a: two' >list
	OPTIONS=--may-fail=list run_scripts 0 'echo 1..1; echo "not ok 1 a: one"; exit 1'
	OPTIONS=--may-fail=list run_scripts 1 'echo 1..1; echo "not ok 1 a: two"; exit 1'
}

@test "runner: in a shared network, the clusters of a file keep to its own ports" {
	local first url script='raft-cluster run -n 1 -- sh -c "echo $TEST_PORTS \$RAFT_ENDPOINTS" >>got
		until [ "$(wc -l <got)" -eq 2 ]; do sleep 0.1; done; echo 1..1; echo ok 1'
	TEST_SECONDS=120 run_scripts 0 "$script" "$script"
	[ "$(cut -d ' ' -f 1 got | sort -u | wc -l)" -eq 2 ]
	while read -r first url; do
		((first < ${url##*:} && ${url##*:} < first + 200))
	done <got
}

# Run a command so many times at once.
at_once() { # COUNT COMMAND...
	local pids=() pid
	while [ "${#pids[@]}" -lt "$1" ]; do
		"${@:2}" 3>&- &
		pids+=("$!")
	done
	for pid in "${pids[@]}"; do
		wait "$pid"
	done
}

@test "ports: free_port gives none that raft-cluster may draw before it is in use" {
	local lowest
	lowest=$(sed -n 's/.*shuf -n 1 -i \([0-9]*\)-.*/\1/p' \
		"$BATS_TEST_DIRNAME/../../cmd/raft-cluster.sh")
	TEST_PORTS='' at_once 20 free_port >got
	[ "$(wc -l <got)" -eq 20 ]
	[ "$(sort -n got | tail -n 1)" -lt "$lowest" ]
}

@test "ports: callers at the same moment get different ports" {
	TEST_PORTS=${TEST_PORTS:-10000} at_once 50 free_port >got
	[ "$(sort -u got | wc -l)" -eq 50 ]
	TEST_PORTS=10000 TEST_PORTS_USED=used \
		at_once 10 "$BATS_TEST_DIRNAME/../tools/ports/shuf" -n 1 -i 20000-32000 >got
	[ "$(sort -u got | wc -l)" -eq 10 ]
}

# Write a test file that loads the helpers.
write_bats() { # FILE LINE...
	mkdir -p "$(dirname "$1")"
	printf '%s\n' "load '$BATS_TEST_DIRNAME/helpers'" "${@:2}" >"$1"
	PATH=${PATH//$BATS_LIBEXEC:/} # It has an inner script of that name.
}

@test "watchdog: a test that hangs fails under its name, and the next one runs" {
	write_bats a.bats 'teardown() { touch "$BATS_TEST_DESCRIPTION.ended"; }' \
		'@test nested { run sh -c "trap \"\" TERM; sleep 600; true"; }' \
		'@test waiting { sleep 600 & wait; }'
	KEEP_NETWORK=1 BATS_TEST_TIMEOUT=3 TEST_SECONDS=120 run -1 "${RUNNER[@]}" a.bats
	[[ $output == *'failed: a.bats: nested # timeout after 3s'* ]]
	[[ $output == *'failed: a.bats: waiting # timeout after 3s'* ]]
	[ "${lines[-1]}" = '0 passed, 2 failed, 0 skipped' ]
	[ -e nested.ended ]
	[ -e waiting.ended ]
}

@test "watchdog: it is no job of the test, and delays no test that ends" {
	write_bats a.bats '@test a { true & wait; }' '@test b { prints_nothing jobs -p; }' \
		'@test c { skip; }'
	KEEP_NETWORK=1 BATS_TEST_TIMEOUT=600 TEST_SECONDS=120 run -0 "${RUNNER[@]}" a.bats
	[ "${lines[-1]}" = '2 passed, 0 failed, 1 skipped' ]
}

@test "watchdog: tests that may take hours have no limit of their own" {
	limit_of() { # FILE [VARIABLE=VALUE]
		write_bats "$1" '@test a { echo "${BATS_TEST_TIMEOUT-none}" >limit; }'
		env -u BATS_TEST_TIMEOUT -u DEEPER -u TEST_SECONDS "${@:2}" bats "$1" >&2 && cat limit
	}
	[ "$(limit_of tests/programs/a.bats)" = 900 ]
	[ "$(limit_of tests/programs/a.bats TEST_SECONDS=3600)" = 900 ]
	[ "$(limit_of tests/programs/a.bats TEST_SECONDS=600)" = 450 ]
	[ "$(limit_of tests/programs/a.bats TEST_SECONDS=10800)" = none ]
	[ "$(limit_of tests/programs/a.bats DEEPER=4)" = none ]
	[ "$(limit_of tests/system/hosts/a.bats)" = none ]
}

@test "kill: it reaches a daemon of this test file, but not one of another" {
	local daemon='echo $$ >"$0"; exec sleep 120'
	setsid -f flock -F own.lock sh -c "$daemon" own 3>&-
	BATS_FILE_TMPDIR=/other setsid -f flock -F other.lock sh -c "$daemon" other 3>&-
	wait_for test -s own -a -s other
	fails kill -9 "$(<other)"
	kill_listed other
	wait_for kill "$(<own)"
	flock -w 100 own.lock true
	fails flock -n other.lock true
	builtin kill "$(<other)"
}

@test "sample: a seed chooses the same lines again, and without one all are kept" {
	seq 100 | SAMPLE='' sample 5 | cmp - <(seq 100)
	seq 100 | SAMPLE=1 sample 5 >chosen
	[ "$(wc -l <chosen)" -eq 5 ]
	seq 100 | SAMPLE=1 sample 5 | cmp - chosen
	seq 100 | SAMPLE=2 sample 5 | fails cmp - chosen
}

@test "progress: a build gets one line, a warning its own, and a failure is passed on" {
	local progress=(env -u MAKEFLAGS sh "$BATS_TEST_DIRNAME/../tools/progress.sh" it make -s)
	printf '%s\n' 'all: 1 2 3 4' "1 2 3 4:; @printf '%-4s %s\\n' CC \$@" \
		'warns: all; @echo careful >&2' 'fails: all; @false' >Makefile
	run -0 "${progress[@]}"
	[ "$output" = 'Building it: 20% 50% 70% done' ]
	run -0 --separate-stderr "${progress[@]}" warns
	[ "$stderr" = careful ]
	run -1 --separate-stderr "${progress[@]}" fails
	[[ $stderr == *'Error 1' ]]
}
