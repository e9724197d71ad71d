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
		serve='raft-node serve --insecure --config=/etc/raft.conf &'
		for name in host1 host2 host3; do
			on "$name" 'cp -a "$OLD/bin" "$OLD/lib" /usr/local/'
			on "$name" 'printf "%s\n" "id = ${HOSTNAME#host}" \
				"data-dir = /srv/raft" "listen = 0.0.0.0:7400" \
				"cluster = 1=host1:7400,2=host2:7400,3=host3:7400" \
				>/etc/raft.conf'
			on "$name" "$serve"
			on "$name" 'export \
				RAFT_ENDPOINTS=host1:7400,host2:7400,host3:7400'
		done
		on host1 'raft-status --wait=healthy'
		open_load_begin
		for name in host1 host2 host3; do
			on "$name" 'make -s install'
			on "$name" 'kill %raft-node; wait %raft-node'
			on "$name" "$serve"
			on "$name" 'raft-status --wait=healthy'
		done
		follow 'Encrypt a cluster that is open' host1 1
		for name in host1 host2 host3; do
			follow 'Encrypt a cluster that is open' "$name" 2
		done
		load_end
		rm mnt/enough
		load_begin
		for name in host1 host2 host3; do
			follow 'Encrypt a cluster that is open' "$name" 3
		done
		touch mnt/enough
		on client 'wait $load && raft-dump --raw | tail -n 5 | diff - <(tail -n 5 /srv/lines)'
		on client '! RAFT_TLS= raft-append x'
	end
}
