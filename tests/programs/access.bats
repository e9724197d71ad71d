#!/usr/bin/env bats
#
# Who may do what: each kind of client with each route and method, at the leader and
# at a follower; and what clients that are limited to some keys can see and do.

load helpers

# METHOD, ROUTE, the TARGET that is asked, the SCOPE that it needs, whether it is open
# to a client that is LIMITED to web/*, and the STATUS of those who may ask. The body
# is `{}`, that of a lock, or none for the routes of queues.
# Each GET is also sent as a HEAD.
requests() {
	cat <<-'EOF'
		GET /v1/log = read yes 200
		POST /v1/log = append no 200
		GET /v1/log/{index} /v1/log/OWN read yes 200
		GET /v1/log/{index} /v1/log/1 read no 200
		GET /v1/keys = read yes 200
		GET /v1/keys /v1/keys?prefix=db/ read no 200
		POST /v1/keys /v1/keys?key=web/a append yes 200
		POST /v1/keys /v1/keys?key=db/a append no 200
		POST /v1/keys = append no 200
		GET /v1/keys/{key} /v1/keys/web/first read yes 200
		GET /v1/keys/{key} /v1/keys/db/first read no 200
		PUT /v1/keys/{key} /v1/keys/web/a append yes 200
		PUT /v1/keys/{key} /v1/keys/db/a append no 200
		POST /v1/keys/{key} /v1/keys/web/a append yes 200
		POST /v1/keys/{key} /v1/keys/db/a append no 200
		LOCK /v1/keys/{key} /v1/keys/web/a append yes 200
		LOCK /v1/keys/{key} /v1/keys/db/a append no 200
		UNLOCK /v1/keys/{key} /v1/keys/web/a append yes 200
		UNLOCK /v1/keys/{key} /v1/keys/db/a append no 200
		DELETE /v1/keys/{key} /v1/keys/web/a append yes 200|404
		DELETE /v1/keys/{key} /v1/keys/db/a append no 200|404
		PUT /v1/keys/{key} /v1/keys/@head?reserved=1 append yes 400
		DELETE /v1/keys/{key} /v1/keys/@head?reserved=1 append yes 400
		POST /v1/keys /v1/keys?key=@head&reserved=1 append yes 400
		POST /v1/later /v1/later?in=1d&key=@head&reserved=1 append yes 400
		POST /v1/later /v1/later?in=1d&key=web/a append yes 200
		POST /v1/later /v1/later?in=1d&key=db/a append no 200
		POST /v1/later /v1/later?in=1d append no 200
		GET /v1/sessions/{id} /v1/sessions/new read yes 200|404
		DELETE /v1/keys /v1/keys?if=web/none=1 append yes 412
		DELETE /v1/keys /v1/keys?if=db/none=1 append no 412
		POST /v1/workers/{group} /v1/workers/web/g?key=web/a append yes 200
		POST /v1/workers/{group} /v1/workers/db/g?key=web/a append no 200
		POST /v1/workers/{group} /v1/workers/web/db?key=db/a append no 200
		POST /v1/workers/{group} /v1/workers/web/all append no 200
		POST /v1/take/{group} /v1/take/web/g?worker=w append yes 412
		POST /v1/take/{group} /v1/take/db/g?worker=w append no 412
		GET /v1/work = read no 200
		GET /v1/jobs/{group} /v1/jobs/web/none read yes 404
		GET /v1/jobs/{group} /v1/jobs/db/done read no 200
		GET /v1/jobs/{group} /v1/jobs/db/done?state=failed read no 200
		GET /v1/jobs/{group} /v1/jobs/db/done?index=1 read no 404
		POST /v1/jobs/{group} /v1/jobs/web/none?do=remove append yes 404
		POST /v1/jobs/{group} /v1/jobs/db/none?do=remove append no 404
		POST /v1/jobs/{group} /v1/jobs/db/done?do=retry append no 200
		POST /v1/jobs/{group} /v1/jobs/db/done?do=cancel&index=1 append no 404
		GET /v1/query = read no 404
		POST /v1/query = read no 404
		GET /v1/status = read no 200
		GET /v1/cluster = read no 200
		GET / = read no 200
		GET /v1/leader = read yes 200
		GET /v1/recent = read no 200
		GET /metrics = read no 200
		GET /v1/snapshots = read no 200
		POST /v1/snapshots = read no 200
		GET /v1/snapshots/{id} /v1/snapshots/none read no 404
		POST /v1/leader/transfer /v1/leader/transfer?dry_run=1 admin no 200|409
		GET /v1/members = read no 200
		POST /v1/members = admin no 400
		PUT /v1/members = admin no 400
		PUT /v1/members/{id} /v1/members/x admin no 404
		DELETE /v1/members/{id} /v1/members/x admin no 404
		POST /v1/forget = admin no 400
		POST /v1/access = admin no 200|400
		GET /v1/revoked = read yes 200
		POST /v1/invitations = member no 400
		POST /v1/join = none yes 400
		POST /v1/certificate = member no 400
		POST /v1/ids = member no 400
		POST /v1/issued = member no 400
		POST /v1/renewal = read yes 400
		GET /livez = none yes 200
		GET /readyz = none yes 200
		GET /leaderz = none yes 200|503
		POST /v1/peer/append = member no 400
		POST /v1/peer/vote = member no 400
		POST /v1/peer/snapshot = member no 400
		POST /v1/peer/timeout-now = member no 400
		GET /v1/peer/history = member no 400
		GET /v1/peer/answers = member no 400
		GET /v1/peer/log = member no 200
		GET /v1/peer/state = member no 404
	EOF
}

# NAME, how it PROVES that, its SCOPE, whether it is LIMITED, and the status with
# which it is REFUSED what a token could allow.
clients() {
	cat <<-'EOF'
		nobody nothing none no 401
		read cert read no 403
		append cert append no 403
		admin cert admin no 403
		web-read cert read yes 403
		web cert append yes 403
		revoked cert none no 403
		read token read no 403
		append token append no 403
		admin token admin no 403
		web-read token read yes 403
		web token append yes 403
		revoked token none no 403
		admin password admin no 403
		web password append yes 403
		member-1 cert member no 403
		anybody clear admin no 403
		owner socket admin no 403
	EOF
}

grant() { # NAME OPTION...
	raft-cert client -q "${@:2}" "$RAFT_TLS" "$1" >/dev/null
	raft-cert token -q --offline "${@:2}" "$RAFT_TLS" "$1" \
		>"$RAFT_TLS/$1.token"
}

# Two members, of which the leader stays, and the clients above.
begin() {
	local id scope
	cd "$BATS_TEST_TMPDIR" || return
	install -d -m 755 run
	# shellcheck disable=SC2086 # Several options.
	SAFE=1 cluster_start 2 $STEADY --socket-dir="$PWD/run" --local-users=append
	for scope in read append admin; do
		grant "$scope" --scope="$scope"
	done
	grant web --keys='web/*' --keys='deploy, café 100%/*'
	grant web-read --keys='web/*' --scope=read
	grant revoked --scope=admin
	raft-cert revoke -q --offline "$RAFT_TLS" revoked
	repeat_after 6 raft-cert send -q "$RAFT_TLS"
	for id in 1 2; do
		cp "$RAFT_TLS/ca-key.pem" "$RAFT_TLS/member-$id"
	done
	leader=$(url_of "$(leader_id)") follower=$(url_of "$(follower_id)")
	leader=https://${leader#*://} follower=https://${follower#*://}
	raft-append -k db/first secret
	raft-each -q -g db/done -k db/first --drain --no-newline -- true
	own=$(raft-append --print=index -k web/first mine)
}

# Write the requests of one client as a configuration of curl, and to the file
# `wanted` the replies that it must get. At the leader, clients also send the headers
# of members, which must change nothing.
plan() { # ID NAME PROVES SCOPE LIMITED REFUSED
	requests | awk -v id="$1" -v url="$(url_of "$1")" -v name="$2" \
		-v proves="$3" -v scope="$4" -v limited="$5" -v refused="$6" \
		-v tls="$RAFT_TLS" -v own="$own" -v leader="$leader" \
		-v follower="$follower" '
	function ask(method, status) {
		if (count++)
			print "next"
		print "url = " url $3 "\noutput = /dev/null\n" login
		print "write-out = \"%{http_code}\\n\"\ncacert = " tls "/ca.pem"
		print method == "HEAD" ? "head" : "request = " method
		if (method ~ /^P|LOCK/ && $2 !~ /workers|take|jobs/)
			print "data = " (method ~ /LOCK/ ? "{\"ID\":\"a\"}" : "{}")
		print status, name, proves, method, url $3 >"wanted"
	}
	BEGIN {
		split("none read append admin member", order)
		for (i in order)
			rank[order[i]] = i
		if (proves == "cert")
			login = "cert = " tls "/" name "/cert.pem\n" \
				"key = " tls "/" name "/key.pem"
		if (proves ~ /token|password/ && (getline token <(tls "/" name ".token")))
			login = (proves == "token" ? "oauth2-bearer = " : "user = x:") token
		if (proves == "socket")
			login = "unix-socket = " id ".sock"
		sub(/^https?/, "https", url)
		sub(/^https/, "http", follower)
		if (url == leader && scope != "member")
			login = login "\nheader = Raft-Scope:member\nheader = Raft-Keys:*" \
				"\nheader = Raft-Client:boss\nheader = Raft-Authors:boss" \
				"\nheader = Raft-Relay-To:" follower
		sub(/^https/, proves ~ /clear|socket/ ? "http" : "https", url)
	}
	{
		if ($3 == "=")
			$3 = $2
		sub(/OWN/, own, $3)
		if (proves == "password" && $4 != "none" && $1 ~ /^P/ ||
		    proves == "password" && $1 == "DELETE" && $2 !~ /keys\//)
			$6 = $4 == "member" ? "403|401" : 401
		else if (rank[scope] < rank[$4])
			$6 = $4 == "member" ? "403|" refused : refused
		else if (limited == "yes" && $5 == "no")
			$6 = 403
		else # A slow machine may fail a request after it was allowed.
			$6 = $6 "|429|503|504"
		ask($1, $6)
		if ($1 == "GET")
			ask("HEAD", $6)
	}'
}

# Send them. Other users cannot enter the directories above that of the sockets.
send() ( # NAME
	cd run || exit
	[ "$1" != stranger ] ||
		exec setpriv --reuid=61001 --regid=61001 --clear-groups curl -qsS -K -
	exec curl -qsS -K -
)

try() { # ID NAME PROVES SCOPE LIMITED REFUSED
	plan "$@" >config
	send "$2" <config >got
	paste got wanted >>all
}

# Each method of each route in the source, as the member names them.
routes() {
	local route
	sed -n '/^static const struct route routes/,/^};/s/^	{"\([^"]*\)".*/\1/p' \
		"$BATS_TEST_DIRNAME/../../lib/member/api/api.c" >paths
	while read -r route; do
		printf 'url = %s\noutput = /dev/null\n' "$leader${route/\{*/x}"
	done <paths >config
	as member-1 -K config -X OPTIONS -w '%header{allow}\n' | tr -d , |
		paste paths - |
		awk '{ for (i = 2; i <= NF; i++) if ($i != "HEAD") print $i, $1 }
			NF < 2'
}

# Ask with the certificate of NAME.
as() { # NAME CURL-OPTION...
	curl -sS --retry 60 --retry-delay 1 --cacert "$RAFT_TLS/ca.pem" \
		--cert "$RAFT_TLS/$1/cert.pem" --key "$RAFT_TLS/$1/key.pem" "${@:2}"
}

gets() { # STATUS NAME CURL-OPTION...
	[ "$(as "$2" -o answer -w '%{http_code}' "${@:3}")" = "$1" ] ||
		! cat answer
}

# Run a program as the client `web`.
web() { # COMMAND [ARG...]
	RAFT_TLS=$RAFT_TLS/web "$@"
}

lacks() { # STATUS PATTERN COMMAND [ARG...]
	run "-$1" web "${@:3}"
	[[ $output == *"web lacks the pattern $2"* ]]
}

@test "access: each kind of client gets what it may, by each route and method" {
	local leader follower own id client scope
	begin
	diff <(routes | sort) <(requests | cut -d ' ' -f 1,2 | sort -u)
	# A member refuses this route until it has noticed the CA's key in its directory.
	wait_for gets 400 member-1 -d '{}' "$leader/v1/issued"
	wait_for gets 400 member-1 -d '{}' "$follower/v1/issued"
	for id in 1 2; do
		while read -r -a client; do
			try "$id" "${client[@]}"
		done < <(clients | sample 2)
	done
	# Only root can act as another user.
	if [ "$(id -u)" -eq 0 ]; then
		id=$(follower_id)
		try "$(leader_id)" stranger socket append no 403
		for scope in $(printf '%s\n' append read none | sample 1); do
			sed -i "s/local-users=[a-z]*/local-users=$scope/" \
				"$RAFT_CLUSTER_DIR/options"
			[ "$scope" = append ] || raft-cluster restart "$id"
			wait_for raft-dump -e "$follower" -n 1
			try "$id" stranger socket "$scope" no 403
		done
	fi
	[ "$(wc -l <all)" -gt "$(rounds 2000 350)" ]
	awk '$1 !~ "^(" $2 ")$" { print; wrong = 1 } END { exit wrong }' all
}

@test "access: programs report a refusal as such, whichever member leads" {
	local id
	SAFE=1 cluster_start 3 "$STEADY"
	raft-cert client -q --keys='web/*' "$RAFT_TLS" web
	raft-cert client -q --scope=admin "$RAFT_TLS" boss
	for id in 1 2 3; do
		lead_by "$id"
		lacks 8 db/a raft-append -k db/a x
		RAFT_TLS=$RAFT_TLS/boss run -8 raft-member invite 4 127.0.0.1:1
	done
	# No other member could allow it.
	raft-cluster kill 1
	lacks 8 db/a raft-append -k db/a x
	web raft-append -k web/a x
}

@test "access: a limited client cannot reach the keys or sessions of others" {
	local leader follower own at index shared long
	begin
	index=$(raft-append --print=index -k db/late --in=1d secret)
	raft-append --in=1d secret
	shared=$(raft-append --print=index --session=shared secret)
	raft-lock db/lock -- true
	long=$(printf %064d 0)
	for at in "$leader" "$follower"; do
		# One foreign entry or condition spoils the request.
		gets 403 web "$at/v1/keys?split=lines&separator=:" \
			--data-binary $'web/a:refused\ndb/a:refused'
		grep 'web lacks the pattern db/a' answer
		gets 403 web "$at/v1/keys" -H 'Content-Type: application/x-ndjson' \
			--data-binary $'{"key":"web/a","data":"refused"}\n{"data":"refused"}'
		gets 403 web "$at/v1/keys?KEY=db/a" -d refused
		gets 400 web "$at/v1/keys?KEY=db/a&key=web/a" -d refused
		gets 403 web "$at/v1/keys?key=web/a&if=db/first=0" -d refused
		gets 403 web "$at/v1/keys?key=webs&reserved=1" -d refused
		gets 403 web "$at/v1/keys?key=deploy/a" -d refused
		gets 403 web "$at/v1/keys?key=@kept&reserved=1" -d refused
		gets 403 web "$at/v1/keys?key=@lock/db/a&reserved=1" -d refused
		gets 403 web "$at/v1/keys/db/first?renew" -X POST -H 'If-Match: *'
		gets 403 web "$at/v1/keys/db/a" -X PUT -d refused -H 'Raft-Keys: *' \
			-H 'Raft-Forwarded: 1' -H 'Raft-Scope: admin'
		gets 200 web "$at/v1/keys/caf%C3%A9%20100%25/a" -X PUT -d mine
		# Its sessions are its own, and the same at each member.
		gets 200 web "$at/v1/keys/web/s" -X PUT -d once \
			-H 'Idempotency-Key: shared/1'
		gets 200 web "$at/v1/keys/web/s" -X PUT -d once \
			-H "Idempotency-Key: $long/7"
		gets 200 web "$at/v1/sessions/$long"
		[ "$(jq .last_seq answer)" -eq 7 ]
		gets 200 admin "$at/v1/sessions/shared"
		[ "$(jq .index answer)" -eq "$shared" ]
		as web "$at/v1/log?"{all,raw,keys,key=@later/*,key=*} \
			"$at/v1/keys?"{all,raw,prefix=@later/,prefix=@lock/} >seen
		grep mine seen
		run -1 grep -E 'secret|db/|"configuration"' seen
		gets 403 web "$at/v1/log/$index"
		gets 403 web "$at/v1/keys?limit=1"
	done
	[ "$(raft-dump --raw | grep -c once)" -eq 2 ]
	raft-dump --all --raw >seen
	run -1 grep refused seen
	# The leader checks what a follower has let pass.
	gets 403 member-1 "$leader/v1/keys/db/a" -X PUT -d x -H 'Raft-Forwarded: 1' \
		-H 'Raft-Scope: append' -H 'Raft-Keys: web/*'
	gets 403 member-1 "$leader/v1/keys/db/a" -X PUT -d x -H 'Raft-Forwarded: 1' \
		-H 'Raft-Scope: append' -H 'Raft-Keys: db/*,%'
	# The rights of a certificate and a token do not add up.
	gets 403 read "$leader/v1/keys/db/a" -X PUT -d x \
		--oauth2-bearer "$(cat "$RAFT_TLS/web.token")"
	run -3 web raft-append --cancel "$index"
	raft-append --cancel "$index"
}

@test "access: the programs work within a client's patterns, and name others" {
	local leader follower own
	begin
	raft-append plain
	web raft-append -k web/jobs one two
	web raft-append --cancel "$(web raft-append --print=index -k web/a --in=1d x)"
	[ "$(web raft-dump --raw)" = $'mine\none\ntwo' ]
	[ "$(web raft-dump --latest --raw)" = $'mine\ntwo' ]
	web raft-lock deploy -- true
	web raft-lock --slots=2 web/deploy -- true
	raft-once db/backup -- true
	web raft-once web/backup -- true
	[ "$(web raft-once --list -J | jq -r .name)" = web/backup ]
	web raft-each -g web/g -k web/jobs --drain --tries=1 --no-newline -- grep one >ran || true
	[ "$(cat ran)" = one ]
	web raft-each -g web/g --retry
	[ "$(web raft-each -g web/g -k web/jobs --drain --no-newline -- cat)" = two ]
	web raft-each -g web/g --remove
	raft-append -k db/last secret
	[[ $(web raft-each --table -k 'web/j*' --drain -- cat) == web/jobs?two ]]

	lacks 8 db/a raft-append -k db/a x
	lacks 8 'db/*' raft-dump -k 'db/*'
	lacks 125 'db, for @lock/db' raft-lock db -- true
	lacks 125 db raft-once db -- true
	lacks 125 mailers raft-each -g mailers -k web/jobs --drain --no-newline -- true
	lacks 125 'deploy/*' raft-each -g deploy -k web/jobs --drain --no-newline -- true
	# It would skip the jobs that it cannot see.
	lacks 125 'w*' raft-each -g web/h -k 'w*' --drain --no-newline -- true
	run -125 web raft-each -g web/i --drain --no-newline -- true
	run -8 web raft-append x
	[[ $output == *"cannot use entries without a key"* ]]
}

@test "access: the lock of a job does not give its record" {
	local lock
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 1
	lock="https://${RAFT_ENDPOINTS#*://}/v1/keys/@once/@running/job?reserved=1&if=0"
	raft-cert -q client "$RAFT_TLS" locks --keys='@once/@running/*'
	gets 403 locks -d 'web1 7' "$lock&job=0-0-1"
	gets 200 locks -d 'web1 7' "$lock"
}

@test "access: a worker cannot join to see where the keys of others are" {
	local at key
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 1
	at=https://${RAFT_ENDPOINTS#*://}/v1
	raft-cert -q client "$RAFT_TLS" web --keys='web/*'
	raft-append -k db/pay secret
	raft-append -k web/jobs mine
	for key in '' 'key=db/*'; do
		gets 403 web -d '' "$at/workers/web/g?$key"
	done
	gets 200 web -d '' "$at/workers/web/g?key=web/*"
	# The route of older workers, which go on if it is missing.
	gets 404 web -d '' "$at/claims/web/g"
}

@test "access: a queue's keys let a client follow all jobs, but cancel only its own" {
	local at failed other mine
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 1
	at=https://${RAFT_ENDPOINTS#*://}/v1/jobs/senders
	raft-cert -q client "$RAFT_TLS" web --keys='mail/*'
	raft-cert -q client "$RAFT_TLS" part --keys=mail/a
	raft-cert -q client "$RAFT_TLS" owner --keys='mail/*,senders,senders/*'
	failed=$(raft-append -k mail/b bad)
	expect_status 1 raft-each -g senders -k 'mail/*' --drain --message --no-newline -- \
		sh -c 'echo why >&2; false'
	other=$(raft-append --tls="$RAFT_TLS/part" -k mail/a other)
	mine=$(web raft-append -k mail/a mine)

	[ "$(web raft-each -g senders --list -J | jq -r .data | paste -sd,)" = bad,other,mine ]
	as web "$at?count" | holds '.count == 2'
	as web "$at?index=$failed" | holds '.number == 1 and .message == null'
	as owner "$at?index=$failed" | holds '.message == "why"'
	run -1 web raft-each -g senders --await "$failed"
	run -8 web raft-each -g senders --cancel "$other"
	run -8 web raft-each -g senders --cancel "$failed"
	run -3 web raft-each -g senders --cancel 999999
	lacks 8 senders raft-each -g senders --retry
	lacks 8 senders raft-each -g senders --drop --all
	lacks 8 senders raft-each -g senders --remove
	web raft-each -g senders --cancel "$mine"

	# With some of the keys, a client can only ask about the jobs of those.
	as part "$at?index=$other" | holds '.state == "queued"'
	gets 403 part "$at?index=$failed"
	gets 403 part "$at?index=$failed&state=failed"
	gets 403 part "$at"
	gets 403 part "$at?count"
	gets 403 part "$at?do=cancel&index=$other" -X POST
	raft-each --tls="$RAFT_TLS/owner" -g senders --cancel "$other"
	[ "$(raft-each -g senders --list --all -J | jq -r .state | paste -sd,)" = failed,cancelled,cancelled ]

	# Neither new keys nor a removal give the jobs of the old keys away.
	raft-each -g senders -k mail/a --new-key --drain --no-newline -- true
	prints_nothing as part "$at?state=failed"
	raft-each -g senders --remove
	gets 404 part "$at?state=failed"
	as owner "$at?state=failed" | holds '.data == "bad"'
}

@test "access: a cancel that arrives while its group is created needs rights, too" {
	local at job join cancel
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 3 "$STEADY"
	lead_by 1
	at=$(url_of 1)
	at=https://${at#*://}/v1
	raft-cert -q client "$RAFT_TLS" web --keys='web/*'
	raft-cert -q client "$RAFT_TLS" owner --keys='mail,senders,senders/*'
	raft-each -q -g first -k none --drain --no-newline -- true
	job=$(raft-append -k mail hello)
	# Without a majority, the group does not exist until both requests wait.
	raft-cluster pause 2
	raft-cluster pause 3
	as owner "$at/workers/senders?key=mail" -X POST 3>&- &
	join=$!
	sleep 0.3
	as web "$at/jobs/senders?do=cancel&index=$job" -X POST 3>&- &
	cancel=$!
	sleep 0.3
	raft-cluster resume all
	wait "$join"
	wait "$cancel" || true
	raft-each -g senders --list -J "$job" | holds '.state == "queued"'
}

@test "access: a prefix does not give the failed jobs of a group of that name" {
	local at one two key
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 1
	at=https://${RAFT_ENDPOINTS#*://}
	raft-cert -q client "$RAFT_TLS" web --keys='web/*'
	raft-cert -q client "$RAFT_TLS" group --keys='web,web/*'
	raft-cert -q client "$RAFT_TLS" source --keys='db/*,web/*'
	raft-cert -q client "$RAFT_TLS" named --keys='web/failed/*'
	# Without a group, the client has this key, but nobody may write it.
	run -2 web raft-append -k web/failed/1 mine
	gets 404 web "$at/v1/keys/web/failed/1"
	one=$(raft-append -k db/pay secret1) two=$(raft-append -k db/pay secret2)
	expect_status 1 raft-each -g web -k db/pay --drain --message --no-newline -- sh -c 'cat >&2; exit 1'
	raft-each -g web --retry "$two"
	web raft-append -k web/a mine
	as web "$at/v1/log?"{all,raw,keys} "$at/v1/keys?"{all,raw,prefix=web/} >seen
	grep mine seen
	run -1 grep -E 'secret|db/' seen
	gets 403 web "$at/v1/log/$(raft-dump -k "web/failed/$one" --format=%i)"
	for key in "web/failed/$one" "@each-job/web/$one" "@each-retry/web/$two"; do
		gets 403 web "$at/v1/keys/$key"
		gets 403 web "$at/v1/keys/$key?reserved=1" -X PUT -d forged
		gets 403 group "$at/v1/keys/$key"
		gets 200 source "$at/v1/keys/$key"
	done
	gets 200 named "$at/v1/keys/web/failed/$one"
	run -8 web raft-each -g web --failed
	run -8 raft-each --tls="$RAFT_TLS/group" -g web --failed
	[[ $output == *'group lacks keys that the group web works on'* ]]
	run -8 raft-each --tls="$RAFT_TLS/group" -g web --failed "$one"
	as group "$at/v1/jobs/web?state=failed&brief" |
		holds '.number == 1 and .key == null and .message == null'
	run -0 raft-each --tls="$RAFT_TLS/source" -g web --failed -J "$one"
	holds '.data == "secret1" and .key == "db/pay"' <<<"$output"
	raft-each --tls="$RAFT_TLS/group" -g web --drop "$one"
}

@test "access: raft-cert lists patterns, and refuses those that cannot work" {
	cd "$BATS_TEST_TMPDIR"
	raft-cert new -q tls localhost
	raft-cert client --keys='web/*, a"b' --keys=é tls web
	[[ $(raft-cert list tls) == *' keys=web/*,a"b,é' ]]
	[ "$(raft-cert list -J tls | jq -c 'select(.keys).keys')" = '["web/*","a\"b","é"]' ]
	run -2 raft-cert client --keys='web/*' --scope=admin tls a
	[[ $output == *"the scope admin cannot be limited"* ]]
	run -2 raft-cert client --keys= tls a
	run -2 raft-cert token --offline --keys='*/web' tls a
	run -2 raft-cert token --offline --keys="$(printf '%0200d,' 1 2 3)a" tls a
	[[ $output == *"more than 512 bytes"* ]]
	run -2 raft-cert list --keys=a tls
	raft-cert token -q --offline --keys='web/*' tls bot
	raft-cert list tls | grep -E '^bot .* keys=web/\*$'
	raft-cert revoke -q --offline tls bot
	run -1 grep bot tls/tokens
}
