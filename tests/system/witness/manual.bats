#!/usr/bin/env bats
#
# The commands of raftkit-witness(7), as printed.

load ../../programs/helpers
load ../operations/on_hosts

@test "manual: a server's disk and then the witness's are lost and replaced" {
	on_hosts host1 host2 host3 <<-'end'
		set_up_with_witness
		load_begin
		lose_disk host2
		commands_of 'When a disk is lost' | sed s/3/2/g >commands
		run_commands host1
		lose_disk host3
		follow 'When a disk is lost'
		on host1 'until raft-status | grep "^3 *witness"; do sleep 0.1; done'
		crash host1
		load_end
	end
}

@test "manual: a new cluster begins after the only copy is lost" {
	on_hosts host1 host2 host3 <<-'end'
		set_up_with_witness
		on host1 'seq 100 | raft-append --print=none'
		on host2 'until raft-dump --raw /var/lib/raftkit/$ID | cmp - <(seq 100)
			do sleep 0.1; done'
		crash host2
		on host1 'seq -f %099999.0f 700 | raft-append --print=none
			until raft-status | grep "only member 1 has"; do sleep 0.1; done'
		lose_disk host1
		on host2 'systemctl start raftkit@$ID'
		on host2 '! raft-dump -t 2s -n 1'
		follow 'Restore two servers'
		on host3 'raft-dump --raw /var/lib/raftkit/$ID.old | tail -n 1 | grep -q "^0*700$"'
		crash host2
		on host1 'raft-append 101 && raft-dump --raw | cmp - <(seq 101)'
	end
}

@test "manual: a backup is restored on the servers, and the witness joins" {
	on_hosts host1 host2 host3 <<-'end'
		set_up_with_witness
		on host3 'seq 100 | raft-append --print=none && raft-snapshot save -o /mnt/saved'
		commands_of 'Restore two servers' |
			sed -z '/^host3# mv/d; s|^host2# mv .*|all# mv /var/lib/raftkit/$ID /srv/old|
				s|/mnt/raft.old|/mnt/saved|' >commands
		run_commands host1
		crash host2
		on host1 'raft-append 101 && raft-dump --raw | cmp - <(seq 101)'
	end
}
