# members.bash - members that join a cluster, and what they say of themselves
#
# For `load`, after helpers.

# Start member ID, which joins by way of the first one; more OPTIONS.
join() { # ID [OPTION...]
	local id=$1
	shift
	[ -e "$BATS_TEST_TMPDIR/port-$id" ] ||
		free_port >"$BATS_TEST_TMPDIR/port-$id"
	raft-node serve -D "$BATS_TEST_TMPDIR/d$id" --id="$id" \
		-l "127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-$id")" \
		--join="$(url_of 1)" "$@" 2>>"$BATS_TEST_TMPDIR/trace-$id" \
		3>&- &
	echo "$!" >"$BATS_TEST_TMPDIR/pid-$id"
}

# Have the programs ask member ID, which joined, when it listens.
ask_joined() { # ID
	RAFT_ENDPOINTS=http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port-$1")
	wait_for curl -fsS "$RAFT_ENDPOINTS/livez"
}

end() { # SIGNAL ID
	kill -s "$1" "$(cat "$BATS_TEST_TMPDIR/pid-$2")"
	wait "$(cat "$BATS_TEST_TMPDIR/pid-$2")" || true
	rm "$BATS_TEST_TMPDIR/pid-$2"
}

teardown() {
	local pid
	for pid in "$BATS_TEST_TMPDIR"/pid-*; do
		[ ! -e "$pid" ] || kill -9 "$(cat "$pid")" || true
	done
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 15 "$BATS_TEST_TMPDIR"/trace-* ||
		true
	cluster_stop
}

# Whether the member at URL says that it is of no use as it is.
is_to_be_emptied() { # URL
	[[ $(field_of "$1" error) == *'empty its directory'* ]]
}

role_of() { # URL
	field_of "$1" role
}

has_role() { # URL ROLE
	[ "$(role_of "$1")" = "$2" ]
}

# Whether the configuration in force has everybody's incarnation.
all_recorded() { # COUNT
	[ "$(curl -sS "$(url_of 1)/v1/members" |
		jq '[.committed, (.incarnations | length)] | tostring')" = \
		"\"[true,$1]\"" ]
}
