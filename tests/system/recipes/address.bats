#!/usr/bin/env bats
# raftkit-recipes(7): an address that moves.

# shellcheck disable=SC2034 # For hosts.bash.
export RECIPE='An address that moves'
load hosts

has_address() { # HOST
	! host_is_down "$1" && on "$1" 'ip -o address show to 192.0.2.100' | grep -q .
}

# Set $owner to a host that has the address, other than this one.
moves_from() { # HOST
	for owner in host1 host2 host3; do
		[ "$owner" = "$1" ] || ! has_address "$owner" || return 0
	done
	return 1
}

# The same, and the client reaches the member of that host at the address. On a
# busy machine the address may move again meanwhile.
answers_instead_of() { # HOST
	moves_from "$1" &&
		on host4 'cd /etc/raftkit/tls
			curl -fsS -m 2 --cacert ca.pem --cert cert.pem --key key.pem \
				--connect-to ::192.0.2.100: https://localhost:7400/v1/status' |
		holds ".id == ${owner#host}"
}

@test "recipes: the address moves when its host is cut off or killed, and has one owner" {
	local host owner old
	needs_program arping
	hosts_start 4
	put_file /usr/local/sbin/hold-address host{1,2,3}
	put_file /etc/systemd/system/address.service host{1,2,3}
	for host in host{1,2,3}; do follow 'enable --now' "$host"; done
	wait_for answers_instead_of none

	old=$owner
	host_cut "$old"
	wait_for moves_from "$old"
	run ! has_address "$old"
	wait_for answers_instead_of "$old"
	host_join "$old"
	on host4 'raft-status --wait=healthy'

	wait_for moves_from none
	old=$owner
	host_kill "$old"
	wait_for answers_instead_of "$old"

	old=$owner
	on "$old" 'systemctl stop address'
	run ! has_address "$old"
	wait_for moves_from "$old"
}

@test "recipes: the address leaves a device without a carrier, though its host reaches the cluster" {
	local host owner old
	needs_program arping
	hosts_start 3
	put_file /usr/local/sbin/hold-address host{1,2}
	put_file /etc/systemd/system/address.service host{1,2}
	for host in host{1,2}; do
		on "$host" 'ip link add eth1 up type veth peer name cable; ip link set cable up
			sed -i s/eth0/eth1/ /etc/systemd/system/address.service
			until ip link show eth1 | grep -q LOWER_UP; do sleep 0.1; done'
		follow 'enable --now' "$host"
	done
	wait_for moves_from none

	old=$owner
	on "$old" 'ip link set cable down'
	wait_for moves_from "$old"
	run ! has_address "$old"
	run -1 on "$old" 'DEVICE=eth1 hold-address --check'

	on "$old" 'ip link set cable up'
	old=$owner
	on "$old" 'systemctl stop address'
	wait_for moves_from "$old"
}
