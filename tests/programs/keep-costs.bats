#!/usr/bin/env bats
# What a read among kept entries costs, and what its answer gives away.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

KEEP='--keep=logs/*=30d,20GiB'

cut_here() {
	cut=$(raft-append -k logs/cut here)
	repeat_after 7 raft-forget --yes -q -t 0 --before="$cut"
}

# The member's reactor reads at most PERCENT of the copies for COMMAND, which prints LINES.
costs() { # PERCENT LINES COMMAND [ARG...]
	local pid before cost
	pid=$(<"$RAFT_CLUSTER_DIR/1.pid")
	before=$(awk '/^rchar/ { print $2 }' "/proc/$pid/task/$pid/io")
	"${@:3}" >got
	cost=$(($(awk '/^rchar/ { print $2 }' "/proc/$pid/task/$pid/io") - before))
	echo "$cost of $copies bytes for ${*:3}"
	[ "$(wc -l <got)" -eq "$2" ] && [ $((100 * cost)) -le $(($1 * copies)) ]
}

# A time that no entry has.
moment() {
	sleep 0.01
	date -u +%FT%T.%3NZ
	sleep 0.01
}

pages() { # KEY
	local from=1
	while [ "$from" -lt "$cut" ] && curl -fsS -o page \
		"$RAFT_ENDPOINTS/v1/log?key=$1&limit=1000&kept=$cut&from=$from&to=$((cut - 1))" && [ -s page ]; do
		cat page
		from=$(($(tail -n 1 page | jq .index) + 1))
	done
}

@test "kept costs: a read takes only the copies that it needs" {
	local copies
	[ -r /proc/self/io ] || skip 'the kernel counts no reads'
	cluster_start 1 "$KEEP"
	seq -f %0200.0f 50000 | raft-append --print=none -t 60s -k orders
	cut_here
	seq 50 | raft-append --print=none -k logs/quiet
	copies=$(raft-dump -q --all -J -k @kept | wc -c)
	costs 1 50 raft-dump -q -k logs/quiet --raw
	costs 2 50 raft-dump -q -k 'l*/quiet' --raw --since=1h
	costs 1 50 raft-each -q -k logs/quiet -g new --drain --batch=50 -- cat
	costs 1 1 raft-dump -i 25000 -J
	costs 1 10 raft-dump -q -k orders -n 10 --raw
	seq -f %0200.0f 49991 50000 | cmp - got
	costs 150 50000 pages orders
	jq -r .data got | cmp - <(seq -f %0200.0f 50000)
}

@test "kept costs: a span of time, and raft-forget, take only the copies that they need" {
	local copies first since until
	[ -r /proc/self/io ] || skip 'the kernel counts no reads'
	cluster_start 1 "$KEEP"
	first=$(raft-append -k orders first)
	seq -f %0200.0f 25000 | raft-append --print=none -t 60s -k orders
	since=$(moment)
	seq -f %0200.0f 500 | raft-append --print=none -k orders
	until=$(moment)
	seq -f %0200.0f 25000 | raft-append --print=none -t 60s -k orders
	cut_here
	copies=$(raft-dump -q --all -J -k @kept | wc -c)
	costs 6 500 raft-dump -q --raw --since="$since" --until="$until"
	costs 6 500 raft-dump -q --raw --since="$since" --until="$until" -k orders
	costs 2 0 raft-dump -q --raw --since="$(moment)"
	costs 2 0 raft-dump -q --raw --since="$(moment)" -k orders
	costs 2 0 raft-dump -q --raw --until=2020-01-01T00:00:00Z
	costs 2 0 raft-dump -q --raw --until=2020-01-01T00:00:00Z -k orders
	costs 1 1 raft-forget -q --before="$first"
	costs 1 1 raft-forget -q --before="$cut"
}

@test "kept costs: the last entries of a key that was long quiet are found without the others" {
	local copies
	[ -r /proc/self/io ] || skip 'the kernel counts no reads'
	cluster_start 1 "$KEEP"
	seq -f %0200.0f 50000 | raft-append --print=none -t 60s -k orders
	seq 150000 | raft-append --print=none -t 60s -k logs/web
	cut_here
	copies=$(raft-dump -q --all -J -k @kept | wc -c)
	costs 2 10 raft-dump -q -k orders -n 10 --raw
	seq -f %0200.0f 49991 50000 | cmp - got
	costs 2 0 raft-dump -q -k absent -n 10 --raw
}

@test "kept costs: pages and the last entries are right when steps have mixed the copies" {
	local step
	cluster_start 1 "$KEEP"
	for step in 0 1 2 3; do
		seq $((step * 1500 + 1)) $((step * 1500 + 1500)) | raft-append --print=none -k orders
		# This cut falls among the copies of the last step.
		raft-forget -q --before=$(($(field_of 1 commit) - 2000 + 1000 * (step == 0)))
	done
	cut_here
	pages orders | jq -r .data | cmp - <(seq 6000)
	raft-dump -q -k orders -n 2500 --raw | cmp - <(seq 3501 6000)
	[ "$(raft-dump -k orders -i "$(raft-dump -q -k orders -n 9 -J | jq -s '.[0].index'):" --stats -J |
		jq .entries)" = 9 ]
}

@test "kept costs: an erased kept entry is not called forgotten, and its marker cannot go" {
	local secret options
	cluster_start 1 "$KEEP"
	secret=$(raft-append -k orders secret)
	raft-append --print=none -k orders newer
	cut_here
	raft-forget --yes -q --erase "$secret"
	wait_for eval "! raft-dump -i $secret"
	run -3 raft-dump -i "$secret"
	[[ $output == *"the data of entry $secret were erased" ]]
	curl -sS "$RAFT_ENDPOINTS/v1/log/$secret" | holds '.type | endswith("erased")'
	raft-snapshot save -q -o b.snap
	run -3 raft-dump -i "$secret" b.snap
	[[ $output == *"the data of entry $secret were erased" ]]

	run -22 curl -fsS -X DELETE "$RAFT_ENDPOINTS/v1/keys/@kept?reserved=1"
	for options in 'keys/@kept?reserved=1&ttl=1s' 'keys?reserved=1&ttl=1s'; do
		run -22 curl -fsS -H 'Content-Type: application/x-ndjson' \
			-d '{"key":"@kept","data":"x"}' "$RAFT_ENDPOINTS/v1/$options"
	done
	[ "$(raft-dump -q -k orders --raw)" = newer ]
}

# Print the targets of COUNT reads, which SEED chooses. OWN is an entry of the client, and the
# log ends soon after CUT.
draw_reads() { # SEED COUNT OWN CUT
	awk -v seed="$1" -v count="$2" -v own="$3" -v cut="$4" '
	function one_of(words, list) { return list[1 + int(rand() * split(words, list, " "))] }
	function maybe(chance, text) { return rand() < chance ? "&" text : "" }
	function entry() { return rand() < 0.4 ? own : own - 3 + int(rand() * (cut - own + 14)) }
	function selection() {
		if (rand() < 0.15)
			return maybe(0.5, "prefix=" one_of("shop/ shop/alice/ shop/bob/ zoo/ @"))
		if (rand() < 0.1)
			return "&key=" one_of("* */zebra shop/* @kept @*")
		return "&key=shop/" one_of("* * * *o* *e* alice bob eve") "/" \
			one_of("orders refunds returns ref* ret* *s *nd* * zzz*")
	}
	function range(from, kind) {
		if (kind < 0.4)
			return "&from=" from "&to=" from
		if (kind < 0.6)
			return "&from=" from "&to=" from + 1 + int(rand() * 3)
		return maybe(0.7, "from=" (kind < 0.9 ? from : -from)) maybe(0.3, "to=" entry())
	}
	BEGIN {
		srand(seed)
		while (count-- > 0) {
			both = selection() maybe(0.2, "limit=" one_of("1 2")) maybe(0.1, "all") \
				maybe(0.1, "raw") maybe(0.1, "gone") maybe(0.1, "by=*") \
				maybe(0.1, "type=" one_of("all delete data,delete"))
			if (rand() < 0.1)
				print "/v1/keys?level=leader" both maybe(0.2, "before=" entry())
			else if (rand() < 0.05)
				print "/v1/log/" entry()
			else
				print "/v1/log?keys" both range(entry(), rand()) \
					maybe(0.2, "kept=" one_of("0 " own " " cut)) \
					maybe(0.1, "unprotected") maybe(0.1, "since=2020-01-01T00:00:00Z")
		}
	}'
}

# Print what alice gets for many reads, in a cluster where bob has these keys and data.
# $seed chooses most of the reads.
answers_beside() { # KEY KEY DATA
	local own pattern range
	SAFE=1 cluster_start 1 "$KEEP"
	raft-cert client -q --scope=read --keys='shop/alice/*' "$RAFT_TLS" alice >/dev/null
	raft-append --print=none -k "$1" "$3" "$3"
	own=$(raft-append -k shop/alice/orders 1)
	raft-append --print=none -k "$2" "$3"
	raft-append --print=none -k shop/alice/orders 2
	cut_here
	raft-append --print=none -k "$1" "$3"
	ask() {
		echo "${*}:"
		raft-dump --tls="$RAFT_TLS/alice" --format='%i %k %d\n' "$@" 2>&1 || echo "status $?"
	}
	for pattern in 'shop/*/orders' 'shop/*/refunds' 'shop/*/re*' 'shop/alice/*' 'shop/*' '*' \
		shop/bob/refunds @kept; do
		for range in '' "-i 1:" "-i $own:" "-i $((own + 1)):" "-i $((own + 1))" '-n 1' --latest --all \
			"-i $own: --kept=$cut" '--since=1h'; do
			# shellcheck disable=SC2086 # Several words.
			ask -k "$pattern" $range | sed 's/ @kept .*/ @kept/' # A copy has a time.
		done
	done
	{
		seq -f /v1/log/%.0f $((own - 2)) $((cut + 8))
		echo "/v1/log?from=$own&to=$own&key=shop/*/refunds"
		draw_reads "$seed" 2000 "$own" "$cut"
	} | sed "s|^|url = https://${RAFT_ENDPOINTS#*://}|" >urls
	# Times and the names of sessions differ.
	curl -gsS -K urls -w '%{url}: %{http_code} %header{raft-first}\n' --cacert "$RAFT_TLS/ca.pem" \
		--cert "$RAFT_TLS/alice/cert.pem" --key "$RAFT_TLS/alice/key.pem" |
		sed -E 's/[0-9]{4}-[0-9-]{5}T[0-9:.]{12}Z|\b[0-9]{13}\b|\b[0-9a-f]{16}\b//g'
	raft-cluster kill all
}

@test "kept costs: a client's answers do not depend on the keys that it may not read" {
	local seed=${SEED:-$RANDOM}
	echo "SEED=$seed"
	(RAFT_CLUSTER_DIR+=1 && answers_beside shop/bob/refunds shop/bob/orders 100) >first
	(RAFT_CLUSTER_DIR+=2 && answers_beside shop/eve/returns zoo/zebra 'other data') >second
	grep -q 'shop/alice/orders 2' first
	grep -q ': 200' first
	diff <(sed 's/127.0.0.1:[0-9]*//' first) <(sed 's/127.0.0.1:[0-9]*//' second)
}

@test "kept costs: raft-forget exits 7 if the copies of older entries lie after its cut" {
	local old newer
	cluster_start 1 "$KEEP"
	old=$(raft-append -k orders old)
	newer=$(raft-append -k orders new)
	cut_here
	run -0 raft-forget --yes --before="$newer"
	[[ $output != *'can still be read'* ]]
	sed -i 's/20GiB/& --keep=orders=forever,20GiB/' "$RAFT_CLUSTER_DIR/options"
	raft-cluster restart 1
	run -7 raft-forget --yes --before="$newer"
	[[ $output == *"older entries can still be read, from $old on"*--erase* ]]
}
