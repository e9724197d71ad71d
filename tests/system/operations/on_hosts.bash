# on_hosts.bash - run commands of the manual on hosts in namespaces

# Run the commands of standard input with these hosts and a client.
on_hosts() { # NAME...
	needs_namespaces
	SOURCES=$(cd "${BASH_SOURCE[0]%/*}/../../.." && pwd)
	export SOURCES HERE=$SOURCES/tests/system/operations
	cd "$BATS_TEST_TMPDIR" || return
	unshare --map-root-user --net --mount --pid --fork --kill-child \
		--mount-proc bash -euc "
			. '$HERE/hosts.bash'
			hosts_open client $*
			hosts_install client $*
			$(cat)" 3>&-
}
