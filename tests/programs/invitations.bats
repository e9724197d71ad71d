#!/usr/bin/env bats
#
# Invitations for any member and for clients; and how clients follow the members.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	one=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS=$one RAFT_TLS=$PWD/tls
}

teardown() {
	kill_listed pids
	[ -n "$BATS_TEST_COMPLETED" ] || tail ./*.trace
}

serve() { # ID TLS ADDRESS OPTION...
	raft-node serve -D "$1" --id="$1" --tls="$2" -l "$3" --require-tls "${@:4}" \
		2>>"$1.trace" 3>&- 4>&- &
	echo $! | tee -a pids >"$1.pid"
}

begin() { # [OPTION...]
	raft-cert -q new "$@" tls 127.0.0.1
	serve 1 tls "$one" --new-cluster
	wait_for raft-status --wait=voter=1
}

owner() { # DIR
	raft-cert owner -J "$1" | jq -r .name
}

# Add a member with the next id; set $address.
add() { # ID
	address=127.0.0.1:$(free_port)
	raft-member welcome | raft-cert -q join --address="$address" "tls$1"
	[ "$(owner "tls$1")" = "member $1" ]
	serve "$1" "tls$1" "$address" --join="$one"
	raft-status --wait="voter=$1" -t "${PATIENCE:-120}s"
}

# bats test_tags=full
@test "invitations: each member gets an id that was never used" {
	begin
	raft-member welcome >a
	raft-member welcome >b
	raft-member invite 2 two >two.invitation
	raft-cert -q join --address=b.example:7500 b.tls <b
	raft-cert -q join --address='[2001:db8::1]' a.tls <a
	[ "$(owner b.tls), $(owner a.tls)" = 'member 3, member 4' ]
	openssl x509 -noout -checkhost b.example -in b.tls/cert.pem | grep 'does match'
	openssl x509 -noout -checkip 2001:db8::1 -in a.tls/cert.pem | grep 'does match'
	run -8 raft-cert join --address=c c.tls <a
	[ ! -e c.tls ]
	run -2 raft-cert join --address=other two.tls <two.invitation
	raft-cert -q join --address=two two.tls <two.invitation

	# An old copy of the authority knows only the revocation.
	cp -r tls/issued issued
	raft-cert member tls 5 five
	raft-cert revoke tls 'member 5'
	rm -r tls/issued
	mv issued tls/
	raft-member welcome | raft-cert -q join --address=six six.tls
	[ "$(owner six.tls)" = 'member 6' ]
	run -5 raft-status --wait=voter=6 -t 1s
}

@test "invitations: a stalled member that is asked first does not get the request" {
	begin
	raft-node serve -D stalled --id=1 --new-cluster -l "127.0.0.1:$(free_port)" \
		--socket-dir="$PWD" 2>stalled.trace 3>&- 4>&- &
	echo $! >>pids
	wait_for raft-status -e "unix:$PWD/1.sock"
	kill -STOP $!
	run -0 raft-member -e "unix:$PWD/1.sock,$one" welcome web
	kill -CONT $!
}

@test "invitations: a client makes its own key, and gets the rights that were named" {
	begin
	raft-cert -q token tls other >other.secret
	raft-member welcome --scope=append --keys='web/*' web >web.invitation
	raft-member welcome >member.invitation
	# A mistake does not use up an invitation.
	run -2 raft-cert join --address=x web <web.invitation
	[[ $output == *'is for a client'* ]]
	run -2 raft-cert join web <member.invitation
	[[ $output == *'is for a member'* ]]
	run -0 raft-cert join web <web.invitation
	[ -z "$output" ]
	[ "$(echo web/*)" = 'web/ca.pem web/cert.pem web/key.pem' ]
	raft-append --tls=web -k web/a x
	run -8 raft-append --tls=web -k db/a x
	run -8 raft-member --tls=web welcome
	raft-member welcome --scope=admin boss | raft-cert join boss
	run -8 raft-member --tls=boss welcome friend
	run -2 raft-member welcome --scope=read
	run -2 raft-member welcome 'no name'
	raft-cert -q join --address=x member <member.invitation
}

@test "invitations: a join that was interrupted can be repeated, but outlives no revocation" {
	begin
	raft-member welcome >invitation
	mkdir -p new/ca.pem # The certificate arrives, and cannot be stored.
	run -1 raft-cert join --address=x new <invitation
	rmdir new/ca.pem
	cp -a new again
	raft-cert -q join --address=x new <invitation
	[ "$(owner new)" = 'member 2' ]
	[ ! -e new/new-key.pem ]
	raft-cert revoke tls 'member 2'
	run -8 raft-cert join --address=x again <invitation
	raft-cert client tls bob
	raft-member welcome bob >invitation
	raft-cert revoke tls bob
	run -8 raft-cert join bob <invitation
	raft-member welcome bob | raft-cert join bob
	raft-append --tls=bob x
	run -7 raft-cert join --address=x new <invitation
	[[ $output != *remove* ]]
}

# bats test_tags=full
@test "invitations: guests get the cluster's lifetime, and a silent follower renews in time" {
	local end
	begin --for=9s
	raft-member welcome reader | raft-cert join reader
	cp -a reader first
	raft-dump --tls=reader -f --raw >out 3>&- &
	echo $! >>pids
	end=$(openssl x509 -noout -enddate -in first/cert.pem)
	end=$(date -d "${end#*=}" +%s)
	first_has_expired() {
		[ "$EPOCHSECONDS" -ge "$end" ]
	}
	wait_for first_has_expired
	sleep 2
	run -8 raft-dump --tls=first -n 1
	raft-append later
	wait_for grep -x later out
}

@test "invitations: raft-append renews its certificate while its input is idle" {
	begin --for=30s
	raft-member welcome writer | raft-cert join writer
	cp writer/cert.pem first.pem
	mkfifo input
	raft-append --tls=writer -k log <input >out 3>&- &
	echo $! >>pids
	exec 5>input
	wait_for fails cmp -s first.pem writer/cert.pem
	echo later >&5
	exec 5>&-
	wait $!
	[ "$(raft-dump --tls=writer -k log --raw)" = later ]
}

@test "invitations: raft-ship -f renews its certificate while its log is quiet" {
	begin --for=30s
	raft-member welcome --keys=log writer | raft-cert join writer
	cp writer/cert.pem first.pem
	touch app.log
	raft-ship -f --tls=writer -k log --state=state app.log 3>&- &
	echo $! >>pids
	wait_for fails cmp -s first.pem writer/cert.pem
	echo later >>app.log
	wait_for raft-dump --tls=writer -k log --latest
	# A key that is not allowed has nothing to do with a restore.
	run -8 raft-ship --tls=writer -k other --state=other app.log
	[[ $output != *restored* ]]
}

@test "members file: a client finds the cluster after all its members were replaced" {
	begin
	raft-member welcome --keys=k app | raft-cert join app
	printf '# By hand.\r\n%s\r\n' "$one" >members
	as_app() { RAFT_ENDPOINTS=file:$PWD/members RAFT_TLS=app "$@"; }
	add 2
	as_app raft-append -k k one
	printf '%s\n' "$one" "$address" | cmp - members
	cp members for-status
	raft-member remove --certificate=keep 1
	kill -9 "$(<1.pid)"
	as_app raft-append -k k two
	[ "$(<members)" = "$address" ]
	raft-status --tls=tls2 -e "file:$PWD/for-status" --wait=leader
	cmp members for-status
	[ "$(as_app raft-dump --raw -k k | paste -s)" = $'one\ttwo' ]

	# Another name may be that of a gateway.
	echo "https://localhost:${address#*:}" >members
	raft-dump --tls=app -e "only=file:$PWD/members" -n 1
	[ "$(wc -l <members)" -eq 1 ]
	as_app raft-dump -n 1
	printf '%s\n' "$address" "localhost:${address#*:}" | cmp - members

	rm members
	run -2 as_app raft-dump
	[[ $output == *"$PWD/members: No such file"* ]]
	raft-dump --tls=app -e "$address,file:$PWD/members" -n 1
	[ ! -e members ]
}

@test "client.conf: a user's own file comes before that of the system" {
	begin
	mkdir -p home/.config/raftkit
	printf '%s\n' "endpoints = $one" "tls = $PWD/tls" >home/.config/raftkit/client.conf
	unset RAFT_CONFIG RAFT_ENDPOINTS RAFT_TLS XDG_CONFIG_HOME
	HOME=$PWD/home raft-append one
	XDG_CONFIG_HOME=$PWD/home/.config raft-append two
	echo wrong >>home/.config/raftkit/client.conf
	HOME=$PWD/home run -2 raft-append three
	HOME=$PWD/home RAFT_CONFIG='' raft-append -e "$one" --tls=tls three
}

@test "start: a member says that its certificate lacks its address, and so do clients" {
	raft-cert -q new tls raft1.example 192.0.2.7
	serve 1 tls "127.0.0.2:${one#*:}" --new-cluster
	wait_for grep 'certificate is for raft1.example, 192.0.2.7, not for 127.0.0.2.*raft-cert member DIR 1 127.0.0.2' 1.trace
	run -8 raft-dump -e "127.0.0.2:${one#*:}" -t 1s
	[[ $output == *'other names (raft1.example, 192.0.2.7)'*'raft-cert member'* ]]
	[[ $output == *'rename any DIR/member-ID'* ]]
}

@test "start: the advice for a wrong or expired certificate works beside the old files" {
	local two=127.0.0.2:${one#*:}
	skewed -5 raft-cert -q new tls
	skewed -5 raft-cert member --for=1d tls 2 raft2.example
	run -2 raft-node serve -D 2 --id=2 --tls=tls/member-2 -l "$two"
	[[ $output == *'expired'*'rename any DIR/member-ID'* ]]
	mv tls/member-2 expired
	raft-cert member tls 2 raft2.example
	serve 2 tls/member-2 "$two" --new-cluster
	wait_for grep 'rename any DIR/member-2, .*raft-cert member DIR 2 127.0.0.2' 2.trace
	mv tls/member-2 misnamed
	raft-cert member tls 2 127.0.0.2
	kill -HUP "$(<2.pid)"
	wait_for raft-status -e "$two"
}

@test "start: a member waits until its certificate is valid, and stops when told to" {
	raft-cert -q new tls 127.0.0.1
	skewed 5 raft-cert member tls 2 127.0.0.1
	mv tls/member-2 early
	serve 2 early "$one" --new-cluster
	wait_for grep 'not valid yet.*valid from 20.*Waiting' 2.trace
	kill "$(<2.pid)"
	wait "$(<2.pid)"
	[ ! -e 2 ]

	rm 2.trace
	serve 2 early "$one" --new-cluster
	wait_for grep Waiting 2.trace
	raft-cert member tls 2 127.0.0.1
	cp tls/member-2/*.pem early/ # For the member, that is as if its clock were set.
	wait_for raft-status --wait=voter=2
}

@test "start: a revocation that is later than the member's clock holds, unless it is forged" {
	raft-cert -q new tls 127.0.0.1
	raft-cert client tls bob
	skewed 5 raft-cert -q revoke --offline tls bob
	raft-cert -q new other 127.0.0.1
	raft-cert client other bob
	skewed 5 raft-cert -q revoke --offline other bob
	serve 1 tls "$one" --new-cluster
	repeat_after 4 raft-append x
	run -8 raft-append --tls=tls/bob x
	cp other/revoked.pem tls/
	run -2 raft-node serve -D 2 --id=1 -l 0 --tls=tls
	[[ $output == *'no list of this authority'* ]]
}

@test "members file: a follower learns of new members while it waits" {
	begin
	echo "$one" >members
	raft-dump -e "file:$PWD/members" -f --raw -t 60s >out 3>&- &
	follower=$!
	echo "$follower" >>pids
	raft-append one
	wait_for grep -x one out
	add 2
	wait_for grep -x "$address" members
	# It does not depend on the file.
	rm members
	kill -STOP "$follower"
	raft-member remove --certificate=keep 1
	kill -9 "$(<1.pid)"
	kill -CONT "$follower"
	raft-append --tls=tls2 -e "$address" two
	wait_for grep -x two out
}
