#!/usr/bin/env bats
# raft-node warns of each setting that it reads and does not use.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Run --print-config with these lines in a file, and with $OPTIONS.
configure() { # LINE...
	printf '%s\n' "$@" >conf
	# shellcheck disable=SC2086 # Options are words.
	run -0 --separate-stderr raft-node serve --print-config --config=conf ${OPTIONS-}
}

@test "raft-node: a repeated setting is reported with both lines" {
	configure 'keep = audit/*=30d' 'keep = 7d' 'keep = audit/*=forever' 'keep = 90d'
	[[ $output == *$'\nkeep = audit/*=30d  # conf:1'* ]]
	[ "${stderr_lines[0]}" = "raft-node: conf:3: \`keep = audit/*=forever' is ignored; \`audit/*=30d' from conf:1 applies" ]
	[ "${stderr_lines[1]}" = "raft-node: conf:4: \`keep = 90d' is ignored; \`7d' from conf:2 applies" ]
	[ "${#stderr_lines[@]}" -eq 2 ]
	configure 'require-tls = no' 'require-tls = yes'
	[[ $stderr == *"conf:2: \`require-tls = yes' is ignored"*conf:1* ]]
	configure 'sync = off' 'scrub = '{1..20}d
	[ "${stderr_lines[16]}" = 'raft-node: 3 more values are ignored' ]
}

@test "raft-node: a repeated option in the file is reported, under any name" {
	configure 'data-dir = a' 'id = 1' 'data-dir = b'
	[[ $stderr == 'raft-node: conf:3: data-dir is already set in line 1'* ]]
	configure 'cluster = 1=a:1' 'members = 1=b:1'
	[[ $stderr == 'raft-node: conf:2: members is already set in line 1'* ]]
	configure 'key = a' 'tls-key = b'
	[[ $stderr == 'raft-node: conf:2: tls-key is already set in line 1'* ]]
}

@test "raft-node: a value that the command line replaces is reported" {
	OPTIONS='--keep=1GiB --keep=30d --id=3 --id=2' configure 'keep = 90d' 'id = 1'
	[[ $stderr == *"option: \`keep = 1GiB' is ignored; \`30d' from option"* ]]
	[[ $stderr == *"conf:1: \`keep = 90d' is ignored; \`30d' from option"* ]]
	[[ $stderr == *"--id takes one value: '3' is ignored, and '2' applies"* ]]
	[[ $stderr == *"conf: \`id = 1' is ignored; \`2' applies"* ]]
}

@test "raft-node: a setting that means nothing to this member is reported" {
	configure 'witness = yes' 'keep = audit=30d'
	[ "$stderr" = "raft-node: conf:2: \`keep = audit=30d' has no effect on a witness" ]
	configure 'witness-space = 1GiB' 'local-users = read'
	[[ $stderr == *"\`witness-space = 1GiB' has no effect without witness"* ]]
	[[ $stderr == *"\`local-users = read' has no effect without certificates"* ]]
}

@test "raft-node: equal values, and rules for different keys, are no reason to warn" {
	OPTIONS='--id=1 --keep=7d' configure 'id = 1' 'id = 1' 'keep = 7d' 'keep = a=1d' 'keep = a*=2d'
	[ -z "$stderr" ]
	configure "$output"
	[ -z "$stderr" ]
}

@test "raft-node: the start reports an ignored line" {
	printf '%s\n' 'keep = 7d' 'keep = 90d' >conf
	cluster_start 1 "--config=$PWD/conf"
	grep "conf:2: \`keep = 90d' is ignored" "$RAFT_CLUSTER_DIR/1.trace"
}
