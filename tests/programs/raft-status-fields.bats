#!/usr/bin/env bats
# raft-status --fields.

# shellcheck disable=SC2016 # jq and the commands' own shells expand them.

load helpers
load queue

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	: >out
}

# Print the names that raft-status knows for the rows of VIEW, from its table.
known_names() { # VIEW
	python3 - "$1" "$BATS_TEST_DIRNAME/../../cmd/status/fields.c" <<-'end'
		import re, sys
		source = open(sys.argv[2]).read()
		for path, names in re.findall(r'\{FIELDS_%s,\s*"(.*?)",([^}]*)' % sys.argv[1], source):
		    for name in "".join(re.findall(r'"(.*?)"', names)).split():
		        print(path + name)
	end
}

# Add to the file `sent' the name of each value in the rows of -J, and expect that --fields
# prints the same values. Those that change by themselves are only asked for.
compare() { # [OPTION...]
	local names
	run --separate-stderr raft-status -J "$@"
	names=$(command jq -sc '[.[] | paths] | unique' <<<"$output")
	command jq -r '.[] | join(".")' <<<"$names" >asked
	sed 's/\.[0-9][0-9]*/.#/g; s/\(certificates_ending\.\).*/\1*/' asked >>sent
	command jq -r --argjson names "$names" '[getpath($names[]) |
		if . == null then "-" elif type == "string" then [.] | @tsv else tojson end] |
		join("\t")' <<<"$output" >expected
	run "-$status" --separate-stderr raft-status --fields="$(paste -sd , asked)" "$@" &&
		[ "$(steady <<<"$output")" = "$(steady <expected)" ]
}

steady() {
	awk -F '\t' 'NR == FNR { name[NR] = $0; next } { for (i = 1; i <= NF; i++)
		if (name[i] !~ /^status$|streams|uptime|disk_/) print name[i], $i }' asked -
}

has_sent() { # NAME
	compare -t 60s && grep -qxF "$1" sent
}

# Expect that the members have sent all known names, except for those that are given.
has_sent_all_but() { # VIEW [NAME...]
	diff <(known_names "$1" | sort) <(printf '%s\n' "${@:2}" | cat - sent | grep . | sort -u)
}

@test "fields: each row is a line of values, and an absent or null one is -" {
	cluster_start 3
	raft-status --wait=healthy
	raft-cluster kill 3
	raft-status --wait=leader
	run_census 1 raft-status --fields=id,address,witness,status.voters,status.voters.2,status.voters.3,id
	[ "${#lines[@]}" -eq 3 ]
	[ "${lines[0]}" = "1	$(url_of 1)	-	[1,2,3]	3	-	1" ]
	[ "${lines[2]}" = "3	$(url_of 3)	-	-	-	-	3" ]
	[ -z "$stderr" ]
	run_census 1 raft-status -v --fields=reachable,error,status.addresses.3
	[ "${lines[1]}" = "true	-	$(url_of 3)" ]
	[[ ${lines[2]} == 'false	'*'refused	-' ]]
	[ "$(raft-status -w0.01 --fields=id | head -n 6 | paste -sd ,)" = 1,2,3,1,2,3 ]
}

@test "fields: a string is escaped, and has no quotes" {
	cluster_start 1
	run -7 raft-once --message sync -- sh -c 'printf "a\tb\n\"c]},\" \\\\n \033 \303\251\n" >&2; exit 7'
	run -1 --separate-stderr raft-status --work --fields=message,name,status,ok
	[ "$output" = 'a\tb\n"c]}," \\n \x1b é'$'\tsync\t7\tfalse' ]
	[ -z "$stderr" ]
}

@test "fields: an unknown name, or a mode without rows, exits 2 before a member is asked" {
	local name option
	run -2 --separate-stderr raft-status --fields=id,status.verison,address
	[[ $stderr == "raft-status: --fields: the rows of -J have no 'status.verison'"* ]]
	[[ $stderr != *'did you mean'* ]]
	run -2 raft-status --fields=id,role,address
	[[ $output == *"have no 'role'; did you mean 'status.role'?"* ]]
	run -2 raft-status --fields=lag
	[[ $output == *"did you mean 'status.streams.0.lag'?"* ]]
	run -2 raft-status --work --fields=limit_ms
	[[ $output == *"did you mean 'problems.0.limit_ms'?"* ]]
	for name in '' 'id,' ,id i idx id.0 status. status.voters.x status.voters.0.0 status.voters.-1 \
		status.streams.lag 'status.voters.#' 'id address' name; do
		run -2 raft-status --fields="$name"
	done
	run -2 raft-status --work --fields=address
	run -2 raft-status --groups --fields=name
	for option in --json --leader --is-leader --wait-for=leader --metrics=.; do
		run -2 --separate-stderr raft-status --fields=id "$option"
		[[ $stderr == "raft-status: --fields does not go with ${option%=*}"* ]]
	done
	run -3 raft-status --fields=id --plugin
}

@test "fields: the known names are those that members send" {
	SAFE=1 WITNESSED=1 cluster_start 3 --keep=30d --sign-head=1d
	# A member that can sign names the certificates that end soon. One name begins another.
	skewed -9 raft-cert client --for=10d "$RAFT_TLS" a >/dev/null
	skewed -9 raft-cert client --for=11d "$RAFT_TLS" a.b >/dev/null
	cp -r "$RAFT_TLS"/{ca-key.pem,issued} "$RAFT_TLS/member-1"
	raft-cluster restart 1
	raft-append --print=none x
	raft-snapshot take
	raft-status --wait=healthy
	wait_for has_sent status.streams.#.spared
	wait_for has_sent 'status.certificates_ending.*'
	raft-cluster kill all
	RAFT_CLUSTER_DIR=$PWD/machine cluster_start 1 -- cat
	wait_for compare
	# These need a fault, or a change of the members.
	has_sent_all_but MEMBERS indirect status.{error_kind,files_warning,settings_warning,keep_cause,fence} \
		status.omits_authors status.{learners,joining}.# status.{old_voters,voters_old,incarnations,witness}{,.#}
}

@test "fields: the known names are those of jobs, queues, locks and groups" {
	cluster_start 1
	add a
	expect_status 1 each --drain --no-newline -- false
	add b
	start_worker --tries=9 --no-newline -- sh -c 'echo >>out; [ $(wc -l <out) -gt 1 ] || exit; '"$WAIT"
	raft-once sync -- true
	raft-append --in=1h --print=none later
	run -127 raft-each -g absent -k jobs --drain --no-newline -- ./absent
	wait_for queue '.unstarted'
	wait_for reply_holds "$(url_of 1)/v1/work" '.queues[1].running | length == 1'
	raft-lock deploy -- sh -c "$WAIT" 3>&- &
	wait_for reply_holds "$(url_of 1)/v1/work" '.locks | length == 1'
	wait_for compare --work
	has_sent_all_but WORK
	rm sent
	wait_for compare --groups
	has_sent_all_but GROUPS
	touch go
}
