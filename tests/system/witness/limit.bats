#!/usr/bin/env bats
#
# A data member is away until the witness has passed its limit.

load ../../programs/helpers
load witness

# Sets $only to the first entry that, as the status says, only member 1 has.
pass_the_limit() {
	witness_start --witness-space=16MiB
	raft-cluster kill 2
	append 1000 1000
	wait_for status_says 'on member 1 and witness 3'
	measure_begin
	append 20000 1000
	wait_for status_says 'only member 1 has the entries ([0-9]+) to [0-9]+'
	only=${BASH_REMATCH[1]}
	measure_end $((16 << 20))
	is_small_in_memory
	serves
	raft-cluster kill 1
	raft-cluster restart 2
}

@test "limit: the cluster stops until the member with the only copy is back" {
	pass_the_limit
	wait_for status_says 'member 2 lacks entries .* only member 1 has'
	stands_still
	raft-cluster restart 1
	is_whole
	# The witness is of use again.
	raft-cluster kill 2
	append 1000
	lose_disk 1
	raft-cluster restart 2
	serves
}

@test "limit: with the only copy lost, a new cluster has the older entries" {
	local old=$BATS_TEST_TMPDIR/old cluster id
	pass_the_limit
	# The status has named all entries that member 2 lacks.
	[ "$only" -le $(($(field_of 2 last) + 1)) ]
	lose_disk 1
	stands_still
	# An empty disk must not make a majority with those that lack the entries.
	raft-cluster restart 1
	stands_still
	raft-cluster kill all
	mv "$RAFT_CLUSTER_DIR/2" "$old"
	rm -r "${RAFT_CLUSTER_DIR:?}"/{1,3}
	sed -i /^3/d "$RAFT_CLUSTER_DIR/members"
	cluster=1=$(url_of 1),2=$(url_of 2)
	for id in 1 2; do
		raft-snapshot restore "$old" -D "$RAFT_CLUSTER_DIR/$id" --id="$id" \
			--cluster="$cluster"
	done
	raft-cluster up
	sed -i '101,$d' "$ACKED"
	is_whole
}
