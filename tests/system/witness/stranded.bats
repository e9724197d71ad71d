#!/usr/bin/env bats
#
# The witness leads a member that it cannot bring up to date, and is cut off from the
# one that can.

load ../../programs/helpers
load ../operations/on_hosts

@test "stranded: two data members serve, although the witness has led one of them" {
	on_hosts host1 host2 host3 <<-end
		. '$BATS_TEST_DIRNAME/cuts.bash'
		set_up_with_witness witness-space=1MiB
		cut_link 1 2
		cut_link 2 3
		on host1 'seq -f %01000g 3000 | raft-append -e host1:7400 --print=none'
		cut_link 1 3
		on host2 'ip neighbour del 10.9.0.4 dev eth0'
		on host3 'ip neighbour del 10.9.0.3 dev eth0'
		on host3 'until grep -q "this witness has dropped" /var/log/raftkit@3.service.log
			do sleep 0.1; done'
		on host1 'ip neighbour del 10.9.0.3 dev eth0'
		on host2 'ip neighbour del 10.9.0.2 dev eth0'
		serves_at 1
	end
}
