#!/usr/bin/env bats

# Members and programs of commit 3a34355c, which has cluster version 5, beside ours.

# shellcheck disable=SC2016 # The command's own shell expands them.

load moves

setup_file() {
	find_both 3a34355c
}

@test "version 5: a released cluster moves to this version and back under load" {
	there_and_back "$OLD" "$NEW"
}

@test "version 5: a cluster of this version moves to the released one and back" {
	there_and_back "$NEW" "$OLD"
}

# Append a line with the programs of each version, with a key that a rule keeps.
append_by_both() { # TEXT
	local bin
	for bin in "$OLD" "$NEW"; do
		echo "$1 $bin" | tee -a lines | "$bin/raft-append" -k audit/a --print=none
	done
}

# Member 3, the witness, has an entry that member TO lacks when member FROM dies.
pass_through_witness() { # FROM TO
	local from to
	from=$(dirname "$(readlink "/proc/$(cat "$RAFT_CLUSTER_DIR/$1.pid")/exe")")
	to=$(dirname "$(readlink "/proc/$(cat "$RAFT_CLUSTER_DIR/$2.pid")/exe")")
	lead_by "$1"
	raft-cluster kill "$2"
	append_by_both "without $2"
	raft-cluster kill "$1"
	PATH=$to:$PATH raft-cluster restart "$2"
	append_by_both "without $1"
	start_with "$from" "$1"
}

# Upgrade a cluster with a witness and all features of version 5, in this order of the
# members, and then move member 1 back.
move_with_witness() { # ID ID ID
	local exports id bin
	cd "$BATS_TEST_TMPDIR" || return
	exports=$(PATH=$OLD:$PATH raft-cluster up -s --witness \
		-o "--authors=yes --sign-head=1d --keep='audit/*=forever'")
	eval "$exports"
	"$OLD/raft-append" -k mail --in=1h 'is delayed'
	append_by_both first
	start_with "$NEW" "$1"
	pass_through_witness 1 2
	start_with "$NEW" "$2"
	pass_through_witness 2 1
	wait_for "$NEW/raft-forget" --yes --before="$(raft-append 'the new beginning')"
	start_with "$NEW" "$3"
	append_by_both last
	start_with "$OLD" 1
	for id in 1 2; do
		lead_by "$id"
		for bin in "$OLD" "$NEW"; do
			"$bin/raft-dump" --raw -k 'audit/*' | cmp - lines
			"$bin/raft-dump" -J -n 1 -k 'audit/*' | holds '.by == "member 1"'
			[ "$("$bin/raft-dump" --latest --raw -k '@later/*')" = 'is delayed' ]
		done
	done
	raft-cluster down
	for bin in "$OLD" "$NEW"; do
		"$bin/raft-dump" --diff "$RAFT_CLUSTER_DIR"/{1,2}
		"$bin/raft-dump" --check "$RAFT_CLUSTER_DIR/3"
	done
}

@test "version 5: a cluster with a witness is upgraded, the witness last" {
	move_with_witness 1 2 3
}

@test "version 5: a cluster with a witness is upgraded, the witness first" {
	move_with_witness 3 2 1
}

@test "version 5: programs linked with the released library run with this one" {
	run_with_our_library
	raft-cluster up -n 2
	raft-append -k jobs a
	[ "$(raft-each -g g -k jobs --drain -- cat)" = a ]
	raft-lock --slots=2 a -- raft-append -k under lock
	raft-once --every=1d nightly -- true
	raft-append --cancel "$(raft-append --in=1h never)"
	raft-status --work -J | holds -s 'map(.name) | contains(["g", "nightly"])'
}

@test "version 5: a released member takes the lists, but cannot confirm a name" {
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 2
	start_with "$OLD" 2
	raft-cert client -q "$RAFT_TLS" alice
	cp -r "$RAFT_TLS" copy
	mv "$RAFT_TLS/alice" known
	"$OLD/raft-cert" client -q "$RAFT_TLS" alice
	run -6 raft-cert revoke copy alice
	[[ $output == *"older version"*"alice may still have access at member 2"* ]]
	cmp copy/revoked.pem "$RAFT_TLS/member-2/revoked.pem"
	run -8 raft-dump --tls=known --stale -e "$(url_of 2)"
	run -8 raft-dump --tls="$RAFT_TLS/alice" --stale -e "$(url_of 1)"
	raft-cert token -e "$RAFT_ENDPOINTS" copy bob
	# The released program merges the name, and its member accepts new marks.
	"$OLD/raft-cert" client -q "$RAFT_TLS" eve
	"$OLD/raft-cert" revoke -e "$RAFT_ENDPOINTS" "$RAFT_TLS" eve
	rm -r copy/alice
	raft-cert client -q copy alice
	"$OLD/raft-dump" --tls=copy/alice --stale -e "$(url_of 2)"
	start_with "$NEW" 2
	run -8 raft-dump --tls="$RAFT_TLS/alice" --stale -e "$(url_of 2)"
	raft-dump --tls=copy/alice --stale -e "$(url_of 2)"
	raft-cert send copy
}
