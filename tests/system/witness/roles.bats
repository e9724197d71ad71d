#!/usr/bin/env bats
#
# A member changes its role, as raftkit-witness(7) prints it.

load ../../programs/helpers
load ../operations/on_hosts

@test "roles: a voter becomes a witness, and a voter again" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Set up by hand'
		load_begin
		follow "Change a member's role" host1 1
		on host1 'until raft-status | grep "^3 *witness"; do sleep 0.1; done'
		follow "Change a member's role" host1 2
		load_end
		on host3 'until raft-dump --raw /var/lib/raftkit/$ID | cmp - /mnt/lines; do sleep 0.1; done'
	end
}

@test "roles: a witness that began the cluster becomes a voter" {
	on_hosts host1 host2 host3 <<-'end'
		set_up_with_witness
		load_begin
		follow "Change a member's role" host1 2
		load_end
		on host3 'until raft-dump --raw /var/lib/raftkit/$ID | cmp - /mnt/lines; do sleep 0.1; done'
	end
}
