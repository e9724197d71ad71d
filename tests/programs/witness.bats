#!/usr/bin/env bats
#
# The main path of a witness. `make check-witness` has all situations.

load helpers
load ../system/witness/witness

@test "witness: it gives a member the entries that only a lost disk had besides" {
	witness_start
	raft-cluster kill 2
	append 2000
	lose_disk 1
	raft-cluster restart 2
	serves
	add_again 1
	is_whole
}
