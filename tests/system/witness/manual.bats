#!/usr/bin/env bats
#
# "Two machines and a witness" of raftkit-operations(7), as printed.

load ../../programs/helpers
load ../operations/on_hosts

@test "manual: a server's disk and then the witness's are lost and replaced" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Two machines and a witness' host1 1
		load_begin
		on host2 'kill -9 %raft-node; wait %raft-node; rm -r /srv/raft'
		commands_of 'When a disk is lost' | sed s/3/2/g >commands
		run_commands host1
		on host3 'kill -9 %raft-node; wait %raft-node; rm -r /srv/raft'
		follow 'Two machines and a witness' host1 2
		on host1 'until raft-status | grep "^3 *witness"; do sleep 0.1; done'
		on host1 'kill -9 %raft-node; wait %raft-node; true'
		load_end
	end
}

@test "manual: a new cluster begins after the only copy is lost" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Two machines and a witness' host1 1
		on host1 'seq 100 | raft-append --print=none'
		on host2 'until raft-dump --raw /srv/raft | cmp - <(seq 100)
			do sleep 0.1; done; kill -9 %raft-node; wait %raft-node; true'
		on host1 'seq -f %099999.0f 700 | raft-append --print=none
			until raft-status | grep "only member 1 has"; do sleep 0.1; done'
		on host1 'kill -9 %raft-node; wait %raft-node; rm -r /srv/raft'
		on host2 'raft-node serve --config=/etc/raft.conf &'
		on host2 '! raft-dump -t 2s -n 1'
		follow 'Two machines and a witness' host1 3
		on host3 'raft-dump --raw /srv/raft.old | tail -n 1 | grep -q "^0*700$"'
		on host2 'kill -9 %raft-node; wait %raft-node; true'
		on host1 'raft-append 101 && raft-dump --raw | cmp - <(seq 101)'
	end
}

@test "manual: a backup is restored on the servers, and the witness joins" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Two machines and a witness' host1 1
		on host3 'seq 100 | raft-append --print=none && raft-snapshot save -o /mnt/saved'
		commands_of 'Two machines and a witness' 3 |
			sed -z '/^host3# mv/d; s|^host2# mv .*|all# mv /srv/raft /srv/old|
				s|/mnt/raft.old|/mnt/saved|' >commands
		run_commands host1
		on host2 'kill -9 %raft-node; wait %raft-node; true'
		on host1 'raft-append 101 && raft-dump --raw | cmp - <(seq 101)'
	end
}
