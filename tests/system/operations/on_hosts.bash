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

# In the namespace of an ordinary user, / belongs to an unknown one. A member then opens
# no socket for local users.
needs_local_sockets() {
	[ -O / ] || skip 'only for root do members in namespaces open their sockets'
}
