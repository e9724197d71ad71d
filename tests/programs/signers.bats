#!/usr/bin/env bats
#
# Several members have the authority's key: who gets it, and what they tell one another.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	declare -ga at=()
	at[1]=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS=${at[1]} RAFT_TLS=$PWD/tls1
	skewed -400 raft-cert -q new --for=1000d tls1 127.0.0.1
	touch tls1/share-key
	serve 1 --new-cluster
	wait_for raft-status --wait=voter=1
}

teardown() {
	kill_listed pids
	[ -n "$BATS_TEST_COMPLETED" ] || tail ./*.trace
}

serve() { # ID OPTION...
	raft-node serve -D "$1" --id="$1" --tls="tls$1" -l "${at[$1]}" --require-tls "${@:2}" \
		2>>"$1.trace" 3>&- 4>&- &
	echo $! | tee -a pids >"$1.pid"
}

# Run raft-member on the host of member ID.
as() { # ID ARG...
	raft-member --tls="tls$1" -e "only=${at[$1]}" "${@:2}"
}

add() { # ID [OPTION]
	local role=--signer
	[ "${2-}" != --witness ] || role=-q
	at[$1]=127.0.0.1:$(free_port)
	as 1 welcome | raft-cert -q join "$role" --address="${at[$1]}" "tls$1"
	serve "$1" --join="${at[1]}" "${@:2}"
	raft-status --wait="voter=$1" -t "${PATIENCE:-120}s"
}

join_as() { # DIR [HOST]
	raft-cert join --address="${2:-a}" "$1" <invitation
}

owner() { # DIR
	raft-cert owner -J "$1" | jq -r .name
}

lists() { # DIR NAME
	raft-cert list "$1" | grep "^$2 "
}

says() { # TEXT
	[[ $(raft-status) == *"$1"* ]]
}

is_refused_at() { # ID OPTION...
	run raft-dump -e "only=${at[$1]}" --stale -n 1 "${@:2}"
	[ "$status" -eq 8 ]
}

@test "signers: only a data member that a signer has invited gets the key" {
	add 2
	add 3 --witness
	cmp tls1/ca-key.pem tls2/ca-key.pem
	[ "$(stat -c %a tls2/ca-key.pem)" = 600 ]
	as 2 welcome | raft-cert -q join --signer --address=a passed-on
	cmp tls1/ca-key.pem passed-on/ca-key.pem

	as 1 welcome --scope=admin ann | raft-cert -q join --signer client
	as 1 invite 3 "${at[3]}" | raft-cert -q join --signer witness
	raft-member --tls=tls3 welcome | raft-cert -q join --signer --address=b by-witness
	# A witness cannot change its mind while its invitation lasts.
	as 1 welcome >invitation
	raft-cert -q join --address=c first <invitation
	mkdir second
	cp first/key.pem second/new-key.pem
	raft-cert -q join --signer --address=c second <invitation
	rm tls1/share-key
	as 1 welcome | raft-cert -q join --signer --address=d unshared

	raft-snapshot -q save -o backup
	[ "$(grep -rlF "$(sed -n 2p tls1/ca-key.pem)" . | sort | xargs)" = \
		'./passed-on/ca-key.pem ./tls1/ca-key.pem ./tls2/ca-key.pem' ]
}

@test "signers: the key is not sent in clear text" {
	kill "$(<1.pid)"
	wait "$(<1.pid)"
	raft-node serve -D 1 --id=1 --tls=tls1 -l "${at[1]}" 2>>1.trace 3>&- 4>&- &
	echo $! >>pids
	wait_for raft-status --wait=voter=1
	openssl req -new -key tls1/key.pem -subj /CN=x >request
	jq -n --rawfile request request --arg secret "$(as 1 invite 2 two | cut -d ' ' -f 4)" \
		'{$request, $secret, signer: true}' >body
	curl -fsS --data-binary @body "http://${at[1]}/v1/join" | holds '.cert and (.authority_key | not)'
}

@test "signers: two of them never give out the same id" {
	add 2
	for guest in {1..6}; do
		as $((1 + guest % 2)) welcome >"$guest.invitation"
	done
	for guest in {1..6}; do
		raft-cert -q join --address="host$guest" "guest$guest" <"$guest.invitation" &
		guests+=("$!")
	done
	for pid in "${guests[@]}"; do wait "$pid"; done
	[ "$(for guest in guest?; do owner "$guest"; done | sort -u | wc -l)" -eq 6 ]
}

@test "signers: one that reaches no majority gives out no id, though it has just led" {
	rm tls1/share-key
	add 2
	lead_by 1
	as 1 welcome >invitation
	kill -STOP "$(<2.pid)"
	# An attempt whose outcome is unknown keeps its key, so each begins without one.
	join_afresh() {
		rm -rf guest && join_as guest
	}
	run_in_vain 5 join_afresh
	[ ! -e guest ]
	kill -CONT "$(<2.pid)"
	repeat_after 5,6 join_as guest
	# The failed attempts have used up no id.
	[ "$(owner guest)" = 'member 3' ]
}

@test "signers: an id stays reserved while one is down and a witness restarts" {
	add 2
	add 3 --witness
	kill "$(<2.pid)"
	wait "$(<2.pid)"
	as 1 welcome >invitation
	raft-cert -q join --address=a first <invitation
	kill "$(<1.pid)" "$(<3.pid)"
	wait "$(<1.pid)" "$(<3.pid)"
	serve 2
	serve 3 --witness
	repeat_after 4 as 2 welcome
	as 2 welcome >invitation
	repeat_after 5,6 join_as second b
	[ "$(owner first), $(owner second)" = 'member 4, member 5' ]
}

@test "signers: a member without a directory of certificates keeps no reserved id in a file" {
	needs_strace
	at[2]=127.0.0.1:$(free_port)
	as 1 welcome | raft-cert -q join --address="${at[2]}" tls2
	RAFT_TLS='' strace -D -f -o calls -e trace=%file raft-node serve -D 2 --id=2 -l "${at[2]}" \
		--cacert=tls2/ca.pem --cert=tls2/cert.pem --tls-key=tls2/key.pem --join="${at[1]}" \
		2>2.trace 3>&- 4>&- &
	echo $! >>pids
	raft-status --wait=voter=2 -t "${PATIENCE:-120}s"
	as 1 welcome | raft-cert -q join --address=a third
	[ "$(owner third)" = 'member 3' ]
	grep -q cert.pem calls
	fails grep reserved-id calls
}

@test "signers: none gives out an id that another has invited by its number" {
	add 2
	add 3 --witness
	as 1 invite 4 a >invitation
	as 2 welcome | raft-cert -q join --address=b guest
	[ "$(owner guest)" = 'member 5' ]
}

@test "signers: each lists all certificates, and none warns of one that another has renewed" {
	skewed -350 raft-cert client tls1 web
	touch -d yesterday tls1/web/cert.pem
	add 2
	add 3 --witness
	wait_for lists tls2 web
	wait_for says 'member 2: certificate of web expires'
	raft-dump --tls=tls1/web -e "only=${at[2]}" -n 1
	wait_for raft-status --plugin
	[ "$(lists tls1 web | wc -l)" -eq 2 ]
	[ "$(raft-cert list tls1)" = "$(raft-cert list tls2)" ]
	[ ! -e tls3/issued ]
	# A saved authority has the same certificate under another name.
	cp tls2/issued/after-* tls1/issued
	[ "$(lists tls1 web | wc -l)" -eq 2 ]
}

@test "signers: a certificate of another authority is not copied" {
	add 2
	raft-cert -q new other 127.0.0.1
	raft-cert client other stranger
	cp other/issued/* tls1/issued
	as 1 welcome ann | raft-cert -q join ann
	wait_for lists tls2 ann
	fails lists tls2 stranger
}

@test "signers: a member that cannot store an id does not reserve it" {
	mkdir tls1/reserved-id.tmp
	as 1 welcome >invitation
	run_in_vain 5 join_as second
	grep 'is not reserved: .*reserved-id.tmp' 1.trace
	rmdir tls1/reserved-id.tmp
	as 1 welcome | raft-cert -q join --address=a other
	[ "$(owner other)" = "member $(<tls1/reserved-id)" ]
}

@test "signers: a merge of revocations that has failed is repeated, with one warning" {
	add 2
	for name in a b; do raft-cert client tls1 "$name"; done
	wait_for lists tls2 b
	raft-cert revoke --offline tls1 a
	raft-cert revoke --offline tls2 b
	mkdir tls{1,2}/revoked.pem.tmp
	kill -HUP "$(<1.pid)" "$(<2.pid)"
	wait_for grep 'has other revocations' 1.trace
	wait_for grep 'has other revocations' 2.trace
	rmdir tls{1,2}/revoked.pem.tmp
	wait_for is_refused_at 1 --tls=tls1/b
	wait_for is_refused_at 2 --tls=tls1/a
	[ "$(grep -c 'has other revocations' 1.trace)" -eq 1 ]
}

@test "signers: revocations and tokens that two of them make at once hold at all members" {
	add 2
	add 3 --witness
	for name in a b c d; do raft-cert client tls1 "$name"; done
	wait_for lists tls2 d
	raft-cert revoke tls1 a &
	raft-cert revoke -e "${at[2]}" tls2 b
	wait $!
	for id in 1 2 3; do
		is_refused_at "$id" --tls=tls1/a
		is_refused_at "$id" --tls=tls1/b
	done

	# As on two sides of a broken link: no command is left to merge the lists.
	raft-cert revoke --offline tls1 c
	raft-cert revoke --offline tls2 d
	raft-cert token --offline tls1 e >e.token
	raft-cert token --offline tls2 f >f.token
	kill -HUP "$(<1.pid)" "$(<2.pid)"
	for id in 1 2 3; do
		wait_for is_refused_at "$id" --tls=tls1/c
		wait_for is_refused_at "$id" --tls=tls1/d
		for token in e f; do
			wait_for raft-dump -e "only=${at[id]}" --tls= --cacert=tls1/ca.pem \
				--token-file="$token.token" -n 1
		done
	done
}

@test "signers: an invitation renews an expired member in place, but not a revoked or a foreign one" {
	for id in 2 3; do skewed -380 raft-cert member tls1 "$id" 127.0.0.1; done
	raft-cert -q revoke tls1 'member 3'
	raft-cert -q new other 127.0.0.1
	as 1 welcome >invitation
	run -7 raft-cert join --renew --address=two tls1/member-3 <invitation
	run -7 raft-cert join --renew --address=two other <invitation
	as 1 welcome ann >client.invitation
	run -2 raft-cert join --renew tls1/member-2 <client.invitation

	key=$(cksum <tls1/member-2/key.pem)
	raft-cert -q join --renew --address=two --name=two.example --name='no name' tls1/member-2 <invitation
	[ "$(owner tls1/member-2)" = 'member 2' ]
	[ "$(cksum <tls1/member-2/key.pem)" = "$key" ]
	openssl x509 -noout -checkend 0 -in tls1/member-2/cert.pem
	openssl x509 -noout -checkhost two.example -in tls1/member-2/cert.pem | grep 'does match'
}

@test "signers: a member without the key invites itself, but no other member that exists" {
	rm tls1/share-key
	add 2
	raft-cert member tls1 3 127.0.0.1
	for id in 1 3; do
		run -8 raft-member --tls=tls2 invite "$id" host
		[[ $output == *"member $id exists"* ]]
	done
	raft-member --tls=tls2 invite 2 host
	raft-member --tls=tls2 invite 4 host | raft-cert -q join --name=other four
	openssl x509 -noout -checkhost other -in four/cert.pem | grep 'does NOT match'
	grep 'invited member 4 .* member 2 has asked' 1.trace
}

@test "signers: revoking a name that has only an invitation cancels that" {
	as 1 welcome --scope=admin ann >invitation
	run -3 raft-cert revoke tls1 ann
	run -8 raft-cert join ann <invitation
	as 1 welcome ann | tr ' ' , | raft-cert -q join ann
	raft-append --tls=ann x
}

@test "signers: revoking the next member's id says how to cancel an invitation without a name" {
	as 1 welcome >invitation
	run -3 raft-cert revoke tls1 'member 4'
	[[ $output == *'cancels invitations for this name'*'without a name'*'restart the member that issued it'* ]]
	raft-cert -q join --address=127.0.0.1:1 guest <invitation
}

@test "signers: a dry run prints no invitation" {
	run -2 --separate-stderr raft-member -n welcome ann
	[ -z "$output" ]
	run -2 --separate-stderr raft-member --dry-run invite 2 two
	[ -z "$output" ]
}
