# watchdog.bash - a test that hangs fails under its own name, and the next one runs
#
# The limit is BATS_TEST_TIMEOUT, in seconds. It is not exported, as it would then reach
# test files that do not load this one, such as those of the previous release.

# Whether this test is expected to end within minutes. Those of the other suites may take
# much longer, and so may any test with DEEPER or with more than an hour of TEST_SECONDS.
is_short_test() {
	[[ $BATS_TEST_FILENAME =~ /tests/(programs|system/released)/ && -z ${DEEPER-} ]] &&
		[[ ${TEST_SECONDS:-3600} =~ ^[0-9]+$ && ${TEST_SECONDS:-3600} -le 3600 ]]
}

# If the whole file has a short limit, the test must end before the file does.
if is_short_test; then
	: "${BATS_TEST_TIMEOUT=$((${TEST_SECONDS:-3600} < 1200 ? TEST_SECONDS * 3 / 4 : 900))}"
fi

descendants_of() { # PID
	local child
	for child in $(pgrep -P "$1"); do
		if [ "$child" != "$watchdog_pid" ]; then
			echo "$child"
			descendants_of "$child"
		fi
	done
}

# Bash handles the signal only when the current command has ended. So kill the test's
# processes, too, but list them before the teardown starts its own.
abort_test_after() { # SECONDS
	local watchdog_pid=$BASHPID status=0 pids
	# Unlike sleep(1), this leaves no process behind when the watchdog is killed.
	read -rt "$1" <> <(:) || status=$?
	[ "$status" -gt 128 ] || return
	pids=$(descendants_of $$)
	# shellcheck disable=SC2086 # Several.
	kill -ABRT $$ && builtin kill -KILL $pids
}

# These replace the timer of bats 1.8 to 1.11, which is a job of the test: `wait' waits for
# it, and `jobs' lists it. Nor does that timer end a command that hangs under `run'.
bats_start_timeout_countdown() { # SECONDS
	trap bats_timeout_trap ABRT
	abort_test_after "$1" &>/dev/null 3>&- &
	watchdog_pid=$!
	disown
}

bats_abort_timeout_countdown() {
	kill -KILL "$watchdog_pid" 2>/dev/null || true
}
