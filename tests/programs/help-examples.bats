#!/usr/bin/env bats
#
# The examples at the end of each --help. help-examples.sh runs them.

load helpers
load ../system/operations/on_hosts

@test "help: every example of every program works as printed" {
	on_hosts <<-'end'
		allow_setup client
		failed=
		for source in "$SOURCES"/cmd/raft-*.{c,sh}; do
			program=$(basename "${source%.*}")
			on client "unshare --net --mount --pid --fork --kill-child --mount-proc \
				bash tests/programs/help-examples.sh $program" || failed+=" $program"
		done
		echo "programs with an example that failed:${failed:- none}"
		[ -z "$failed" ]
	end
}
