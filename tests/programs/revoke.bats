#!/usr/bin/env bats
#
# Revocations and tokens reach all members, and clients, without copying files.
# shellcheck disable=SC2094,SC2154 # Files are named after tokens; run sets stderr.
# shellcheck disable=SC2030,SC2031 # Each test has its own environment.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kill_listed pids
	cluster_stop
}

# Whether member ID answers STATUS to a client: a directory, or a token's file.
answers() { # STATUS CLIENT ID [PATH [CURL-OPTION...]]
	local as=(--cert "$2/cert.pem" --key "$2/key.pem")
	[ -d "$2" ] || as=(-H "Authorization: Bearer $(cat "$2")")
	[ "$(curl -sS -o answer -w '%{http_code}' --cacert "$RAFT_TLS/ca.pem" "${as[@]}" \
		"${@:5}" "$(url_of "$3" | sed s/http/https/)${4:-/v1/status}")" = "$1" ]
}

# Offer member ID the lists in DIR.
offer() { # DIR ID [CLIENT]
	printf '{"revoked":"%s","tokens":"%s"}' "$(base64 -w 0 "$1/revoked.pem")" \
		"$(base64 -w 0 "$1/tokens")" >offered
	answers 200 "${3:-$RAFT_TLS}" "$2" /v1/access -d @offered
}

@test "revoke: it needs no quorum, and members that were down catch up" {
	local id
	eval "$(raft-cluster up -s -w -n 3)"
	raft-cert client -q "$RAFT_TLS" alice
	raft-cert token "$RAFT_TLS" bob >bob
	for id in 1 2 3; do answers 200 bob "$id"; done
	raft-cert token --keys='web/*' "$RAFT_TLS" web >web
	answers 200 web 2 /v1/revoked
	raft-cert list "$RAFT_TLS" | grep -Ex 'web +append token keys=web/\*'
	raft-cert list "$RAFT_TLS" | grep -Ex 'bob +append token'
	[ "$(raft-cert list -J "$RAFT_TLS" | jq -r 'select(.token).name' | xargs)" = 'bob web' ]
	# The hashes are not for those who read or append.
	answers 403 bob 1 /v1/access -d '{"revoked":"","tokens":""}'
	raft-cluster kill 2
	raft-cluster kill 3
	wait_for answers 200 bob 1
	run -0 raft-cert revoke -q "$RAFT_TLS" alice
	[[ $output == *"member 2 lacks"*"member 3 lacks"*"only 1 of 3 members"* ]]
	run -6 raft-cert revoke -e "$RAFT_ENDPOINTS" "$RAFT_TLS" bob
	[[ $output == *"member 2 lacks"*"member 3 lacks"*"in effect on member 1"* ]]
	raft-cert token "$RAFT_TLS" carl >carl
	run -6 raft-cert send "$RAFT_TLS"
	raft-cluster restart 3
	wait_for answers 200 carl 3
	# The witness has stored them, and passes them on.
	raft-cluster kill all
	raft-cluster restart 3
	raft-cluster restart 2
	for id in 2 3; do
		wait_for answers 200 carl "$id"
		answers 403 bob "$id"
		answers 403 "$RAFT_TLS/alice" "$id"
		cmp "$RAFT_TLS/revoked.pem" "$RAFT_TLS/member-$id/revoked.pem"
	done
}

@test "revoke: no old, forged or foreign list undoes it" {
	SAFE=1 cluster_start 1
	raft-cert client -q "$RAFT_TLS" alice
	raft-cert client -q "$RAFT_TLS" dora
	raft-cert client -q "$RAFT_TLS" eve
	raft-cert token "$RAFT_TLS" bob >bob
	raft-cert token --scope=admin "$RAFT_TLS" boss >boss
	cp -r "$RAFT_TLS" copy
	raft-cert revoke "$RAFT_TLS" alice
	raft-cert revoke "$RAFT_TLS" bob
	raft-cert token "$RAFT_TLS" dora >dora
	# These lists are longer than the member's, but lack its revocations.
	for name in dora eve; do raft-cert revoke --offline copy "$name"; done
	for name in a b c; do raft-cert token --offline copy "$name" >"$name"; done
	offer copy 1
	answers 403 "$RAFT_TLS/alice" 1
	answers 403 bob 1
	# These have all its entries, but another signature.
	raft-cert new -q other
	cp "$RAFT_TLS"/{revoked.pem,tokens} other
	raft-cert token --offline other mallory >mallory
	offer other 1
	answers 403 mallory 1
	rm other/revoked.pem
	run -4 raft-cert send other
	[[ $output == *"of another authority"* ]]
	run -4 raft-cert revoke other mallory
	[[ $output == *"mallory may still have access"* ]]
	raft-cert token --offline other mallory >mallory
	run -0 raft-cert revoke --offline other mallory
	[[ $output == *"revoked 1; copy revoked.pem and tokens of other "* ]]
	# The command merges both, and finds the token that the copy lacked.
	raft-cert revoke copy dora
	for name in "$RAFT_TLS"/{alice,dora,eve} bob dora; do answers 403 "$name" 1; done
	answers 200 a 1
	# A token may deliver its own revocation.
	raft-cert revoke --offline copy boss
	offer copy 1 boss || true
	answers 403 boss 1
	answers 400 "$RAFT_TLS" 1 /v1/access -d '{"revoked":"?","tokens":""}'
}

@test "revoke: a member whose certificates are links keeps it with its data" {
	local own
	SAFE=1 cluster_start 1
	own=$RAFT_TLS/member-1
	raft-cert client -q "$RAFT_TLS" alice
	raft-cert client -q "$RAFT_TLS" eve
	raft-cert revoke "$RAFT_TLS" eve
	raft-cert token "$RAFT_TLS" bob >bob
	mkdir fixed
	mv "$own"/{revoked.pem,tokens} fixed
	ln -s "$PWD"/fixed/* "$own"
	cp -r fixed before
	raft-cert revoke "$RAFT_TLS" alice
	raft-cert revoke "$RAFT_TLS" bob
	raft-cert token "$RAFT_TLS" carl >carl
	raft-cluster restart 1
	wait_for answers 200 carl 1
	answers 403 bob 1
	answers 403 "$RAFT_TLS/alice" 1
	diff -r before fixed
	[ -L "$own/tokens" ]
	# Files that are copied by hand count, too.
	raft-cert revoke --offline "$RAFT_TLS" carl
	cp "$RAFT_TLS/tokens" fixed
	kill -HUP "$(cat "$RAFT_CLUSTER_DIR/1.pid")"
	wait_for answers 403 carl 1
}

# Member 1 can write its lists to neither directory, as on a full disk.
obstruct() {
	local own=$RAFT_TLS/member-1
	# While its directory is locked, a member creates the other one.
	flock "$own" raft-cert token "$RAFT_TLS" dora >/dev/null
	for dir in "$own" "$RAFT_CLUSTER_DIR"/1/access-*; do
		mkdir "$dir"/{revoked.pem,tokens}.tmp
	done
}

follow() { # CURL-OPTION...
	curl -sN --cacert "$RAFT_TLS/ca.pem" "$@" "$(url_of 1 | sed s/http/https/)/v1/log?follow=1"
}

reload() {
	: >"$RAFT_CLUSTER_DIR/1.trace"
	kill -HUP "$(cat "$RAFT_CLUSTER_DIR/1.pid")"
	wait_for grep -a 'read the certificates again' "$RAFT_CLUSTER_DIR/1.trace"
}

has_certificate_error() { # 0|1
	answers 200 "$RAFT_TLS" 1 /metrics && grep -x "raftkit_certificate_error $1" answer
}

@test "revoke: a member that cannot store the lists uses them, and stores them later" {
	local alice bob
	SAFE=1 cluster_start 1
	raft-cert client -q "$RAFT_TLS" alice
	raft-cert token "$RAFT_TLS" bob >bob
	raft-append first
	follow --cert "$RAFT_TLS/alice/cert.pem" --key "$RAFT_TLS/alice/key.pem" >seen-1 3>&- &
	alice=$!
	follow --oauth2-bearer "$(cat bob)" >seen-2 3>&- &
	bob=$!
	wait_for grep first seen-1
	wait_for grep first seen-2
	obstruct
	run -0 raft-cert revoke "$RAFT_TLS" alice
	[[ $output == *"member 1 has the change only in memory"* ]]
	wait "$alice" || true
	raft-cert revoke "$RAFT_TLS" bob
	wait "$bob" || true
	raft-cert token "$RAFT_TLS" carl >carl
	run -6 raft-cert send "$RAFT_TLS"
	reload
	answers 403 "$RAFT_TLS/alice" 1
	answers 403 bob 1
	answers 200 carl 1
	holds '.error | startswith("revocations or tokens not stored: ")' answer
	has_certificate_error 1
	rmdir "$RAFT_TLS"/member-1/*.tmp
	wait_for has_certificate_error 0
	cmp "$RAFT_TLS"/{,member-1/}revoked.pem
	cmp "$RAFT_TLS"/{,member-1/}tokens
	raft-cert send "$RAFT_TLS"
}

@test "revoke: it holds although a member's files are broken, or old copies" {
	local own
	SAFE=1 cluster_start 1
	own=$RAFT_TLS/member-1
	for name in alice eve; do raft-cert client -q "$RAFT_TLS" "$name"; done
	raft-cert token "$RAFT_TLS" bob >bob
	raft-cert revoke "$RAFT_TLS" eve
	cp -r "$own" copy
	rm "$own/key.pem"
	raft-cert revoke "$RAFT_TLS" alice
	answers 403 "$RAFT_TLS/alice" 1
	has_certificate_error 1
	cp copy/key.pem "$own"
	raft-cert revoke "$RAFT_TLS" bob
	cp copy/* "$own"
	reload
	answers 403 "$RAFT_TLS/alice" 1
	answers 403 bob 1
	wait_for cmp "$RAFT_TLS"/{,member-1/}revoked.pem
	wait_for cmp "$RAFT_TLS"/{,member-1/}tokens
}

@test "revoke: a client learns of a revoked member from another one" {
	local alice
	SAFE=1 cluster_start 3
	alice=$(raft-cert client -q "$RAFT_TLS" alice)
	wait_for raft-dump --tls="$alice" --stale -e "$(url_of 3)"
	raft-cert revoke "$RAFT_TLS" 'member 3'
	answers 403 "$RAFT_TLS/member-3" 1
	learns() {
		raft-dump --tls="$alice" --stale -e "$(url_of 1)" &&
			cmp "$RAFT_TLS/revoked.pem" "$alice/revoked.pem"
	}
	# Whoever can read the authority must be able to read its list.
	chmod 640 "$alice/ca.pem"
	wait_for learns
	[ "$(stat -c %a "$alice/revoked.pem")" = 644 ]
	run -8 raft-dump --tls="$alice" --stale -e "$(url_of 3)"
	[[ $output == *"its certificate was revoked"* ]]
	raft-append --tls="$alice" x
	# With that member alone, nobody would get the next revocation.
	RAFT_ENDPOINTS=$(url_of 3) run -4 raft-cert revoke -q "$RAFT_TLS" alice
	[[ $output == *"was revoked"*"alice may still have access"*"the directory has the change"* ]]
}

@test "revoke: an old copy revokes certificates that it has never seen" {
	SAFE=1 cluster_start 1
	raft-cert client -q "$RAFT_TLS" alice
	raft-cert token -q "$RAFT_TLS" bob >/dev/null
	cp -r "$RAFT_TLS" copy
	# The signer's clock is ahead at first, and behind later.
	rm -r "$RAFT_TLS/alice"
	skewed 1 raft-cert client -q "$RAFT_TLS" alice
	for name in bob raft-cert; do raft-cert client -q "$RAFT_TLS" "$name"; done
	for name in alice bob; do
		answers 200 "$RAFT_TLS/$name" 1
		raft-cert revoke copy "$name"
		answers 403 "$RAFT_TLS/$name" 1
	done
	run -3 raft-cert revoke copy raft-cert
	[[ $output == *"it is revoked anyway"* ]]
	answers 403 "$RAFT_TLS/raft-cert" 1
	raft-cert send copy
	rm -r copy/alice
	skewed -30 raft-cert client -q copy alice
	answers 200 copy/alice 1
}

@test "revoke: a member with a renewed certificate gets no more entries or requests" {
	local last
	SAFE=1 cluster_start 3
	cp -r "$RAFT_TLS" copy
	mv "$RAFT_TLS/member-3" expired
	raft-cert member "$RAFT_TLS" 3 127.0.0.1
	raft-cluster restart 3
	wait_for raft-dump --tls=copy --stale -e "$(url_of 3)"
	raft-cert revoke copy 'member 3'
	answers 403 "$RAFT_TLS/member-3" 1
	run -8 raft-dump --tls=copy --stale -e "$(url_of 3)"
	[[ $output == *"its certificate was revoked"* ]]
	raft-append --tls=copy -e "$(url_of 1)" x
	last=$(raft-append --tls=copy -e "$(url_of 1)" y)
	wait_for applied_by 2 "$last"
	answers 200 copy 3
	holds ".last < $last" <answer
}

@test "revoke: a revoked member neither renews nor invites itself back" {
	SAFE=1 cluster_start 1
	cp "$RAFT_TLS/ca-key.pem" "$RAFT_TLS/member-1"
	raft-cert member "$RAFT_TLS" 2 127.0.0.1
	raft-member invite --tls="$RAFT_TLS/member-2" 3 127.0.0.1:1 >before
	raft-cert revoke "$RAFT_TLS" 'member 2'
	answers 403 "$RAFT_TLS/member-2" 1 /v1/certificate -d '{}'
	run -8 raft-cert join three <before
	raft-member invite 2 127.0.0.1:1 | raft-cert join two
	answers 200 two 1
}

@test "revoke: a new token leaves connections open, and a revocation ends them" {
	local reader
	SAFE=1 cluster_start 1
	raft-cert token "$RAFT_TLS" bob >bob
	raft-append first
	curl -sN --cacert "$RAFT_TLS/ca.pem" -H "Authorization: Bearer $(cat bob)" \
		"$(url_of 1 | sed s/http/https/)/v1/log?follow=1" >seen 3>&- &
	reader=$!
	wait_for grep first seen
	raft-cert token "$RAFT_TLS" carl >carl
	raft-append second
	wait_for grep second seen
	raft-cert revoke "$RAFT_TLS" bob
	raft-append third
	wait "$reader" || true
	run -1 grep third seen
}

@test "revoke: it fails while a member may run without the change" {
	SAFE=1 cluster_start 2
	raft-cert client -q "$RAFT_TLS" alice
	raft-cluster pause 2
	RAFT_TIMEOUT=2s run raft-cert revoke "$RAFT_TLS" alice
	# A busy member 1 may be late, too.
	[[ $status == [46] && $output == *"alice may still have access"* ]]
	raft-cluster pause 1
	RAFT_TIMEOUT=1s run -4 raft-cert revoke "$RAFT_TLS" alice
	[[ $output == *"alice may still have access"* ]]
	echo nonsense >client.conf
	RAFT_CONFIG=client.conf run -2 raft-cert revoke "$RAFT_TLS" 'member 2'
	[[ $output == *"member 2 may still have access: "*client.conf* ]]
	raft-cert list "$RAFT_TLS" | grep '^member 2 .* revoked'
}

# Run COMMAND where the name `two' has this ADDRESS.
with_two_at() { # ADDRESS COMMAND [ARG...]
	echo "$1 two" >"hosts-$1"
	# shellcheck disable=SC2016 # The inner shell expands them.
	unshare -rm sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "hosts-$1" "${@:2}"
}

serve() { # ID OPTION...
	with_two_at 127.0.0.1 sh -c 'echo $$ >>pids && exec "$@"' sh \
		raft-node serve -D "data-$1" --id="$1" --tls="$1" "${@:2}" 2>"$1.trace" 3>&- 4>&- &
}

@test "revoke: a member that only the leader reaches is not down" {
	local one two
	needs_namespaces
	one=127.0.0.1:$(free_port) two=$(free_port)
	raft-cert new -q 1 127.0.0.1
	raft-cert member 1 2 two
	mv 1/member-2 2
	raft-cert client -q 1 alice
	export RAFT_ENDPOINTS=$one RAFT_TLS=1
	serve 1 -l "$one" --new-cluster
	wait_for raft-status
	serve 2 -l "127.0.0.1:$two" --advertise="two:$two" --join="$one"
	wait_for with_two_at 127.0.0.1 raft-status --wait=members=2
	run -0 with_two_at 127.0.0.2 raft-cert revoke 1 alice
	[[ $output == *"in effect on members 1, 2" ]]
	cmp 1/revoked.pem 2/revoked.pem
	# Now it is silent, and its address still refuses the command.
	kill -STOP "$(tail -n 1 pids)"
	is_noticed() {
		RAFT_TIMEOUT=3s run with_two_at 127.0.0.2 raft-cert revoke 1 alice
		[[ $status == 6 && $output == *"alice may still have access at member 2"* ]] ||
			return $((status ? status : 1))
	}
	# A busy member 1 may be late, too.
	repeat_after 4,6 is_noticed
}

@test "revoke: without a cluster it says what to copy" {
	export RAFT_ENDPOINTS=unix:$PWD/none
	raft-cert new -q certs
	run -0 --separate-stderr raft-cert token certs bob
	[[ $output == rk_* && $stderr == *"copy certs/tokens to the same directory"* ]]
	RAFT_TIMEOUT='' run -4 raft-cert revoke -e "$RAFT_ENDPOINTS" certs bob
	run -3 raft-cert revoke --offline certs bob
	raft-cert client -q certs alice
	run -4 raft-cert revoke certs alice
	[[ $output == *"alice may still have access"*"raft-cert send -e"*--offline* ]]
	raft-cert list certs | grep '^alice .* revoked'
	RAFT_ENDPOINTS=127.0.0.1:$(free_port) run -4 raft-cert revoke certs alice
	run -0 raft-cert revoke --offline certs alice
	[[ $output == *"copy revoked.pem and tokens of certs"* ]]
	RAFT_TIMEOUT='' run -4 raft-cert send certs
	run -2 raft-cert list --offline certs
}

@test "revoke: a member is removed only with a decision about its certificate" {
	local one
	SAFE=1 cluster_start 5 "$STEADY"
	lead_by 1
	one=$(url_of 1)
	run -0 --separate-stderr raft-member remove --dry-run 4
	[ -z "$stderr" ]
	run -2 raft-member remove -q 5
	[[ $output == *'member 5 would still let its host read and append'*=revoke*=keep* ]]
	run -2 raft-member set 1="$one" 2="$(url_of 2)" 3="$(url_of 3)" 5="$(url_of 5)"
	[[ $output == *'member 4 would still'* ]]
	run -2 raft-member --tls="$RAFT_TLS/member-2" remove 5 --certificate=revoke
	[[ $output == *'needs the key of the CA'* ]]
	run -2 raft-member --tls="$RAFT_TLS/member-2" remove 5 --certificate=revoke --dry-run
	raft-member list -J | holds -s 'length == 5'

	run -0 --separate-stderr raft-member remove 5 --certificate=keep
	[ "$output" = 'quorum 3 of 5 -> 3 of 4' ]
	answers 200 "$RAFT_TLS/member-5" 1
	RAFT_ENDPOINTS=$one
	raft-member remove 5 --certificate=revoke
	answers 403 "$RAFT_TLS/member-5" 1
	answers 200 "$RAFT_TLS/member-4" 1
	raft-member set --certificate=revoke 1="$one" 2="$(url_of 2)"
	answers 403 "$RAFT_TLS/member-3" 1
	answers 403 "$RAFT_TLS/member-4" 2
	answers 200 "$RAFT_TLS/member-2" 1

	raft-cluster kill 3
	raft-cert member -q "$RAFT_TLS" 6 127.0.0.1
	raft-member add -q --learner -e "$one" 3 "$(url_of 3)"
	raft-node serve -D d6 --id=6 -l 0 --tls="$RAFT_TLS/member-6" --join="$one" --replace=3 \
		2>trace 3>&- &
	echo $! >>pids
	wait_for grep -F "run: raft-cert revoke DIR 'member 3'" trace
}

@test "revoke: a removed member learns of it, or serves no entries once it is revoked itself" {
	local name stale='/v1/log?level=stale'
	SAFE=1 cluster_start 3 "$STEADY"
	for name in alice bob; do raft-cert client -q "$RAFT_TLS" "$name"; done
	lead_by 1
	raft-member remove --certificate=keep 3
	wait_for answers 200 "$RAFT_TLS/alice" 3 "$stale"
	RAFT_ENDPOINTS=$(url_of 1),$(url_of 2)
	raft-cert revoke "$RAFT_TLS" alice
	wait_for answers 403 "$RAFT_TLS/alice" 3 "$stale"
	answers 200 "$RAFT_TLS/bob" 3 "$stale"
	raft-cert revoke "$RAFT_TLS" 'member 3'
	wait_for answers 403 "$RAFT_TLS/bob" 3 "$stale"
	holds '.type == "/v1/problems/removed"' <answer
	answers 403 "$RAFT_TLS/bob" 3 /v1/snapshots -X POST
	answers 200 "$RAFT_TLS/bob" 3 /v1/status
}

@test "revoke: a member that was removed and revoked while it was down serves no entries" {
	local stale='/v1/log?level=stale'
	SAFE=1 cluster_start 3
	raft-cert client -q "$RAFT_TLS" bob
	raft-cluster kill 3
	repeat_after 6,7 raft-member remove --certificate=keep 3
	raft-cert revoke "$RAFT_TLS" 'member 3'
	raft-cluster restart 3
	wait_for answers 200 "$RAFT_TLS/bob" 3 /v1/status
	wait_for answers 503 "$RAFT_TLS/bob" 3 "$stale"
	holds '.detail | contains("gets no revocations")' <answer
	# A member that is only alone still serves them.
	raft-cluster kill 2
	wait_for answers 503 "$RAFT_TLS/bob" 1 /readyz
	answers 200 "$RAFT_TLS/bob" 1 "$stale"
}

@test "revoke: two members that were removed and revoked do not reassure each other" {
	local id stale='/v1/log?level=stale'
	SAFE=1 cluster_start 5 "$STEADY"
	raft-cert client -q "$RAFT_TLS" bob
	lead_by 1
	RAFT_ENDPOINTS=$(url_of 1),$(url_of 2),$(url_of 3)
	for id in 4 5; do raft-member remove --certificate=keep "$id"; done
	for id in 4 5; do raft-cert revoke "$RAFT_TLS" "member $id"; done
	for id in 4 5; do wait_for answers 403 "$RAFT_TLS/bob" "$id" "$stale"; done
}
