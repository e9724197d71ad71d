#!/usr/bin/env bats

# What commit 458e4b4 wrote: directories of data format 2, a saved snapshot, the
# states of machines, and certificates. In format-2.tar.xz:
#
#   c/1 to c/3        a cluster with sessions, keys, a lease, forgotten and erased
#                     entries; member 1 was killed
#   erasing/1 to 3    the same; member 2 was killed while it erased data
#   machine/1 to 3    kv.pl is the machine; machine/skipped is an entry to skip
#   state/1 to 3      the same, but the first entries are forgotten: their effect
#                     is only in the saved state
#   saved.snap        of c; input and resume: for raft-append --resume
#   tls token         certificates until 2046, and a token; invitation: an old one
#   expected          what raft-dump printed of all this then

load ../../programs/helpers

setup_file() {
	tar -xf "$BATS_TEST_DIRNAME/format-2.tar.xz" -C "$BATS_FILE_TMPDIR"
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return
	out=$BATS_TEST_TMPDIR/out
}

# Start the members of DIR, with these OPTIONS of raft-node.
go_on_with() { # DIR [OPTION...]
	local id exports
	lock_ports
	cp -r "$1" "$RAFT_CLUSTER_DIR"
	for id in 1 2 3; do
		echo "$id http://127.0.0.1:$((30550 + id))"
	done >"$RAFT_CLUSTER_DIR/members"
	echo "$STEADY ${*:2}" >"$RAFT_CLUSTER_DIR/options"
	exports=$(raft-cluster up)
	eval "$exports"
	raft-status --wait=healthy
}

# Whether raft-dump prints of a SOURCE in this FORM what it did.
prints_as_it_did() { # SOURCE FORM OPTION...
	raft-dump "${@:3}" "$1" | cmp - "expected/${1//\//-}.$2"
}

@test "format 2: all files are sound, and print as they did" {
	local source
	for source in c/1 c/2 c/3 erasing/2 machine/1 machine/2 machine/3 \
		state/1 saved.snap; do
		prints_as_it_did "$source" all -J --all
		prints_as_it_did "$source" types -J --all \
			-y data,noop,configuration,gone,delete
		prints_as_it_did "$source" raw --raw
		prints_as_it_did "$source" latest -J --latest
		# There may be more fields.
		# shellcheck disable=SC2016 # They are jq's.
		raft-dump --meta -J "$source" | holds --slurpfile was \
			"expected/${source//\//-}.meta" '. * $was[0] == .'
		[ -f "$source" ] || raft-dump --check "$source"
	done
	raft-dump --diff c/1 c/2
	raft-dump --diff c/2 c/3
	raft-dump --diff c/1 saved.snap
	raft-dump --diff machine/1 machine/3
	raft-dump c/1/log/0*.seg
}

@test "format 2: a cluster begins with the saved snapshot" {
	local url
	raft-snapshot inspect --verify saved.snap
	raft-snapshot extract saved.snap | cmp - expected/saved.snap.types
	url=http://127.0.0.1:$(free_port)
	mkdir "$RAFT_CLUSTER_DIR"
	echo "1 $url" >"$RAFT_CLUSTER_DIR/members"
	echo >"$RAFT_CLUSTER_DIR/options"
	raft-snapshot restore saved.snap -D "$RAFT_CLUSTER_DIR/1" --id=1 \
		--cluster="1=$url"
	raft-dump --raw "$RAFT_CLUSTER_DIR/1" | cmp - expected/saved.snap.raw
	raft-cluster restart 1
	raft-append -e "$url" -k jobs/1 'after the restore'
	[ "$(raft-dump -e "$url" --latest -k jobs/2 --raw)" = 'the second job' ]
}

# The status that GET PATH has at member 1.
status_of() { # PATH [CURL-OPTION...]
	curl -sS -o /dev/null -w '%{http_code}' "${@:2}" "$(url_of 1)$1"
}

# A header of the reply to GET PATH, or to what the options say.
header_of() { # HEADER PATH [CURL-OPTION...]
	curl -sS -o /dev/null -D - "${@:3}" "$(url_of 1)$2" |
		sed -n "s/\r\$//; s/^$1: //p"
}

@test "format 2: the cluster goes on with its keys, sessions and groups" {
	local erased id
	go_on_with c
	raft-dump --raw | cmp - expected/c-2.raw
	raft-dump -J --latest | cmp - expected/c-2.latest
	[ "$(curl -sS "$(url_of 2)/v1/keys/color")" = blue ]
	[ "$(header_of Raft-Ttl-Ms /v1/keys/lease)" = 3600000 ]
	[ "$(status_of /v1/keys/gone)" = 404 ]
	[ "$(status_of /v1/log/5)" = 410 ]
	erased=$(jq -r 'select(.type == "gone").index' expected/c-2.types | head -n 1)
	[ "$(status_of "/v1/log/$erased")" = 410 ]

	# Numbers of a session that were applied, in order or not, stay so.
	seq 1000 1350 | raft-append --session=second | cmp - <(
		jq -r 'select(.session == "second").index' expected/c-2.types)
	[ "$(header_of Idempotency-Replayed /v1/log -d between \
		-H 'Idempotency-Key: third/2')" = true ]
	[ "$(status_of /v1/log -H 'Idempotency-Key: third/3' -d other)" = 422 ]
	# Of 50 lines, 30 are in.
	cp resume "$BATS_TEST_TMPDIR/resume"
	raft-append --resume="$BATS_TEST_TMPDIR/resume" --print=none <input
	raft-dump --raw | grep -a '^line ' | cmp - input

	# The group has done three of five mails.
	raft-each -k mail -g mailers --drain -- sh -c 'cat; echo' >"$out"
	[ "$(xargs <"$out")" = 'mail 4 mail 5' ]
	prints_nothing raft-once schema-42 -- echo again
	raft-lock deploy -- true
	raft-forget --yes --before="$((erased + 1))"
	raft-cluster down
	for id in 1 2 3; do
		raft-dump --check "$RAFT_CLUSTER_DIR/$id"
	done
}

@test "format 2: a member that was killed while it erased data goes on" {
	is_erased() {
		! grep -arq 'erased while it was killed' "$RAFT_CLUSTER_DIR"
	}
	grep -arq 'erased while it was killed' erasing
	go_on_with erasing --snapshot-logs-since-last=300 --trailing-entries=60
	wait_for is_erased
}

# What the machine answers about its values.
values() {
	raft-append 'get motd' 'get k60' 'get n120' 'get last' | xargs
}

@test "format 2: a machine goes on with its state, and without it" {
	local machine="-- perl '$BATS_FILE_TMPDIR/kv.pl' word"
	local options="--snapshot-logs-since-last=50 --trailing-entries=20
		--save='word save %f' --load='word load %f'"
	options=${options//$'\n'/ }
	go_on_with machine "$options" "$machine"
	[ "$(values)" = 'hello v60 w120 5' ]
	# Without the state it does all entries again, but for the skipped one.
	raft-cluster down
	rm -r "$RAFT_CLUSTER_DIR"/*/state
	echo "--limit=5s $machine" >"$RAFT_CLUSTER_DIR/options"
	raft-cluster up
	[ "$(values)" = 'hello v60 w120 5' ]
	run -1 grep -h 'the machine failed' "$RAFT_CLUSTER_DIR"/*.trace
	raft-cluster down
	rm -r "$RAFT_CLUSTER_DIR"
	# The first entries are forgotten, so this one needs its state.
	go_on_with state "$options" "$machine"
	[ "$(values)" = 'hello v60 w120 6' ]
}

@test "format 2: certificates and tokens are good, and revoked ones are not" {
	local url=127.0.0.1:30551
	lock_ports
	mkdir -p "$RAFT_CLUSTER_DIR/tls"
	cp -r tls "$RAFT_CLUSTER_DIR/tls/member-1"
	echo "1 http://$url" >"$RAFT_CLUSTER_DIR/members"
	echo >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
	export RAFT_ENDPOINTS=$url
	raft-append --tls=tls/boss --print=none secret
	[ "$(raft-dump --tls=tls/reader --raw)" = secret ]
	run -8 raft-append --tls=tls/reader x
	run -8 raft-dump --tls=tls/revoked
	[ "$(curl -sS --cacert tls/ca.pem -d x -o /dev/null -w '%{http_code}' \
		-H "Authorization: Bearer $(cat token)" "https://$url/v1/log")" = 200 ]
	raft-append --cacert=tls/ca.pem --token-file=token --print=none y
	[ "$(raft-cert list tls | awk '$3 != "token" { print $1, $NF }' | sed -n '1p; $p' | xargs)" = \
		'boss 2046-02-21 revoked revoked' ]
	# It is too old, but understood: its member says so.
	run -8 raft-cert join "$BATS_TEST_TMPDIR/joined" <invitation
}

# What member 2 of c answers when member FROM asks for its vote in term 1.
vote_for() { # FROM
	jq -c --argjson from "$1" '{cluster, $from, to: 2, incarnation,
		protocol: 1, knows: 7, type: "vote", term: 1, stream: 0, request: 1,
		pre: false, transfer: false, last_index: 760, last_term: 1}' \
		"c/$1/identity.json" |
		curl -sS --data-binary @- -H 'Content-Type: application/json' \
			"$(url_of 2)/v1/peer/vote" | jq .granted
}

# The file that had the vote is gone, so only the head of the next one tells it.
@test "format 2: a log that starts from a later file keeps its vote" {
	lock_ports
	cp -r c "$RAFT_CLUSTER_DIR"
	for id in 1 2 3; do
		echo "$id http://127.0.0.1:$((30550 + id))"
	done >"$RAFT_CLUSTER_DIR/members"
	echo >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 2
	[ "$(vote_for 1)" = false ]
	[ "$(vote_for 3)" = true ]
}
