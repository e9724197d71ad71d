#!/usr/bin/env bats
# hints: a suggested command can be pasted, and a name cannot control the terminal.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

@test "hints: the name of a group stays one word" {
	local group="it's; touch ran"
	cluster_start 1
	raft-append --print=none -k a x
	raft-each -g "$group" -k a --drain --arg -- true
	erase_key "@each/$group"
	run ! --separate-stderr raft-each -g "$group" -k a --drain --arg -- true
	sh -c "${stderr_lines[1]#*finished jobs: }"
	[ ! -e ran ]
	raft-each -g "$group" -k b --drain --arg -- true
}

@test "hints: a command gets the options that chose the cluster" {
	SAFE=1 cluster_start 1
	cp -r "$RAFT_TLS" 'my tls'
	raft-append --print=none -k a x
	raft-each -g g -k a --drain --arg -- true
	erase_key @each/g
	run ! --separate-stderr raft-each -e "$RAFT_ENDPOINTS" --tls='my tls' \
		-g g -k a --drain --arg -- true
	[ "${stderr_lines[2]#*options: }" = "--endpoints=$RAFT_ENDPOINTS --tls='my tls'" ]
}

@test "hints: restore names each member's directory, and opens nothing" {
	local list=1=127.0.0.1:7401,2=127.0.0.1:7402
	cluster_start 1
	raft-snapshot save -o x.snap
	restore() { # OPTION...
		run -0 --separate-stderr raft-snapshot restore x.snap --id=1 "$@"
	}
	restore -D d1 --members=$list --tls=tls/member-1
	[ "${lines[1]}" = "raft-node serve -D d2 --id=2 -l 127.0.0.1:7402 \
--tls=tls/member-2 --require-tls --cluster=$list" ]
	restore -D new --members=$list --cacert=ca.pem --token-file=token
	[ "${lines[1]}" = "raft-node serve -D DIR-OF-2 --id=2 -l 127.0.0.1:7402 \
--tls=TLS-DIR --require-tls --cluster=$list" ]
	RAFT_TLS='' restore -D open --members=1=host1:7400
	[[ $output != *--insecure* ]]
	[[ $stderr == *'add --tls=DIR --require-tls'* ]]
}

@test "hints: restore into the directory of the service starts the service" {
	needs_namespaces
	cluster_start 1
	raft-snapshot save -o x.snap
	run -0 --separate-stderr unshare --map-root-user --mount sh -ec '
		mount -t tmpfs none /var/lib
		mkdir /var/lib/raftkit
		raft-snapshot restore x.snap -D /var/lib/raftkit/1 --id=1 \
			--members=1=host1:7400,2=host2:7400'
	[ "$output" = $'systemctl start raftkit@1\nsystemctl start raftkit@2' ]
}

@test "names: control characters are escaped" {
	local name=$'a\302\2332J\342\200\256b' shown='a\xc2\x9b2J\xe2\x80\xaeb'
	cluster_start 1
	raft-append --print=none -k q x
	raft-each -g "$name" -k q --drain --arg -- true
	run -0 raft-status --groups
	[[ ${lines[1]} == "$shown "* ]]
	raft-once "$name|" -- true
	run -0 raft-once --check "$name|"
	[[ $output == "RAFT OK - $shown?: "* ]]
}

options_of() { # PROGRAM
	"$1" --complete - | grep -oE -e '^--[a-z-]+'
}

@test "options: the name of another program's option is no abbreviation" {
	local program name count=0
	local programs=(raft-{append,bench,cert,dump,each,forget,lock,member,node,once,ship,snapshot,status})
	for program in "${programs[@]}"; do options_of "$program" | sort -u -o "$program"; done
	for program in "${programs[@]}"; do
		while read -r name; do
			[ "$(grep -c -e "^$name" "$program")" = 1 ] || continue
			# If the option is accepted, one of the two requests for help takes effect.
			run ! "$program" "$name" --help --help
			[[ $output == *"$name"* ]]
			count=$((count + 1))
		done < <(sort -u "${programs[@]}" | comm -23 - "$program")
	done
	[ "$count" -gt 10 ]
	run -125 raft-each -g g --wait
	[[ $output == *--await* ]]
	raft-each -g g --waiti --help
}
