#!/usr/bin/env bats
#
# A member changes its role, as raftkit-operations(7) prints it.

load ../../programs/helpers
load ../operations/on_hosts

@test "roles: a voter becomes a witness, and a voter again" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Run members without systemd'
		load_begin
		follow 'Two machines and a witness' host1 4
		on host1 'until raft-status | grep "^3 *witness"; do sleep 0.1; done'
		follow 'Two machines and a witness' host1 5
		load_end
		on host3 'until raft-dump --raw /srv/raft | cmp - /mnt/lines; do sleep 0.1; done'
	end
}

@test "roles: a witness that has joined becomes a voter" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Two machines and a witness' host1 1
		load_begin
		follow 'Two machines and a witness' host1 5
		load_end
		on host3 'until raft-dump --raw /srv/raft | cmp - /mnt/lines; do sleep 0.1; done'
	end
}
