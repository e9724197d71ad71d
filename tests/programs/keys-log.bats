#!/usr/bin/env bats
# The table of keys, and what becomes of the log below it: forgetting, erasing,
# snapshots and restarts.

load helpers

put() { # KEY DATA [QUERY]
	curl -sSf -X PUT --data-binary "$2" "${RAFT_ENDPOINTS%%,*}/v1/keys/$1$3"
}

get() { # ID KEY
	curl -sSf "$(url_of "$1")/v1/keys/$2"
}

# The table of member ID.
table() { # ID [QUERY]
	curl -sSf "$(url_of "$1")/v1/keys$2"
}

# Write the keys k1 to kCOUNT, each with its number.
put_many() { # COUNT
	seq "$1" | sed 's/.*/k&=&/' |
		curl -sSf --data-binary @- -o /dev/null \
			"${RAFT_ENDPOINTS%%,*}/v1/keys?split=lines&separator=="
}

# The first entry that member ID keeps.
first_of() { # ID
	curl -sS -o /dev/null -D - "$(url_of "$1")/v1/log?limit=0" |
		tr -d '\r' | sed -n 's/^Raft-First: //p'
}

has_forgotten() { # ID INDEX
	[ "$(first_of "$1")" -gt "$2" ]
}

@test "keys: their newest entries stay when the log forgets the rest" {
	local id before
	# A copy has the term in which it was made.
	cluster_start 3 "$STEADY"
	put motd hello
	put lease x '?ttl=1h'
	put_many 2000
	put k7 new
	seq 3000 | raft-append --print=none
	before=$(table 1)
	[ "$(wc -l <<<"$before")" -eq 2002 ]
	raft-forget --yes --before=4000
	for id in 1 2 3; do
		[ "$(first_of "$id")" -ge 3990 ]
		diff <(table "$id") - <<<"$before"
		[ "$(get "$id" motd)" = hello ]
		[ "$(get "$id" k7)" = new ]
	done
	# The index is that of the entry, not of its copy.
	run -0 curl -sSf -X PUT -d 2 "${RAFT_ENDPOINTS%%,*}/v1/keys/k7?if=$(
		jq -r 'select(.key == "k7").index' <<<"$before")"
}

@test "keys: a member finds them again after a restart, and after a snapshot" {
	local before
	cluster_start 3 --snapshot-logs-since-last=500 --trailing-entries=10 "$STEADY"
	put motd hello
	put_many 500
	raft-cluster kill 3
	raft-status --wait=leader
	put_many 700
	put gone x
	curl -sSf -X DELETE -o /dev/null "${RAFT_ENDPOINTS%%,*}/v1/keys/gone"
	raft-forget --yes --before=600
	before=$(table 1)
	raft-cluster restart 3
	raft-status --wait=healthy
	diff <(table 3) - <<<"$before"
	raft-cluster restart all
	raft-status --wait=healthy
	diff <(table 2) - <<<"$before"
	run -22 get 1 gone
}

@test "keys: a cluster that is restored has them, from a snapshot or a directory" {
	local port before from pid
	cluster_start 1
	put motd hello
	put_many 100
	before=$(table 1)
	raft-snapshot save -o "$BATS_TEST_TMPDIR/x.snap"
	raft-cluster down
	unset RAFT_ENDPOINTS
	for from in "$BATS_TEST_TMPDIR/x.snap" "$RAFT_CLUSTER_DIR/1"; do
		port=$(free_port)
		raft-snapshot restore "$from" -D "$BATS_TEST_TMPDIR/new$port" \
			--id=1 --cluster="1=127.0.0.1:$port"
		raft-node serve -D "$BATS_TEST_TMPDIR/new$port" --id=1 \
			-l "127.0.0.1:$port" \
			--cluster="1=127.0.0.1:$port" 3>&- &
		pid=$!
		wait_for curl -sSf "127.0.0.1:$port/readyz"
		diff <(curl -sSf "127.0.0.1:$port/v1/keys") - <<<"$before"
		curl -sSf -X PUT -d x "127.0.0.1:$port/v1/keys/after"
		kill "$pid"
		wait "$pid"
	done
}

# Or a loop that runs each entry as a command would run them, too.
@test "keys: entries of raftkit's own programs are shown only to who asks" {
	cluster_start 1
	raft-append job1
	put @own/x secret '?reserved=1'
	raft-append job2
	[ "$(raft-dump --raw)" = $'job1\njob2' ]
	[ "$(raft-dump --raw "$RAFT_CLUSTER_DIR/1")" = $'job1\njob2' ]
	[ "$(curl -sSf "$RAFT_ENDPOINTS/v1/log?raw")" = $'job1\njob2' ]
	prints_nothing table 1
	prints_nothing raft-dump --latest "$RAFT_CLUSTER_DIR/1"
	[ "$(table 1 '?raw&prefix=@own/')" = secret ]
	[ "$(raft-dump --raw -k '@*' "$RAFT_CLUSTER_DIR/1")" = secret ]
	raft-dump --all | grep secret
}

@test "keys: what is erased is erased in the copy of a kept entry, too" {
	local index id
	cluster_start 3 "$STEADY"
	index=$(put secret topsecret)
	seq 100 | raft-append --print=none
	raft-forget --yes --before=50
	[ "$(get 2 secret)" = topsecret ]
	run -0 --separate-stderr raft-forget --yes --erase "$index"
	[[ $output == "erased the data of 1 entry, 9 bytes" ]]
	[[ $stderr == *'that includes 1 derived entry'* ]]
	raft-append after
	for id in 1 2 3; do
		wait_for eval "! get $id secret"
		run -0 curl -sSf "$(url_of "$id")/v1/keys?gone=1"
		[[ $output == *'"type":"gone"'*'"data":"---------"'* ]]
	done
	# Copied once more, the entry has still no data, also in a log.
	seq 100 | raft-append --print=none
	raft-forget --yes --before=150
	raft-cluster restart all
	raft-status --wait=healthy
	for id in 1 2 3; do
		run -22 get "$id" secret
		run -0 curl -sSf "$(url_of "$id")/v1/keys?gone=1"
		[[ $output == *'"data":"---------"'* ]]
	done
}

# Copies of entries are entries, too: if there are more of them than may be kept,
# copying them again and again would never end.
has_keys() { # ID COUNT
	[ "$(table "$1" | wc -l)" -eq "$2" ]
}

@test "keys: --keep forgets around more keys than it may keep" {
	cluster_start 1 --keep=1MiB
	put_many 20000
	seq 60000 | raft-append --print=none
	wait_for has_forgotten 1 20000
	# A reply is cut off if its entries are forgotten meanwhile.
	wait_for has_keys 1 20000
	for _ in {1..60}; do
		raft-append --print=none x
	done
	[ "$(curl -sSf "$(url_of 1)/v1/log?keys=1&all=1" |
		grep -c '"was":')" -lt 60000 ]
	[ "$(get 1 k20000)" = 20000 ]
}

@test "keys: a limit counts only the keys that are listed" {
	local url first erased
	SAFE=1 cluster_start 1
	url=$(url_of 1)/v1/keys
	raft-cert client -q "$RAFT_TLS" ann
	list() {
		curl -fsS --cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/ann/cert.pem" \
			--key "$RAFT_TLS/ann/key.pem" "${url/http:/https:}?raw&$1" | xargs
	}
	raft-append --tls="$RAFT_TLS/ann" -K = a=1 b=2
	first=$(raft-append --tls="$RAFT_TLS/ann" -k c 3)
	seq -f 'other/%.0f=x' 6000 | raft-append -K = --print=none
	raft-append -K = d=4
	erased=$(raft-append -k e 5)
	repeat_after 7 raft-forget --yes -q --erase "$erased"
	[ "$(list limit=1)" = 4 ]
	[ "$(list 'limit=2&gone')" = 4 ]
	[ "$(list 'limit=2&by=ann')" = '2 3' ]
	[ "$(list "limit=2&by=ann&before=$first")" = '1 2' ]
	[ "$(list 'limit=9&by=ann')" = '1 2 3' ]
	[ "$(list limit=5000 | wc -w)" -eq 5000 ]
	[ "$(list limit=6004 | wc -w)" -eq 6004 ]
}
