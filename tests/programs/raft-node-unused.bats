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

is_refused() { # LINE...
	printf '%s\n' "$@" >conf
	run -2 raft-node serve --print-config --config=conf
}

@test "raft-node: conflicting lines of keep are reported with both lines" {
	configure 'keep = audit/*=30d' 'keep = 7d' 'keep = audit/*=forever' 'keep = 90d'
	[[ ${stderr_lines[0]} == "raft-node: conf:3: \`keep = audit/*=forever' conflicts with \`audit/*=30d' from conf:1; nothing is forgotten"* ]]
	[[ ${stderr_lines[1]} == "raft-node: conf:4: \`keep = 90d' conflicts with \`7d' from conf:2;"* ]]
	[ "${#stderr_lines[@]}" -eq 2 ]
	configure 'sync = off' 'keep = '{1..20}d
	[ "${stderr_lines[16]}" = 'raft-node: 3 more values are ignored' ]
}

@test "raft-node: a second value in the file is refused, under any name" {
	is_refused 'require-tls = no' 'require-tls = yes'
	[[ $output == *"conf: line 2: \`require-tls = yes' conflicts with \`no' in line 1"*'remove one'* ]]
	is_refused 'data-dir = a' 'id = 1' 'data-dir = b'
	[[ $output == *'conf: line 3: '*'in line 1'* ]]
	is_refused 'cluster = 1=a:1' 'members = 1=b:1'
	is_refused 'key = a' 'tls-key = b'
	is_refused 'tls = a' 'tls ='
}

@test "raft-node: the packages refuse an upgrade over just those files that a member refuses" {
	local row script conf=etc/raftkit/1.conf debian=$BATS_TEST_DIRNAME/../../.debian
	export DPKG_ROOT=$PWD
	sh "$debian/raftkit.preinst" upgrade
	mkdir -p etc/raftkit
	for row in '0:keep = 1d\nkeep = 2d' '0:id = 1\n--id="1" # one\nid=1 # two' '0:#id = 1\n# id = 2\n#id = 3' \
		"0:tls = 'a''b #'\ntls = \"a'b #\"" '0:tls = a\r\ntls = a' '0:tls =\ntls = # none' \
		'2:tls = a#1\ntls = a#2' '2:tls = "a #1"\ntls = "a #2"' '2:tls = a\ntls =' '2:id = 1\nid = 01' \
		'2:members = 1=a:1\n --cluster = 1=b:1' '2:key = a\rtls-key = b' '2:\xef\xbb\xbfid = 1\nid = 2' \
		'2:\xff\xfei\0d\0=\x001\0\n\0i\0d\0=\x002\0'; do
		printf '%b' "${row#?:}" >$conf
		run "-${row%%:*}" raft-node serve --print-config --config=$conf
		run "-$((status / 2))" sh "$debian/raftkit.preinst" upgrade
	done
	sh "$debian/raftkit.preinst" abort-upgrade
	# dpkg may unpack any package first.
	sed -n 's/^Package: //p' "$debian/control" >packages
	while read -r script; do
		run -1 sh "$debian/$script.preinst" upgrade
		[[ $output == *"$conf: line 2: id has another value in line 1"*'Remove one line'* ]]
	done <packages
}

@test "raft-node: a value that the command line replaces is reported" {
	OPTIONS='--keep=1GiB --keep=30d --id=3 --id=2' configure 'keep = 90d' 'id = 1'
	[[ $stderr == *"option: \`keep = 30d' conflicts with \`1GiB' from option"* ]]
	[[ $stderr == *"conf:1: \`keep = 90d' is ignored; \`30d' from option"* ]]
	[[ $stderr == *"--id takes one value: '3' is ignored, and '2' applies"* ]]
	[[ $stderr == *"conf: \`id = 1' is ignored; \`2' applies"* ]]
}

@test "raft-node: a setting that means nothing to this member is reported" {
	configure 'witness = yes' 'keep = audit=30d'
	[ "$stderr" = "raft-node: conf:2: \`keep = audit=30d' has no effect on a witness" ]
	configure 'witness-space = 1GiB' 'authors = yes'
	[[ $stderr == *"\`witness-space = 1GiB' has no effect without witness"* ]]
	[[ $stderr == *"\`authors = yes' has no effect without certificates"* ]]
}

@test "raft-node: equal values, and rules for different keys, are no reason to warn" {
	OPTIONS='--id=1 --keep=7d' configure 'id = 1' 'id = 1' 'keep = 7d' 'keep = a=1d' 'keep = a*=2d'
	[ -z "$stderr" ]
	configure "$output"
	[ -z "$stderr" ]
}

@test "raft-node: with conflicting lines of keep, a member starts and forgets nothing" {
	printf '%s\n' 'keep = audit/*=1s' 'keep = audit/*=365d' >conf
	cluster_start 1 "--config=$PWD/conf"
	grep "conf:2: \`keep = audit/\*=365d' conflicts" "$RAFT_CLUSTER_DIR/1.trace"
	seq 5 | raft-append -k audit/deploy --print=none
	wait_for grep -e '--keep: nothing is forgotten: .*conflicts' "$RAFT_CLUSTER_DIR/1.trace"
	[[ $(field_of 1 keep_warning) == *conf:2*conflicts*conf:1* ]]
	run -1 raft-status --check
	[ "$(raft-dump -k audit/deploy --raw | xargs)" = '1 2 3 4 5' ]
}

@test "raft-node: two options of keep for the same keys conflict, too" {
	cluster_start 1 '--keep=365d --keep=1s'
	raft-append first second
	wait_for grep -e '--keep: nothing is forgotten: .*conflicts' "$RAFT_CLUSTER_DIR/1.trace"
	[ "$(raft-dump --raw | xargs)" = 'first second' ]
}

@test "raft-node: a follower's conflicting lines of keep stop the leader, too" {
	echo 'keep = 7d' >conf
	cluster_start 2 "$STEADY --config=$PWD/conf"
	lead_by 1
	echo 'keep = 90d' >>conf
	raft-cluster restart 2
	says() { [[ $(field_of "$1" keep_warning) == *"$2"* ]]; }
	wait_for says 2 conflicts
	lead_by 1
	wait_for says 1 'the rules differ on member 2'
}
