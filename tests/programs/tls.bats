#!/usr/bin/env bats
#
# Certificates, as those who run members and clients use them.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kill_listed pids
	cluster_stop
}

# A member alone with the certificates in `certs`; RAFT_ENDPOINTS is its address.
serve() { # OPTION...
	rm -f ready
	mkfifo ready
	raft-node serve -D d --id=1 --new-cluster --tls=certs --ready-fd=3 \
		-l "${RAFT_ENDPOINTS:-127.0.0.1:0}" "$@" 3>ready 2>>trace 4>&- &
	node=$!
	echo "$node" >>pids
	read -r _ url <ready
	export RAFT_ENDPOINTS=${url#http://}
}

# Follow the log with a certificate that lasts twice as long as the last one, until
# the member closes the connection. Fail if it has expired too early for that.
follows_until_expiry() {
	raft-cert -q client --for="$((seconds *= 2))s" certs "for$seconds" || return
	run curl -s -m "$((seconds + 100))" --cacert certs/ca.pem \
		--cert "certs/for$seconds/cert.pem" --key "certs/for$seconds/key.pem" \
		"https://$RAFT_ENDPOINTS/v1/log?follow=1&raw"
	[ "$output" = first ] || return "$NOT_YET"
}

@test "tls: a connection ends with its certificate, and serves no page in clear text" {
	local seconds=1 scheme
	raft-cert -q new certs 127.0.0.1
	serve --require-tls
	raft-append --tls=certs first
	repeat_after "$NOT_YET" follows_until_expiry
	[[ $status == @(18|56) ]]
	for scheme in http=403 https=200; do
		run -0 curl -s --cacert certs/ca.pem -o /dev/null -w '%{http_code}' \
			-H "Origin: ${scheme%=*}://$RAFT_ENDPOINTS" "https://$RAFT_ENDPOINTS/livez"
		[ "$output" = "${scheme#*=}" ]
	done
}

@test "tls: every program speaks it" {
	SAFE=1 cluster_start 3 "$STEADY"
	seq 100 | raft-append --print=none
	[ "$(raft-dump --raw | tail -n 1)" = 100 ]
	raft-status --wait=healthy
	repeat_after 6,7 raft-member transfer
	raft-snapshot save -q -o x.snap
	raft-snapshot inspect --verify x.snap
	raft-bench -c 8 -N 1000
	raft-forget --yes --before=50
	[ "$(raft-dump --raw -i 50: | head -n 1)" = 49 ]
	raft-cluster kill leader
	raft-append 'still here'
	# Without certificates they see nothing, but are told what is missing.
	run -2 raft-append -e "https://${RAFT_ENDPOINTS#http://}" --tls= x
	[[ $output == *"https needs certificates"*"--tls=DIR"* ]]
}

@test "tls: the URLs that are printed begin with https, and work" {
	local leader id url port as
	# shellcheck disable=SC2086 # Several options.
	SAFE=1 cluster_start 3 $STEADY
	raft-status --wait=healthy
	as=(--cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/cert.pem"
		--key "$RAFT_TLS/key.pem")
	[[ $(raft-status --leader) == http://* ]] # As the endpoints are written.
	[[ $(raft-status --leader -e "${RAFT_ENDPOINTS//http:\/\//}") == https://* ]]
	RAFT_ENDPOINTS=${RAFT_ENDPOINTS//http:/https:}
	leader=$(raft-status --leader) id=$(leader_id)
	[ "$leader" = "$(url_of "$id" | sed s/http/https/)" ]
	grep -F "listening on $leader" "$RAFT_CLUSTER_DIR/$id.trace"
	raft-status --is-leader -e "$leader"
	[ "$(raft-member list -J | jq -r .address | paste -sd ,)" = "$RAFT_ENDPOINTS" ]
	[ "$(raft-status -J | jq -r .address | paste -sd ,)" = "$RAFT_ENDPOINTS" ]
	for url in ${RAFT_ENDPOINTS//,/ }; do
		curl -sSf "${as[@]}" "$url/v1/members" |
			holds '.addresses | all(startswith("http://"))'
	done
	raft-member set "$(raft-member list -J | jq -r '"\(.id)=\(.address)"' | paste -sd ,)"

	port=$(free_port)
	raft-cert member "$RAFT_TLS" 4 127.0.0.1
	raft-node serve -D d --id=4 -l "$port" --tls="$RAFT_TLS/member-4" \
		--join="$leader" 2>trace 3>&- &
	echo "$!" >>pids
	wait_for quorum_is '3 of 4, 4 up'
	raft-member remove --certificate=keep 4
	is_sent_away() {
		curl -sS "${as[@]}" "https://127.0.0.1:$port/v1/log" | jq -r .hint |
			grep -F "$leader"
	}
	wait_for is_sent_away

	raft-cluster kill follower
	raft-status --is-leader -e "$leader"
}

@test "tls: each is told what is wrong with its certificate" {
	raft-cert new -q certs
	raft-cert new -q others
	raft-cert client --scope=read certs bob
	raft-cert client --for=1s certs late
	serve --require-tls
	run -8 raft-append --tls=certs/bob x
	[[ $output == *"bob has the scope read, and this needs append"* ]]
	run -8 raft-append --tls=others x
	[[ $output == *"its certificate is of another authority"* ]]
	run -8 raft-append --tls=others --cacert=certs/ca.pem x
	[[ $output == *"the certificate is of another authority"* ]]
	sleep 2
	run -8 raft-append --tls=certs/late x
	[[ $output == *"the certificate has expired"* ]]
	run -8 raft-append x
	[[ $output == *"only encrypted requests are answered here"* ]]
	for url in "403 http" "401 https"; do
		run -0 curl -sS --cacert certs/ca.pem -H 'Accept: text/html' \
			-w '%{content_type} %{http_code}' "${url#* }://$RAFT_ENDPOINTS/"
		[[ $output == *"ssh -L ${RAFT_ENDPOINTS#*:}:SOCKET"*"text/html"*"${url% *}" ]]
		[[ $output == *"raft-cert token"* && $output != *SIGHUP* ]]
	done
	curl -sS "$RAFT_ENDPOINTS/" | holds '.status == 403'
	run -2 raft-append --tls=nowhere x
	[[ $output == *"nowhere/ca.pem: No such file"* ]]
	[ "$(raft-dump --tls=certs/bob --raw)" = "" ]
	# The check must not drain a pipe.
	raft-append --tls=certs --key=<(cat certs/key.pem) x
}

@test "tls: a file that cannot be used is named, before anything is sent" {
	raft-cert new -q certs
	raft-cert client -q certs ann
	openssl pkey -in certs/key.pem -aes256 -passout pass:x -out locked
	openssl ec -in certs/key.pem -aes256 -passout pass:x -out old
	openssl pkey -in certs/key.pem -outform DER -out der
	sed '2s/^..../!!!!/' certs/ca.pem >torn
	: >empty
	while IFS='|' read -r option text; do
		for command in "append x" "node serve -D d --id=1 --new-cluster"; do
			# shellcheck disable=SC2086 # Several words.
			run -2 raft-$command --tls=certs "$option" </dev/null
			[[ $output == *"$text"* && $output != *"pass phrase"* ]]
		done
	done <<-end
		--key=locked|locked: the key is protected by a password
		--key=old|old: the key is protected by a password
		--key=der|der: no private key in PEM format
		--key=certs|certs: Is a directory
		--key=certs/ann/key.pem|certs/ann/key.pem is not the key of certs/cert.pem
		--cert=empty|empty: no certificate in PEM format
		--cacert=empty|empty: no certificate in PEM format
		--cacert=torn|torn: damaged
		--tls=new|raft-cert join
	end
	mkfifo pipe
	run -2 raft-node serve -D d --id=1 --new-cluster --tls=certs --key=pipe
	[[ $output == *"pipe: a member needs a file, not a pipe"* ]]
}

@test "tls: who has no certificate of this cluster gets nothing that needs a right" {
	raft-cert new -q certs
	raft-cert new -q others
	serve --require-tls
	: >with-nothing
	printf 'cert = others/cert.pem\nkey = others/key.pem\n' >with-certificate
	printf 'header = "Authorization: Bearer %s"\n' \
		"$(raft-cert token -q --scope=admin others eve)" >with-token
	# Each documented request, but those that need no right.
	grep -he '^- `[A-Z]* /' "$BATS_TEST_DIRNAME"/../../{man/raft-http.5.md,lib/net/README.md} |
		grep -oE '[A-Z]+ /[^ ?`A-Z]*' | sort -u |
		grep -v '/livez\|/readyz\|/leaderz\|/v1/join' >requests
	[ "$(wc -l <requests)" -gt 20 ]
	while read -r method path; do
		[ "$path" = / ] || path=${path/%\//\/1}
		for as in with-*; do
			status=$(curl -s --cacert certs/ca.pem -K "$as" -X "$method" \
				-d x -o said -w '%{http_code} %header{www-authenticate}' \
				"https://$RAFT_ENDPOINTS$path")
			echo "$method $path $as: $status"
			case $as$path in
			*/v1/peer/* | */v1/certificate | */v1/ids | */v1/issued) [ "$status" = '403 ' ] ;;
			with-nothing*) [ "$status" = '401 Bearer realm="raftkit"' ] ;;
			*) [ "$status" = '403 ' ] ;;
			esac
		done
	done < <(sample 6 <requests)
	# shellcheck disable=SC2030,SC2031 # For this test.
	export RAFT_TLS=others
	for command in "append x" dump status "member list" "member transfer" \
		"member invite 2 h:1" "forget --yes --before=1" "snapshot take" \
		"snapshot save -o x" "bench --read -N 1"; do
		# shellcheck disable=SC2086 # They are several words.
		run_census 8 raft-$command --cacert=certs/ca.pem
	done
	for command in "lock a" "once --every=1d a" "each -g a"; do
		# shellcheck disable=SC2086 # The same.
		run -125 raft-$command --cacert=certs/ca.pem -- touch ran
	done
	[ ! -e ran ]
	[ "$(raft-dump --tls=certs --all --raw)" = "" ]
}

@test "tls: an authority that only the host trusts does not count" {
	needs_namespaces
	raft-cert new -q certs
	serve
	raft-cert new -q own
	mkdir trusted
	cp certs/ca.pem "trusted/$(openssl x509 -hash -noout -in certs/ca.pem).0"
	run -8 unshare --map-root-user --mount sh -c \
		'mount --bind trusted /etc/ssl/certs && raft-append --tls=own x'
	[[ $output == *"is not trusted: its certificate is of another authority"* ]]
}

@test "tls: raft-cert says which arguments a command takes" {
	raft-cert new -q certs host1 host2 host3
	run -2 raft-cert client certs
	[[ $output == *"client: too few arguments: client DIR NAME"* ]]
	run -2 raft-cert list certs bob
	[[ $output == *"list: one argument too many: bob"* ]]
	run -2 raft-cert list --scope=read certs
	[[ $output == *"--scope is for client and token"* ]]
	run -2 raft-cert new --for=36500d long
	[[ $output == *"--for: 36500d is too long; at most 12725d"* ]]
}

@test "tls: no certificate outlives its authority" {
	end_of() { openssl x509 -noout -enddate -in "$1"; }
	raft-cert new -q --for=10000d certs
	raft-cert client --for=10000d certs ann
	[ "$(end_of certs/cert.pem)" = "$(end_of certs/ca.pem)" ]
	[ "$(end_of certs/ann/cert.pem)" = "$(end_of certs/ca.pem)" ]
	# Less than a second is not the default of a year.
	raft-cert client --for=500ms certs brief
	run ! openssl x509 -noout -checkend 60 -in certs/brief/cert.pem
}

@test "tls: a token is as good as a certificate" {
	raft-cert new -q certs
	raft-cert token -q --scope=append certs carl >secret
	# Kubernetes mounts the files of a secret as symbolic links.
	mv certs ..data
	mkdir certs
	ln -sr ..data/* certs
	ln -s secret link
	serve
	raft-append --cacert=certs/ca.pem --token-file=link x
	raft-append --cacert=certs/ca.pem --token-file=<(cat secret) x
	run -2 raft-append --cacert=certs/ca.pem --token-file=none x
	curl -sS --cacert certs/ca.pem -H 'Accept: text/html' "https://$RAFT_ENDPOINTS/" |
		grep -F "ssh -L ${RAFT_ENDPOINTS#*:}:localhost:${RAFT_ENDPOINTS#*:} "
	raft-member invite --tls=certs 2 127.0.0.1:7402 | raft-cert join two
	export RAFT_TOKEN_FILE=secret
	raft-append --cacert=certs/ca.pem x
	run -8 raft-member transfer --cacert=certs/ca.pem
	[[ $output == *"carl has the scope append, and this needs admin"* ]]
	printf 'Authorization: Bearer %s\n' "$(cat secret)" >header
	curl -sSf --cacert certs/ca.pem -H @header "https://$RAFT_ENDPOINTS/v1/status"
	# As a password it does not append.
	ask() { # PASSWORD PATH [OPTION...]
		curl -sS --cacert certs/ca.pem -u "any:$1" -o /dev/null "${@:3}" \
			-w '%{http_code} %header{www-authenticate}' "https://$RAFT_ENDPOINTS$2"
	}
	[ "$(ask "$(cat secret)" /v1/log)" = '200 ' ]
	[ "$(ask "$(cat secret)" /v1/log -d x)" = '401 Bearer realm="raftkit"' ]
	[ "$(ask rk_wrong /v1/log)" = '403 ' ]
	[ "$(ask '' /v1/log -H 'Authorization: Basic eA==')" = '403 ' ]
	[[ $(ask rk_wrong '/?login' -H 'Accept: text/html') == '401 Basic '* ]]
	echo rk_wrong >secret
	run -8 raft-append --cacert=certs/ca.pem x
	[[ $output == *"the token is not known here"* ]]
}

@test "tls: an invitation makes one member, once" {
	raft-cert new -q certs
	serve
	export RAFT_TLS=certs
	two=127.0.0.1:$(free_port)
	raft-cert client -q certs alice
	raft-cert revoke certs alice
	raft-cert token -q certs carl >/dev/null
	raft-member invite 2 "$two" >invitation
	# As a mail program on Windows saves it.
	{ echo && fold -w 60 invitation; } | sed 's/^/> /; s/$/\r/' | iconv -t UTF-16 >mail
	raft-cert join two <mail
	cmp certs/revoked.pem two/revoked.pem
	cmp certs/tokens two/tokens
	[ "$(stat -c %a two/key.pem)" = 600 ]
	run -8 raft-cert join again <invitation
	[[ $output == *"no such invitation"* ]]
	[ ! -e again ]
	run -7 raft-cert join two <invitation
	run -2 raft-cert join again <<<'what is this'
	run -2 raft-cert join again "$(cat invitation)"
	[[ $output != *sha256* ]]
	run -2 raft-node serve -D 3 --id=3 --tls=two --join="$RAFT_ENDPOINTS"
	[[ $output == *"two/cert.pem is the certificate of member 2"* ]]
	RAFT_TLS=two raft-node serve -D 2 --id=2 -l "$two" \
		--join="$RAFT_ENDPOINTS" 2>2.trace 3>&- 4>&- &
	echo $! >>pids
	wait_for quorum_is "2 of 2, 2 up"
	# The inviter's answer stands, also if another member leads.
	lead_by 2
	run -8 raft-cert join again <invitation
	[[ $output == *"no such invitation"*"each works once, for an hour"* ]]
	lead_by 1
	# Who has no key of the authority cannot invite, but another member can.
	raft-member invite -e "$two" 3 127.0.0.1:7403 | grep "^http://$RAFT_ENDPOINTS 3 "
	kill "$node"
	wait "$node"
	run -8 raft-member invite -e "$two" 3 127.0.0.1:7403
	[[ $output == *"has no key of the authority"* ]]
}

@test "tls: certificates belong to the owner of the directory" {
	mkdir own
	chown 65534:65534 own || [ "$(id -u)" -ne 0 ]
	raft-cert new own/tls 127.0.0.1
	raft-cert client own/tls alice
	[ -e own/tls/alice/key.pem ]
	[ "$(find own -printf '%U:%G\n' | sort -u)" = "$(stat -c %u:%g own)" ]
}

@test "tls: root does not follow the symbolic link of somebody else" {
	mkdir own safe
	ln -s ../safe own/link
	chown -h 65534:65534 own own/link || skip "needs root"
	run -1 raft-cert new own/link 127.0.0.1
	run -1 raft-cert new own/link/tls 127.0.0.1
	prints_nothing ls safe
	chown -h 0:0 own/link
	raft-cert new own/link/ 127.0.0.1
	[ "$(stat -c %u safe/key.pem)" = "$(stat -c %u safe)" ]
}

@test "tls: nobody on the way reads an entry" {
	needs_namespaces
	[ -n "$RAFTKIT_TESTS" ] || skip "the tools of the tests are not built"
	export -f wait_for
	# shellcheck disable=SC2016 # For that shell.
	unshare --map-root-user --net --pid --fork --kill-child \
		--mount-proc bash -euc '
		ip link set lo up
		"$RAFTKIT_TESTS/sniff" >open 2>begun & sniffer=$!
		wait_for grep begun begun
		eval "$(raft-cluster up)"
		seq -f "secret %g" 100 | raft-append --print=none
		raft-cluster down
		wait_for grep -a "secret 99" open
		kill "$sniffer"
		rm begun
		"$RAFTKIT_TESTS/sniff" >closed 2>begun & sniffer=$!
		wait_for grep begun begun
		eval "$(raft-cluster up -s -d safe)"
		seq -f "secret %g" 100 | raft-append --print=none
		raft-dump --raw | grep -c secret
		raft-cluster down
		kill "$sniffer"
	'
	[ "$(grep -ac 'secret 99' open)" -gt 0 ]
	[ -s closed ]
	run -1 grep -a secret closed
}

@test "tls: a member renews its certificate, and a wrong file leaves the old one" {
	raft-cert new -q --for=30d certs
	before=$(cksum <certs/cert.pem)
	serve
	export RAFT_TLS=certs
	[ "$(curl -sS "$RAFT_ENDPOINTS/v1/status" | jq .certificate_warning)" = null ]
	echo garbage >certs/cert.pem
	kill -HUP "$node"
	wait_for grep 'the old certificates stay in use' trace
	curl -sSf --cacert certs/ca.pem "https://localhost:${RAFT_ENDPOINTS#*:}/livez"
	kill "$node"
	wait "$node"
	rm -r certs
	# Two thirds of its time are over at once.
	raft-cert new -q --for=10s certs
	serve
	wait_for grep 'read the certificates again' trace
	[ "$(raft-cert list certs | wc -l)" -ge 2 ]
	sleep 10
	repeat_after 8 raft-append x
	[ "$before" != "$(cksum <certs/cert.pem)" ]
}

@test "tls: a member renews a certificate that was signed with a clock ahead" {
	raft-cert new -q certs
	skewed 300 raft-cert member -q certs 1 localhost 127.0.0.1
	cp certs/member-1/*.pem certs
	chmod 640 certs/cert.pem
	serve
	RAFT_TLS=certs raft-append x
	[ "$(stat -c %a certs/cert.pem)" = 640 ]
}

@test "tls: a certificate that is not valid yet stays if no earlier one is valid" {
	skewed -1000 raft-cert new -q certs
	raft-cert member -q certs 1 localhost 127.0.0.1
	cp certs/member-1/*.pem certs
	before=$(cksum certs/cert.pem certs/issued/*)
	ln -s -- -200 days
	{
		wait_for grep -s 'not valid yet.*Waiting' trace
		ln -sfn 0 days
	} 3>&- &
	skewed "$PWD/days" serve
	grep 'not valid yet.*Waiting' trace
	RAFT_TLS=certs raft-append x
	[ "$(cksum certs/cert.pem certs/issued/*)" = "$before" ]
}

@test "tls: a certificate also stays if the log shows that a new one would have expired" {
	skewed -500 raft-cert new -q certs
	raft-cert member -q certs 1 localhost 127.0.0.1
	cp certs/member-1/*.pem certs
	before=$(cksum certs/cert.pem certs/issued/*)
	ln -s 0 days
	skewed "$PWD/days" serve
	RAFT_TLS=certs raft-append x
	# The first certificate was valid then.
	ln -sfn -- -400 days
	curl -sSf --cacert certs/ca.pem "https://$RAFT_ENDPOINTS/livez"
	curl -sSf --cacert certs/ca.pem "https://$RAFT_ENDPOINTS/livez"
	[ "$(cksum certs/cert.pem certs/issued/*)" = "$before" ]
}

@test "tls: a certificate also stays if the last entry cannot be read" {
	local second
	skewed -500 raft-cert new -q certs
	raft-cert member -q certs 1 localhost 127.0.0.1
	raft-cert member -q certs 2 127.0.0.1
	cp certs/member-1/*.pem certs
	serve
	raft-node serve -D d2 --id=2 -l "$(free_port)" --tls=certs/member-2 \
		--join="$RAFT_ENDPOINTS" 2>trace2 3>&- &
	second=$!
	echo "$second" >>pids
	RAFT_TLS=certs wait_for quorum_is '2 of 2, 2 up'
	kill -9 "$node" "$second"
	wait "$node" "$second" || true
	# Without a majority it appends nothing, so the entry is only on its disk.
	ln -s 0 days
	skewed "$PWD/days" serve
	before=$(cksum certs/cert.pem certs/issued/*)
	dd if=/dev/zero of=d/log/00000000000000000001.seg bs=16k count=1 conv=notrunc
	ln -sfn -- -400 days
	curl -sSf --cacert certs/ca.pem "https://$RAFT_ENDPOINTS/livez"
	curl -sSf --cacert certs/ca.pem "https://$RAFT_ENDPOINTS/livez"
	[ "$(cksum certs/cert.pem certs/issued/*)" = "$before" ]
}

@test "tls: a running member renews what it has signed with a wrong clock" {
	local days issued=2
	has_issued() { [ "$(raft-cert list certs | wc -l)" -eq "$1" ]; }
	skewed -500 raft-cert new -q certs
	raft-cert member -q certs 1 localhost 127.0.0.1
	cp certs/member-1/*.pem certs
	ln -s 0 days
	skewed "$PWD/days" serve
	# Back to the time of the first certificate, and then right.
	for days in -300 0; do
		ln -sfn -- "$days" days
		wait_for has_issued $((++issued))
	done
	RAFT_TLS=certs repeat_after 8 raft-append x
}

@test "tls: a member whose certificate has ended needs another one" {
	skewed -3 raft-cert new -q certs
	skewed -3 raft-cert member -q --for=1d certs 1 localhost 127.0.0.1
	cp certs/member-1/*.pem certs
	skewed -3 raft-cert member -q --for=1d certs 2 localhost
	mv certs/member-2 two
	run -2 raft-node serve -D 2 --id=2 --new-cluster --tls=two -l 127.0.0.1:0
	[[ $output == *"two/cert.pem: the certificate has expired"* ]]
	# A link shows that something else manages the file.
	mv certs/cert.pem managed
	ln -s ../managed certs/cert.pem
	run -2 raft-node serve -D 1 --id=1 --new-cluster --tls=certs -l 127.0.0.1:0
	[ -L certs/cert.pem ]
	mv managed certs/cert.pem
	# Where the authority is, the member makes it.
	serve
	repeat_after 8 raft-append --tls=certs x
}

stream_errors() {
	status_at "http://$RAFT_ENDPOINTS" | jq '.streams[0].errors'
}

has_stream_errors() { # COUNT
	[ "$(stream_errors)" -ge "$1" ]
}

# While a member does not answer, its leader opens further connections.
pause_brings_errors_to() { # COUNT PID
	local rc=0
	kill -STOP "$2"
	# shellcheck disable=SC2016 # For that shell.
	seq 4 | xargs -P 4 -n 1 sh -c 'raft-append -t 500ms "$0" ||
		case $? in [456]) ;; *) exit 1 ;; esac' || rc=$?
	sleep 0.3
	kill -CONT "$2"
	[ "$rc" -eq 0 ] || return
	has_stream_errors "$1" || return "$NOT_YET"
}

# Let member 2 join. Then its certificate expires, by the clock of member 1,
# and three requests to it fail.
# shellcheck disable=SC2086 # STEADY has several options.
expire_connected_member() { # learner|voter
	local port errors
	port=$(free_port)
	raft-cert new -q certs 127.0.0.1
	raft-cert member -q --for=1d certs 2 127.0.0.1
	mv certs/member-2 two
	ln -s 0 days
	skewed "$PWD/days" serve $STEADY
	export RAFT_TLS=certs
	raft-node serve -D 2 --id=2 --tls=two -l "$port" --join="$RAFT_ENDPOINTS" $STEADY 2>2.trace 3>&- &
	echo $! >>pids
	wait_for quorum_is '2 of 2, 2 up'
	if [ "$1" = learner ]; then
		repeat_after 7 raft-member remove --certificate=keep 2
		raft-member add --learner 2 "127.0.0.1:$port"
	fi
	wait_for raft-dump -e "127.0.0.1:$port" --stale -i "$(raft-append first)"
	errors=$(stream_errors)
	ln -sfn 2 days
	repeat_after "$NOT_YET" pause_brings_errors_to $((errors + 3)) "$(tail -n 1 pids)"
}

@test "tls: the leader reports a learner whose certificate expires while an older connection works" {
	expire_connected_member learner
	wait_for grep 'member 2 (.*) cannot be reached: .*expired' trace
	[ "$(kind_of 2)" = learner ]
}

@test "tls: the leader does not report a voter as lost whose certificate expires while an older connection works" {
	expire_connected_member voter
	fails grep -E 'member 2 \(.*\) cannot be reached: (.*expired|lost connection)' trace
}

@test "tls: the leader reports once that a member which was down has a foreign certificate" {
	local port
	port=$(free_port)
	raft-cert new -q certs 127.0.0.1
	raft-cert new -q foreign 127.0.0.1
	raft-cert member -q foreign 2 127.0.0.1
	serve
	raft-member --tls=certs add --learner 2 "127.0.0.1:$port"
	wait_for grep 'member 2 .*connection refused' trace
	raft-node serve -D 2 --id=2 --new-cluster --tls=foreign/member-2 -l "$port" 2>2.trace 3>&- &
	echo $! >>pids
	wait_for grep 'member 2 .*another authority' trace
	wait_for has_stream_errors $(($(stream_errors) + 2))
	[ "$(grep -c 'member 2 .*another authority' trace)" -eq 1 ]
}

@test "tls: who may change members cannot make one" {
	raft-cert new -q certs
	raft-cert client -q --scope=admin certs alice
	serve
	for tls in certs/alice ''; do
		run -8 raft-member invite --tls="$tls" 2 127.0.0.1:7402
		[[ $output == *"only members invite others"* ]]
	done
	# Nor by a certificate that is refused, beside a token that counts.
	raft-cert new -q others
	raft-cert token -q --offline --scope=admin certs carl >secret
	kill -HUP "$node"
	wait_for grep 'read the certificates again' trace
	RAFT_TOKEN_FILE=secret run -8 raft-member invite --tls=others \
		--cacert=certs/ca.pem 2 127.0.0.1:7402
	[[ $output == *"only members invite others"* ]]
}

@test "tls: a revoked token ends what it has begun" {
	raft-cert new -q certs
	raft-cert token -q --scope=read certs carl >secret
	serve
	raft-append --tls=certs 'carl sees this'
	RAFT_TOKEN_FILE=secret raft-dump -f --cacert=certs/ca.pem >seen 2>why &
	echo $! >>pids
	wait_for grep 'carl sees this' seen
	raft-cert revoke --offline certs carl
	kill -HUP "$node"
	wait_for grep 'the token is not known here' why
	raft-append --tls=certs 'carl must not see this'
	wait $! || [ $? -eq 8 ]
	run -1 grep 'must not' seen
}
