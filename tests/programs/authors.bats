#!/usr/bin/env bats
#
# Members record who wrote each entry.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

start() { # COUNT [OPTION...]
	SAFE=1 cluster_start "$@" "$STEADY"
	raft-cert client -q --scope=admin "$RAFT_TLS" alice
	raft-cert client -q "$RAFT_TLS" bob
	raft-status --wait=healthy
}

as() { # NAME COMMAND [ARG...]
	RAFT_TLS=$RAFT_TLS/$1 "${@:2}"
}

# The options of curl for the certificate of NAME.
cert_of() { # NAME
	printf '%s\n' "cacert=$RAFT_TLS/ca.pem" "cert=$RAFT_TLS/$1/cert.pem" \
		"key=$RAFT_TLS/$1/key.pem"
}

ask() { # NAME ID PATH [OPTION...]
	curl -fsS -K <(cert_of "$1") "$(url_of "$2" | sed s/http:/https:/)$3" "${@:4}"
}

# The authors of what raft-dump selects; - stands for none.
authors() { # [OPTION...]
	raft-dump -J "$@" | jq -r '.by // "-"' | paste -sd ' '
}

append_with_token() { # ID
	curl -fsS --cacert "$RAFT_TLS/ca.pem" -H "Authorization: Bearer $(cat secret)" \
		"$(url_of "$1" | sed s/http:/https:/)/v1/log" -d token
}

is_delivered() {
	[ -n "$(authors -k due)" ]
}

@test "authors: every kind of entry has one, through any member" {
	local id name pids=()
	start 3
	id=$(follower_id)
	ask alice "$id" /v1/log -d first
	# The first configuration has raised the version.
	[ "$(raft-dump -y configuration --format='%i\n')" = 1 ]
	ask bob "$id" /v1/keys/k -X PUT -d 1
	ask alice "$id" /v1/keys/k -X DELETE
	curl -fsS "$(url_of "$id")/v1/log" -d 'clear text'
	[ "$(authors -y data,delete)" = 'alice bob alice -' ]
	[ "$(ask bob "$id" '/v1/log?limit=1' | jq -r .by)" = alice ]
	# As older programs ask, and as newer ones do.
	[ "$(ask bob "$id" '/v1/log?limit=1' -H 'Raft-Wait-Ms: 60000' | jq -r .by)" = null ]
	[ "$(ask bob "$id" '/v1/log?limit=1&authors=1' -H 'Raft-Wait-Ms: 60000' |
		jq -r .by)" = alice ]

	raft-cert token -q --scope=append "$RAFT_TLS" carl >secret
	wait_for append_with_token "$id"
	[ "$(authors -n 1)" = carl ]

	as bob raft-lock job true
	[ "$(authors -k '@lock/*' -y data,delete)" = 'bob bob' ]
	as bob raft-append --in=1ms -k due x
	wait_for is_delivered
	[ "$(authors -k due)" = bob ]

	# The follower bundles requests that arrive together.
	for name in alice bob; do
		as "$name" raft-bench --any -e "$(url_of "$id")" -c 4 -N 200 -s "${#name}" 3>&- &
		pids+=("$!")
	done
	wait "${pids[0]}"
	wait "${pids[1]}"
	raft-dump -J -n 400 |
		holds -s 'length == 400 and all((.by | length) == (.data | length))'

	as alice raft-member remove --certificate=keep "$id"
	[[ $(authors -y configuration) == *alice* ]]
}

@test "authors: a witness forwards them" {
	local exports
	exports=$(raft-cluster up -s -w -n 3 -o "$STEADY")
	eval "$exports"
	raft-cert client -q "$RAFT_TLS" bob
	raft-status --wait=healthy
	ask bob 3 /v1/log -d plain
	ask bob 3 /v1/keys/k -X PUT -d keyed
	[ "$(authors)" = 'bob bob' ]
}

@test "authors: a client cannot choose one" {
	local forged index
	start 1 --keep='audit/*=forever'
	ask bob 1 /v1/log -d header -H 'Raft-Client: alice' -H 'Raft-Forwarded: 1'
	ask bob 1 /v1/log -d bundle -H 'Raft-Authors: "alice"' -H 'Raft-Forwarded: 2'
	curl -fsS "$(url_of 1)/v1/log" -d clear -H 'Raft-Client: alice' \
		-H 'Raft-Authors: "alice"'
	as alice raft-append own
	raft-dump -J -n 1 | as bob raft-append -J
	[ "$(authors)" = 'bob bob - alice bob' ]

	# A member's bundle names one for each entry.
	ask . 1 '/v1/log?split=lines' -d $'a\nb\nc' -H 'Raft-Authors: "x","","y@z"'
	[ "$(authors -n 3)" = 'x - y@z' ]
	for forged in '"x"' '"x","y","z"' 'x,y' '"x","\"' '"x",'; do
		run -22 ask . 1 '/v1/log?split=lines' -d $'a\nb' -H "Raft-Authors: $forged"
	done

	# Once it is copied, this looks like a kept entry of alice.
	index=$(($(field_of 1 last) + 1))
	printf -v forged '{"index":%d,"term":1,"type":"data","time":"%s",%s}\nforged' \
		"$index" 2026-01-01T00:00:00.000Z '"by":"alice","key":"audit/a","data":""'
	ask bob 1 '/v1/keys/@kept?reserved=1' -X PUT --data-binary "$forged"
	raft-forget --yes --before="$(raft-append last)"
	[[ $(authors -k 'audit/*') != *alice* ]]
}

@test "authors: retries, copies, erased entries and restores keep it" {
	local index
	start 1 --keep='audit/*=forever'
	as bob raft-append -k audit/a --session=s old
	as alice raft-append -k audit/a --session=s old
	as alice raft-append -k audit/a new
	as bob raft-append -k conf 1
	as bob raft-append -k later --in=1h 1
	index=$(as bob raft-append secret)
	as alice raft-forget --yes --before="$index"
	as alice raft-forget --yes --erase "$index"
	[ "$(authors -k 'audit/*')" = 'bob alice' ]
	[ "$(authors --latest -k conf)" = bob ]
	[ "$(authors --latest -k '@later/*')" = bob ]
	[ "$(authors -y gone)" = bob ]
	[ "$(authors -y configuration -n 2)" = 'alice alice' ]

	echo 1 >input
	as bob raft-append --resume=progress -k resumed <input
	echo 2 >>input
	as bob raft-append --resume=progress -k resumed <input
	[ "$(authors -k resumed)" = 'bob bob' ]

	raft-snapshot save -q -o saved
	raft-snapshot restore -q -D restored --id=1 --members=1=127.0.0.1:7401 saved
	[ "$(authors --latest -k conf saved)" = bob ]
	[ "$(authors --latest -k conf restored)" = bob ]
	raft-dump -J -y configuration -n 1 restored | holds '.data | fromjson.version == 7'
}

@test "authors: an erasure does not turn them on in an old cluster, but --authors=yes does" {
	start 1 --authors=no
	as alice raft-forget --yes --erase "$(as alice raft-append secret)"
	echo --authors=auto >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
	as alice raft-append a
	raft-dump -J --all | holds -s 'all(.by == null) and
		any(.type == "configuration" and (.data | fromjson.version == 7))'
	echo --authors=yes >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
	as alice raft-append b
	[ "$(authors)" = '- alice' ]
}

@test "authors: --authors=no records none, and keeps the version" {
	start 1 --authors=no
	as alice raft-append a
	ask . 1 /v1/log -d b -H 'Raft-Authors: "x"'
	[ "$(authors)" = '- -' ]
	raft-dump -J --all | holds -s 'length > 0 and
		all(.type != "configuration" or (.data | fromjson.version == null))'
}
