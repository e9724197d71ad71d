#!/usr/bin/env bats
# The hosts of raftkit-recipes(7) that boot from an image: host1 to host3 are members, and
# host4 and host5 are workers.

load hosts
export RECIPE='Hosts that boot from an image'

# Leave all hosts switched off, and the secrets in $MNT.
make_images() {
	local host
	hosts_boot 5
	follow 'raft-cert new' host5
	on host5 'mv ca token /mnt'
	put_file /usr/local/sbin/boot-member host{1,2,3}
	put_file /etc/systemd/system/boot-member.service host{1,2,3}
	put_file /etc/raftkit/client.conf host{4,5}
	put_file /etc/systemd/system/worker.service host{4,5}
	for host in host{1,2,3}; do on "$host" 'systemctl enable boot-member'; done
	for host in host{4,5}; do
		on "$host" 'install /dev/stdin /usr/local/bin/do-job
			install -m 644 /mnt/ca/ca.pem /etc/raftkit; systemctl enable worker' <<-'end'
			#!/bin/sh
			echo "$(cat) $(hostname)" >>/mnt/done
		end
	done
	for host in "${ALL[@]}"; do host_kill "$host"; done
}

give_secret() { # NAME HOST
	mkdir -p "$HOSTS/$2/srv/secrets"
	cp -r "$MNT/$1" "$HOSTS/$2/srv/secrets"
}

boot_with() { # SECRET HOST
	give_secret "$@"
	host_boot "$2"
}

is_done() { # JOB HOST
	grep -x "$1 $(name_of "$2")" "$MNT/done"
}

is_healthy() {
	wait_for on host1 'raft-status --wait=healthy && raft-status --wait=voter=3'
}

@test "image: hosts boot in any order, and a worker's token has only its queue" {
	make_images
	is_private "$MNT/ca"
	is_private "$MNT/token"
	boot_with token host4
	boot_with ca host3
	# The secrets of host1 are late.
	host_boot host1
	wait_for grep /srv/secrets "$HOSTS/host1/var/log/boot-member.service.log"
	boot_with ca host2
	# They arrive file by file.
	mkdir -p "$HOSTS/host1/srv/secrets/ca"
	cp "$MNT"/ca/*.pem "$HOSTS/host1/srv/secrets/ca"
	wait_for test -e "$HOSTS/host1/var/lib/raftkit/tls.new/ca-key.pem"
	give_secret ca host1
	is_healthy
	is_private "$HOSTS/host1/var/lib/raftkit/tls"
	follow 'raft-append -k jobs'
	wait_for is_done hello host4
	run -8 on host4 'raft-append -k other x'
	run -8 on host4 'raft-member remove 3 --certificate=keep'

	host_kill host4
	host_kill host2
	boot_with token host5
	repeat_after 4,5,6 on host3 'raft-append -k jobs second'
	wait_for is_done second host5
	host_boot host2
	is_healthy
}

@test "image: the token is changed, and a member with an empty disk is added again" {
	local host
	make_images
	for host in host{1,2,3}; do boot_with ca "$host"; done
	is_healthy
	boot_with token host4
	follow workers2
	mv "$HOSTS/host1/var/lib/root/token" "$MNT/token"
	boot_with token host5
	follow 'raft-cert revoke'
	run -8 on host4 'raft-append -k jobs refused'
	follow 'raft-append -k jobs'
	wait_for is_done hello host5

	host_kill host3
	rm -r "$HOSTS"/host3/var/lib/raftkit/* "$HOSTS"/host3/etc/raftkit/*
	host_boot host3
	wait_for on host3 'raft-status 2>&1 | grep "another data directory"'
	follow 'raft-member remove'
	is_healthy
	[ "$(on host3 'raft-dump -k jobs --raw /var/lib/raftkit/3')" = hello ]
	run -8 on host4 "raft-dump -k jobs -e only=$(name_of host3)"
}
