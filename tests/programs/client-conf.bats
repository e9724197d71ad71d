#!/usr/bin/env bats

# The file of settings that all clients read.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir etc
	export RAFT_CONFIG=$PWD/etc/client.conf
	NOBODY=unix:$PWD/nobody
}

conf() { # LINE...
	printf '%s\n' "$@" >"$RAFT_CONFIG"
}

# Start a member, and leave no variable that says how to reach it. Sets $url.
hidden_cluster() { # [OPTION...]
	cluster_start 1 "$@"
	url=$RAFT_ENDPOINTS
	unset RAFT_ENDPOINTS RAFT_TLS
}

completes_member() {
	[ "$(raft-member --complete remove '')" = $'1\tleader' ]
}

@test "client.conf: all programs read it, and the example of raftkit(3)" {
	local sources=$BATS_TEST_DIRNAME/../.. lib
	SAFE=1 hidden_cluster --require-tls
	# As an editor on Windows saves it. The path is relative to the file.
	printf '\xef\xbb\xbf# ours\r\n\r\n endpoints="%s"\r\ntls = ../cluster/tls # all\r\n' \
		"${url#*//}" >"$RAFT_CONFIG"
	raft-append one
	[ "$(raft-dump --raw)" = one ]
	[ "$(raft-each -g g --drain --no-newline -- cat)" = one ]
	[ "$(raft-lock l -- raft-once job -- echo ran)" = ran ]
	raft-status --wait=healthy
	[[ $(raft-member -J list) == *"https://${url#*//}"* ]]
	raft-forget -n --before=2
	raft-backup .
	raft-bench --read --count=1
	run -3 raft-node skip 2
	wait_for completes_member
	run -0 raft-snapshot restore raft-*.snap -D new --id=1 --members=1=host1:7400
	[[ $output == *--tls=*/cluster/tls* ]]

	lib=$(dirname "$(command -v raft-append)")/../lib
	sed '1,/^## DESCRIPTION/d' "$sources/man/raftkit.3.md" |
		sed -n '/^#include <raftkit.h>/,/^}/p' >example.c
	${RAFTKIT_CC:-cc} -I"$sources/lib/include" example.c -L"$lib" -lraftkit \
		-Xlinker -rpath="$lib"
	./a.out
	RAFT_CONFIG='' RAFT_ENDPOINTS=$url RAFT_TLS=cluster/tls ./a.out
	[ "$(raft-dump --raw | grep -cx hello)" -eq 2 ]
}

@test "client.conf: variables override it, and options override both" {
	hidden_cluster
	conf "endpoints = $NOBODY" 'cluster = other'
	RAFT_TIMEOUT='' run -4 raft-append x
	[[ $output == *"$PWD/nobody"*"endpoints, cluster from $RAFT_CONFIG" ]]
	RAFT_ENDPOINTS=$url raft-append x
	RAFT_ENDPOINTS=$NOBODY raft-append -e "$url" x
	raft-dump "$url"
	raft-lock name -e "$url" -- true

	conf "endpoints = $url"
	RAFT_ENDPOINTS='' raft-append x
	RAFT_TIMEOUT='' RAFT_ENDPOINTS=$NOBODY run -4 raft-append x
	[[ $output == *"RAFT_ENDPOINTS; "*"nothing from $RAFT_CONFIG" ]]

	# Without endpoints of its own, the file's cluster holds for all.
	conf 'cluster-id = other'
	run -8 raft-append -e "$url" x
	RAFT_CLUSTER='' raft-append -e "$url" x
	RAFT_CONFIG='' raft-append -e "$url" x

	conf "endpoints = $url" 'tls = absent'
	run -2 raft-append x
	[[ $output == *"$PWD/etc/absent/"*"tls from $RAFT_CONFIG" ]]
	RAFT_TLS='' raft-append x
	raft-append --tls= x

	# A resume file stays with its cluster.
	conf "endpoints = $url" "cluster = $(field_of 1 cluster)"
	echo x | raft-append --resume=state
	sed -i 's/^cluster .*/cluster other/' state
	run -8 raft-append --resume=state <<<$'x\ny'

	conf "endpoints = $url" 'timeout = 100ms'
	raft-cluster pause all
	RAFT_TIMEOUT='' run timeout 9.9 raft-dump # Less than the default.
	[[ $status == [45] ]]
	RAFT_TIMEOUT=1h run -124 timeout 0.5 raft-dump
	RAFT_TIMEOUT=100ms run -124 timeout 0.5 raft-dump -t 0
}

@test "client.conf: its token goes only to servers of its own authority" {
	local tls=$RAFT_CLUSTER_DIR/tls
	SAFE=1 hidden_cluster --require-tls
	raft-cert client --scope=read "$tls" reader
	raft-cert token "$tls" writer >etc/token
	cp "$tls/tokens" "$tls/member-1"
	raft-cluster restart all
	conf "endpoints = $NOBODY" "cacert = $tls/ca.pem" 'token-file = token'
	raft-append -e "$url" x

	# The token would allow these.
	run -8 raft-append -e "$url" --tls="$tls/reader" x
	RAFT_TLS=$tls/reader run -8 raft-append -e "$url" x
	run -8 raft-append -e "$url" --cert="$tls/reader/cert.pem" \
		--key="$tls/reader/key.pem" x
	run -2 raft-append -e "$url" --cacert="$tls/ca.pem" x
	run -2 raft-append -e "$NOBODY" x
	[[ $output == *'TLS needs'*"cacert from $RAFT_CONFIG" ]]

	# A directory replaces the single files; a single file replaces only itself.
	conf "endpoints = $url" 'cacert = absent' 'cert = absent' 'key = absent'
	raft-append --tls="$tls" x
	conf "endpoints = $url" "tls = $tls/reader"
	run -8 raft-append x
	raft-append --cert="$tls/cert.pem" --key="$tls/key.pem" x
}

@test "client.conf: a mistake is a usage error that names the line" {
	local line reason
	while IFS='|' read -r line reason; do
		conf '# first' 'cert = x' "$line"
		run -2 raft-append -e "$NOBODY" x
		[[ $output == "raft-append: $RAFT_CONFIG: line 3: "*"$reason"* ]]
	done <<-'end'
		endpoint = host1|no setting 'endpoint'
		endpoints host1|is not `key = value'
		endpoints =|the list is empty
		endpoints = host1:port|'host1:port' is not HOST:PORT
		endpoints = "host1|the closing " is missing
		timeout = soon|timeout: 'soon'
		cluster = 1=host1,2=host2|is not a cluster id
		cert = y|cert is already set in line 2
	end
	conf 'token = secret'
	run -2 raft-dump
	[[ $output != *secret* ]]
	run -2 raft-backup .
	run -125 raft-lock name -- true
	run -125 raft-once name -- true
	run -125 raft-each --no-newline -- true
	run -3 raft-status --check
	RAFT_CONFIG=absent run -2 raft-status
	[[ $output == 'raft-status: absent: No such file'* ]]
	RAFT_CONFIG=etc run -2 raft-status
	[[ $output == 'raft-status: etc: Is a directory'* ]]
	run -0 --separate-stderr raft-member --complete remove ''
	[ -z "$output$stderr" ]
}

@test "client.conf: help, files and raft-cluster do not depend on it" {
	local exports
	conf 'a mistake'
	export RAFT_CLUSTER=other RAFT_TOKEN_FILE=absent
	[[ $(raft-append --help) == */etc/raftkit/client.conf* ]]
	raft-lock --version
	raft-cluster run -n 1 -- raft-append x
	exports=$(raft-cluster up -n 1)
	(eval "$exports" && raft-append y && raft-snapshot save -o saved)
	raft-snapshot inspect saved
	raft-snapshot restore saved -D new --id=1 --members=1=127.0.0.1:7400
	[ "$(raft-dump --raw new)" = y ]
}

@test "client.conf: without RAFT_CONFIG it is /etc/raftkit/client.conf" {
	needs_namespaces
	export NOBODY
	unset RAFT_CONFIG RAFT_TIMEOUT
	# shellcheck disable=SC2016 # For that shell.
	unshare --map-root-user --mount --net bash -euc '
		says() { [[ $(raft-dump 2>&1) == *"$1"* ]]; }
		mount --bind etc /etc
		says 127.0.0.1:7400
		mkdir /etc/raftkit
		echo "endpoints = $NOBODY" >/etc/raftkit/client.conf
		says "endpoints from /etc/raftkit/client.conf"
		RAFT_CONFIG= says 127.0.0.1:7400
		ln -sf absent /etc/raftkit/client.conf
		says "client.conf: No such file"'
}

@test "client.conf: the example is valid, also with all its lines" {
	sed -E 's/^#([a-z])/\1/' \
		"$BATS_TEST_DIRNAME/../../cmd/files/share/doc/raftkit/examples/client.conf" >"$RAFT_CONFIG"
	run -2 raft-dump -e "$NOBODY" --cacert=absent
	[[ $output == *"tls, cert, key from $RAFT_CONFIG" ]]
}
