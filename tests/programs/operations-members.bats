#!/usr/bin/env bats
#
# What raftkit-operations(7) tells to type when members or addresses change; see
# operations.bats.

load helpers
load ../system/operations/on_hosts

@test "operations: raft-setup join names two hosts that cannot reach each other" {
	on_hosts host1 host2 host3 <<-'end'
		allow_setup host1 host2 host3
		ip link set host2 type bridge_slave isolated on
		ip link set host3 type bridge_slave isolated on
		join='raft-setup -q join - </mnt/invitation 2>/mnt/warning'
		on host1 'raft-setup -q new --address=host1 && raft-setup invite >/mnt/invitation'
		on host2 "$join --address=host2"
		[ ! -s mnt/warning ]
		on host1 'raft-setup invite >/mnt/invitation'
		# It looks for some seconds only, which a busy machine may exceed.
		on host3 "while $join --address=host3 && [ ! -s /mnt/warning ]; do :; done"
		on host3 "$join --address=host3"
		grep -E 'member (2 cannot reach member 3|3 cannot reach member 2)' mnt/warning
		on host1 '[[ $(raft-status) == *"degraded: member "[23]": cannot reach"* ]]'
	end
}

@test "operations: raft-setup join names a host that cannot reach it while another is down" {
	on_hosts host1 host2 host3 host4 <<-'end'
		allow_setup host1 host2 host3 host4
		on host2 'ip rule add to 10.9.0.5 dport 7400 prohibit'
		on host1 'raft-setup -q new --address=host1'
		for host in host2 host3; do
			on host1 'raft-setup invite >/mnt/invitation'
			on $host "raft-setup -q join --address=$host - </mnt/invitation"
		done
		lose host3
		on host1 'raft-setup invite >/mnt/invitation'
		on host4 'raft-setup -q join --address=host4 - </mnt/invitation 2>/mnt/warning'
		grep 'member 2 cannot reach member 4' mnt/warning
	end
}

@test "operations: a new host takes the place of a lost one" {
	on_hosts host1 host2 host3 host4 <<-'end'
		follow 'Set up by hand'
		load_begin
		lose host3
		follow 'Replace a host by hand'
		on host4 'export RAFT_TLS=/var/lib/raftkit/tls RAFT_ENDPOINTS=host4:7400'
		on host4 'until raft-member list | grep -F " host4:7400"; do sleep 1; done'
		on host4 '! raft-member list | grep host3'
		load_end
	end
}

@test "operations: a member with a new disk joins again" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Set up by hand'
		load_begin
		lose_disk host3
		follow 'When a disk is lost'
		# Once more, and the certificate was on that disk, too.
		lose host3
		furnish host3 3
		follow 'When a disk is lost'
		load_end
		on host3 'until raft-dump --raw /var/lib/raftkit/$ID | cmp - /mnt/lines; do sleep 0.1; done'
	end
}

@test "operations: a host that the new one cannot reach is not replaced" {
	on_hosts host1 host2 host3 host4 <<-'end'
		follow 'Set up by hand'
		on host4 'ip route add unreachable "$(
			getent hosts host3 | cut -d " " -f 1)"'
		on host1 'raft-member invite 4 host4:7400 >/mnt/invitation'
		on host4 'raft-cert join /var/lib/raftkit/tls </mnt/invitation'
		replace='raft-node serve -D /srv/raft --id=4 --tls=/var/lib/raftkit/tls \
			-l 0.0.0.0:7400 --join=host1:7400 --replace=3'
		# On a busy machine another may lead by then.
		refused_while_leading() { # ID STATUS REASON
			for _ in {1..9}; do
				on host1 "repeat_after 6,7 raft-member transfer $1"
				on host4 "$replace; echo \$? >/mnt/status; [ ! -e /srv/raft ]"
				grep -x '[57]' mnt/status
				[ "$(<mnt/status)" = "$2" ] || continue
				tail -n 3 host4.err | grep "$3"
				return
			done
			return 1
		}
		refused_while_leading 2 7 'the leader reaches it, though this machine does not'
		# Nor if it leads, and nobody else can tell.
		refused_while_leading 3 5 'the leader does not answer here'
	end
}

@test "operations: all members move to other addresses" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Set up by hand'
		load_begin
		sleep 1
		follow 'Move to other addresses'
		on host1 'until [ "$(raft-member list | grep -c :7500)" = 3 ]
			do sleep 0.1; done'
		load_end
	end
}
