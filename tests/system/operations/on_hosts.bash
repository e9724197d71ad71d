# on_hosts.bash - run commands of the manual on hosts in namespaces

# Run the commands of standard input with these hosts and a client.
on_hosts() { # NAME...
	local map=(--map-root-user)
	[ -z "${HAS_USERS-}" ] || map=()
	needs_namespaces
	SOURCES=$(cd "${BASH_SOURCE[0]%/*}/../../.." && pwd)
	export SOURCES HERE=$SOURCES/tests/system/operations
	cd "$BATS_TEST_TMPDIR" || return
	unshare "${map[@]}" --net --mount --pid --fork --kill-child \
		--mount-proc bash -euc "
			. '$HERE/hosts.bash'
			hosts_open client $*
			hosts_install client $*
			$(cat)" 3>&-
}

# The same for a test that calls services_begin. Only root can act as another user.
on_hosts_with_users() { # NAME...
	local -x HAS_USERS=1
	unshare --net --mount setpriv --reuid=61001 true 2>/dev/null || HAS_USERS=
	on_hosts "$@"
}

# In the namespace of an ordinary user, / belongs to an unknown one. A member then opens
# no socket for local users.
needs_local_sockets() {
	[ -O / ] || skip 'only for root do members in namespaces open their sockets'
}
