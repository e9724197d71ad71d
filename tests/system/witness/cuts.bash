# cuts.bash - cut the links between the hosts of ../operations/hosts.bash
#
# host1 has the address 10.9.0.2, as the client comes first.

# Each drops what it sends to the other, without an error, as a dead switch does.
cut_link() { # ID ID
	drop "$1" "$2"
	drop "$2" "$1"
}

drop() { # FROM TO
	on "host$1" "ip neighbour replace 10.9.0.$(($2 + 1)) dev eth0 \
		lladdr 02:00:00:00:00:01 nud permanent"
}

mend() {
	local id
	for id in 1 2 3; do
		on "host$id" 'ip neighbour flush dev eth0 nud permanent'
	done
}

# A client that reaches only that member: the one on its host.
serves_at() { # ID
	on "host$1" "raft-append -e host$1:7400 probe"
}

stands_still_at() { # ID
	on "host$1" "raft-append -e host$1:7400 -t 2s probe; [[ \$? = [456] ]]"
}

both_have_the_load() {
	local id
	for id in 1 2; do
		# shellcheck disable=SC2016 # For the shell there.
		on "host$id" 'until raft-dump --raw /var/lib/raftkit/$ID | grep -v probe |
			cmp - /mnt/lines; do sleep 0.1; done'
	done
}
