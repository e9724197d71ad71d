#!/usr/bin/env bats
#
# What a program loads and sends when it starts: in a shell loop, that is its time.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Which of the large libraries the dynamic linker has loaded for COMMAND.
loaded() { # COMMAND [ARG...]
	rm -f linker.*
	LD_DEBUG=files LD_DEBUG_OUTPUT=linker "$@" >/dev/null || return
	grep -q 'file=libraftkit' linker.* || return
	sed -nE 's/.*file=lib(curl|gnutls)[-.].*/\1/p' linker.* | sort -u
}

@test "start: clear text needs neither libcurl nor GnuTLS" {
	needs_strace
	cluster_start 1
	raft-status --wait=healthy -t 60s
	for command in 'raft-append x' 'raft-append -k key x' raft-dump raft-status \
		'raft-lock name true' 'raft-once name true'; do
		# shellcheck disable=SC2086 # Words.
		run_census 0 loaded $command
		[ -z "$output$stderr" ]
		fails grep libzstd linker.*
	done
	for host in localhost 127.1; do
		run -0 loaded raft-append -e "$host:${RAFT_ENDPOINTS##*:}" x
		[ -z "$output" ]
	done

	# LeakSanitizer cannot run under strace. Only a slow answer is a reason
	# to send the request again, with the same key.
	ASAN_OPTIONS=detect_leaks=0 strace -f -s 500 -o calls -e trace=sendto \
		raft-append -t 60s x
	grep -m 1 sendto calls | grep -E '"POST /v1/log HTTP.*\\r\\n\\r\\nx"'
	run -1 grep -vE 'POST /v1/log |\+\+\+' calls
}

@test "start: with certificates a client needs no libcurl" {
	SAFE=1 cluster_start 1
	for command in 'raft-append x' raft-dump raft-status 'raft-lock name true' \
		"raft-cert send $RAFT_TLS"; do
		# shellcheck disable=SC2086 # Words.
		run_census 0 loaded $command
		[ "$output" = gnutls ]
	done
}

@test "start: a library that cannot be loaded is named" {
	for name in $(readelf -d "$RAFTKIT_BIN/../needed.so" |
		grep -oE 'lib(curl|gnutls)[-a-z]*\.so[.0-9]*'); do
		: >"$name"
	done
	cluster_start 1
	run -0 env LD_LIBRARY_PATH="$PWD" raft-append x
	raft-cert new own 127.0.0.1
	run -1 env LD_LIBRARY_PATH="$PWD" raft-append --tls=own x
	[[ $output == *"cannot load "*libgnutls*"install the package"* ]]
	mkdir curl
	cp libcurl* curl
	run -1 env LD_LIBRARY_PATH="$PWD/curl" raft-node serve -D d --id=1 --new-cluster
	[[ $output == *"cannot load "*libcurl*"install the package"* ]]
	run -127 env LD_LIBRARY_PATH="$PWD" raft-cert new tls 127.0.0.1
	[[ $output == "raft-cert: cannot load "*libgnutls* ]]
}
