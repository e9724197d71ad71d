#!/usr/bin/env bats
#
# What raftkit-operations(7) says about a cluster in clear text, from the oldest
# released version on.

load ../../programs/helpers
load ../operations/on_hosts

@test "operations: a cluster of the released version moves to encryption" {
	OLD=$(dirname "$(sh "$BATS_TEST_DIRNAME/build.sh")")
	export OLD
	on_hosts host1 host2 host3 <<-'end'
		# That release has no service.
		serve=$(commands_of 'Members without systemd' 1 | tr -d '\0' |
			sed 's/ serve / serve --insecure /')
		for name in host1 host2 host3; do
			on "$name" 'cp -a "$OLD/bin" "$OLD/lib" /usr/local/'
			on "$name" 'printf "%s\n" "listen = 0.0.0.0:7400" \
				"cluster = 1=host1:7400,2=host2:7400,3=host3:7400" \
				>/etc/raftkit/$ID.conf'
			on "$name" "${serve#all# }"
			on "$name" 'export \
				RAFT_ENDPOINTS=host1:7400,host2:7400,host3:7400'
		done
		on host1 'raft-status --wait=healthy'
		open_load_begin
		for name in host1 host2 host3; do
			on "$name" 'kill $! && wait $!'
			on "$name" 'echo "insecure = yes" >>/etc/raftkit/$ID.conf'
			follow Upgrade "$name"
		done
		follow 'Encrypt a cluster that is open' host1 1
		for name in host1 host2 host3; do
			follow 'Encrypt a cluster that is open' "$name" 2
		done
		load_end
		rm mnt/enough
		load_begin
		for name in host1 host2 host3; do
			on "$name" 'echo "tls = /var/lib/raftkit/tls" >/etc/raftkit/client.conf'
			follow 'Encrypt a cluster that is open' "$name" 3
		done
		touch mnt/enough
		on client 'wait $load && raft-dump --raw | tail -n 5 | diff - <(tail -n 5 /srv/lines)'
		on client '! RAFT_TLS= raft-append x'
	end
}
