#!/usr/bin/env bats

# What 0.4.0 wrote. In 0.4.0.tar.xz:
#
#   alone           a sole voter, killed. Its first entries are forgotten. Two jobs of the
#                   group spared have had an extra try; three of the group waits wait a
#                   week, and one of these was hurried
#   resume, input   a file of --resume for each line that 0.4.0 has added to the format.
#                   The log is ahead of all but `fragment'
#   wire/2, 2.conf  a member that is behind
#   expected        what the programs printed of all this then
#
# setup.bats describes the rest.

# shellcheck disable=SC2016 # The command's own shell, or jq, expands them.

load sample

setup() {
	unpack 0.4.0
}

@test "0.4.0: a directory is sound, and prints as it did" {
	raft-dump -J --all -y data,noop,configuration,gone,delete alone | cmp - expected/alone.all
	raft-dump --check alone
}

@test "0.4.0: a reader that has missed entries ends, unless it has --skip" {
	serve_alone alone
	run -3 timeout 60 raft-dump -f -k 'news/*' -i 2:
	raft-dump -f --skip --raw -k 'news/*' -i 2: >followed 2>reader.trace 3>&- &
	pids+=("$!")
	wait_for grep -x kept followed
}

@test "0.4.0: -J deletes a key that exists, and one that does not" {
	serve_alone alone
	printf '{"type":"delete","key":"%s","data":""}\n' news/b never | raft-append -J
	raft-dump --latest --format='%k\n' >keys
	fails grep -x 'news/b\|never' keys
}

@test "0.4.0: each kind of resume file goes on, and repeats no line" {
	local name
	serve_alone alone
	run -7 raft-append -k sent --resume=resume/sent < <(head -c 41 input)
	for name in fragment pending replaced sent; do
		# The copy is what a run leaves if it is killed before it writes the file.
		cp "resume/$name" killed
		raft-append -k "$name" --resume="resume/$name" < <(cat input)
		raft-append -k "$name" --resume=killed <input
		raft-dump -k "$name" --raw >lines
		grep -vx 'line 3 is' lines | cmp - input
		[ "$name" = sent ] || [ "$(sed -n 3p lines)" = 'line 3 is' ]
		[ "$(wc -l <lines)" -eq "$([ "$name" = sent ] && echo 6 || echo 7)" ]
	done
}

# Drain GROUP with a command that adds each job to the file GROUP, and exits with STATUS.
drain() { # GROUP STATUS [OPTION...]
	raft-each -q -g "$1" -k "$1" --drain "${@:3}" -- sh -c 'awk 1 >>"$0"; exit "$1"' "$1" "$2"
}

@test "0.4.0: jobs that were spared once are not spared again" {
	serve_alone alone
	prints_as_it_did work 1 raft-status --work -J
	end_leases spared
	prints_as_it_did spared 0 raft-each -g spared --waiting -J
	expect_status 1 drain spared 1
	[ "$(paste -sd , spared)" = 'spared 1,spared 2' ]
	raft-each -g spared --failed -J |
		holds -s 'map(.data) == ["is set aside", "spared 1", "spared 2"]'
}

@test "0.4.0: jobs go on waiting, until they are hurried or dropped" {
	local key worker
	lift_guard
	serve_alone alone
	prints_as_it_did waiting 0 raft-each -g waits --waiting -J
	# A job waits a week from the entry of its record, so write that again.
	for key in $(raft-dump --latest -k '@each-job/waits/*' --format='%k\n'); do
		raft-dump --latest --raw -k "$key" >record
		curl -sSf -X PUT --data-binary @record "$RAFT_ENDPOINTS/v1/keys/$key?reserved=1"
	done
	drain waits 0 --tries=2 --backoff=1s 3>&- &
	worker=$!
	wait_for grep -x 'is hurried' waits
	raft-each -g waits --waiting --drop "$(jq -s '.[1].index' expected/waiting)"
	[ "$(<waits)" = 'is hurried' ]
	raft-each -g waits --waiting --retry
	wait "$worker"
	[ "$(paste -sd , waits)" = 'is hurried,waits' ]
}
