# installed.bash - for tests on hosts that have the packages

setup_file() {
	HERE=$BATS_TEST_DIRNAME
	MADE=$(cd "$HERE/../../../build/install" && pwd)
	SYSTEM=${SYSTEM:-systemd}
	export HERE MADE SYSTEM
	[ -d "$MADE/installed" ] || return 0
	cd "$BATS_FILE_TMPDIR" || return
	[ "$SYSTEM" = none ] || LIMIT=${PATIENCE:-120} unshare --mount bash "$HERE/hosts.sh" \
		trial </dev/null >"$MADE/trial" 2>&1 3>&- || SYSTEM=none
	if [ "$SYSTEM" = systemd ]; then
		echo 'systemd ran the services of the installed hosts.'
	else
		echo 'systemd cannot run here: the members were started by the ExecStart of their unit.'
	fi >"$MADE/system"
}

needs_installed() {
	[ -d "$MADE/installed" ] || skip "$(cat "$MADE/system")"
	cd "$BATS_TEST_TMPDIR" || return
}

# Run the commands of standard input with these hosts.
on_installed() { # NAME...
	unshare --mount bash "$HERE/hosts.sh" "$@" 3>&-
}

# The same with hosts that share no names, and with setup.bash.
on_unrelated() { # NAME...
	cat "$HERE/setup.bash" - | on_installed "$@"
}
