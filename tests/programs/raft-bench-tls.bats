#!/usr/bin/env bats
# raft-bench with certificates and tokens.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

@test "raft-bench: every load works where members refuse clear text" {
	# shellcheck disable=SC2086 # Several options.
	SAFE=1 cluster_start 3 --require-tls $STEADY
	run -0 --separate-stderr raft-bench -N 1000 -c 7 -s 1K -J
	[ -z "$stderr" ]
	holds '.entries == 1000 and .errors == 0' <<<"$output"
	# Replies of many records, in chunks.
	run -0 raft-bench --read=range --batch=900 -N 4500 -J
	holds '.requests == 5 and .errors == 0 and .reply_bytes > 500000' \
		<<<"$output"
	run -0 raft-bench --any -e "${RAFT_ENDPOINTS//http:/https:}" -c 6 -N 60 -J
	holds '.entries == 60 and .errors == 0' <<<"$output"
	[ "$(raft-dump --raw | wc -l)" -eq 1060 ]
	run -0 raft-bench --follow=2 -N 10
	[[ $output == *"followers 2, 20 entries arrived of 20"* ]]
	run -0 raft-bench -d 1s -c 2 --floor -J
	holds '.errors == 0 and .floor.errors == 0 and .ratio > 0' <<<"$output"
	run -8 raft-bench --tls= -N 1
}

@test "raft-bench: large entries arrive whole over TLS" {
	local writes reads
	writes=$(rounds 4 2) reads=$(rounds 20 3)
	SAFE=1 cluster_start 1 --require-tls --max-entry-bytes=8M
	run -0 raft-bench -N "$writes" -c 2 -s 8M -J
	holds ".entries == $writes and .errors == 0" <<<"$output"
	[ "$(raft-dump --raw | uniq | wc -c)" -eq $((8 * 1024 * 1024 + 1)) ]
	run -0 raft-bench --read -N "$reads" -J
	holds ".requests == $reads and .errors == 0 and .reply_bytes > 8000000" \
		<<<"$output"
}

# bats test_tags=full
@test "raft-bench: with certificates it encrypts also where it need not" {
	needs_strace
	SAFE=1 cluster_start 1
	ASAN_OPTIONS=detect_leaks=0 \
		strace -o calls -e trace=sendto,sendmsg,recvfrom raft-bench -N 200
	run -1 grep 'POST /v1/log' calls
	# One call to send a request and one for its reply, besides connecting.
	[ "$(grep -c '^send' calls)" -lt 240 ]
	[ "$(grep -c '^recv' calls)" -lt 300 ]
}

@test "raft-bench: a token stands for a certificate, within its scope" {
	SAFE=1 cluster_start 1 --require-tls
	raft-cert token -q --scope=append "$RAFT_TLS" ann >writer
	raft-cert token -q --scope=read "$RAFT_TLS" bob >reader
	cp "$RAFT_TLS/tokens" "$RAFT_TLS/member-1"
	raft-cluster restart 1
	local only=(--tls= --cacert="$RAFT_TLS/ca.pem")
	run -0 raft-bench "${only[@]}" --token-file=writer -N 10 -J
	holds '.entries == 10 and .errors == 0' <<<"$output"
	RAFT_TOKEN_FILE=reader run -0 raft-bench "${only[@]}" --read -N 10 -J
	holds '.entries == 10 and .errors == 0' <<<"$output"
	RAFT_TOKEN_FILE=reader run -1 raft-bench "${only[@]}" -N 3
	[[ $output == *"no request succeeded: forbidden"* ]]
	[ "$(raft-dump --raw | wc -l)" -eq 10 ]
}

# Load member 1, at which the cluster is found, and ENDPOINT, which must be
# refused before anything is appended.
is_refused() { # ENDPOINT WHY
	run -8 --separate-stderr raft-bench --any -c 2 -N 100 \
		-e "$(url_of 1),$1"
	[ -z "$output" ]
	[ "${stderr_lines[0]}" = "raft-bench: ${1#*//}: its certificate $2" ]
	prints_nothing raft-dump --raw -e "$(url_of 1)"
}

@test "raft-bench: a member's certificate that is not trusted is refused" {
	# shellcheck disable=SC2086 # Several options.
	SAFE=1 cluster_start 4 --require-tls $STEADY
	# The leader must be one that is trusted, or none is found.
	lead_by 1
	raft-cert new -q others
	# If no member is trusted, none is found.
	run -4 raft-bench --tls=others -N 1
	[[ $output == *"its certificate is of another authority"* ]]

	raft-cert member others 4 127.0.0.1
	cp others/member-4/* "$RAFT_TLS/member-4"
	raft-cluster restart 4
	is_refused "$(url_of 4)" 'is of another authority'

	raft-cert revoke --offline "$RAFT_TLS" 'member 3'
	is_refused "$(url_of 3)" 'was revoked'
}

# Restart the only member so that it also listens at ADDRESS.
listen_also() { # ADDRESS
	local url
	url=$(url_of 1)
	echo "--require-tls -l ${url#*//},$1" >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
}

@test "raft-bench: a certificate must name the host of the endpoint" {
	local url
	SAFE=1 cluster_start 1 --require-tls
	url=$(url_of 1)
	listen_also "127.0.0.2:${url##*:}"
	is_refused "127.0.0.2:${url##*:}" 'has other names'
}

@test "raft-bench: a list of revoked certificates that is wrong exits 2" {
	raft-cert new -q certs
	raft-cert new -q others
	raft-cert client others eve
	raft-cert revoke --offline others eve
	cp others/revoked.pem certs
	run -2 raft-bench --tls=certs -e "127.0.0.1:$(free_port)"
	[[ $output == *"certs/revoked.pem: no list of this authority"* ]]
}

@test "raft-bench: a unix socket stays clear" {
	SAFE=1 cluster_start 1 --require-tls
	listen_also "unix:$PWD/s"
	run -0 raft-bench --any -e "unix:$PWD/s" -N 10 -s 100K -J
	holds '.entries == 10 and .errors == 0' <<<"$output"
	run -0 raft-bench --any -e "unix:$PWD/s" -N 20 --read -J
	holds '.entries == 20 and .errors == 0' <<<"$output"
}
