#!/usr/bin/env bats
#
# The witness itself: its clients, its files, and starts with the wrong role.

load helpers

W=$RAFT_CLUSTER_DIR/3

start() { # [OPTION...]
	local exports
	exports=$(raft-cluster up --witness -o "$*") || return
	eval "$exports"
}

# Append COUNT lines of 1000 bytes.
fill() { # COUNT
	seq -f %01000.0f "$1" | raft-append --print=none
}

serve() { # ID [OPTION...]
	raft-node serve -D "$RAFT_CLUSTER_DIR/$1" --id="$1" -l 127.0.0.1:0 "${@:2}"
}

says() { # TEXT
	[[ $(raft-status) == *"$1"* ]]
}

is_nowhere() { # TEXT
	[ ! -e "$W/erasing" ] || return
	run grep -rq "$1" "$W"
	[ "$status" -eq 1 ]
}

@test "witness: it is endpoint enough, and its directory says what it is" {
	local url index
	start
	url=$(url_of 3)
	index=$(raft-append -e "$url" -k color blue)
	[ "$(raft-dump -e "$url" --raw)" = blue ]
	wait_for applied_by 1 "$index"
	wait_for applied_by 2 "$index"
	[ "$(raft-dump -e "$url" --raw --stale)" = blue ]
	[ "$(curl -sf --retry 20 "$url/v1/keys/color")" = blue ]
	curl -sf --retry 20 "$url/v1/sessions/a" | holds '.last_seq == 0'
	run -0 raft-snapshot take --stale -e "$url"
	[[ $output == *'member '[12]' knows that'* ]]
	raft-snapshot save -e "$url" -o "$BATS_TEST_TMPDIR/saved"
	[ "$(raft-dump --raw "$BATS_TEST_TMPDIR/saved")" = blue ]
	raft-cluster kill 2
	raft-append -e "$url" late
	raft-cluster down

	[ ! -e "$W/machine" ]
	run -0 --separate-stderr raft-dump --raw -n 1 "$W"
	[ "$output" = late ]
	[[ $stderr == *'belongs to a witness: it has no history'* ]]
	[[ $(raft-dump --meta -J "$W") == '{"kind":"witness","format":2,'* ]]
	raft-dump --check "$W"
	run -7 raft-dump -f "$W"
	run -7 raft-snapshot restore -D "$BATS_TEST_TMPDIR/new" --id=1 --members=1=a:1 "$W"
	[[ $output == *'belongs to a witness, and has no history'* ]]

	cp "$RAFT_CLUSTER_DIR/1/machine/history.ndjson" "$BATS_TEST_TMPDIR/history"
	run -2 serve 3
	[[ $output == *'belongs to a witness'*'start it with --witness'* ]]
	run -2 serve 1 --witness
	[[ $output == *'belongs to a data member'*'start it without --witness'* ]]
	cmp "$RAFT_CLUSTER_DIR/1/machine/history.ndjson" "$BATS_TEST_TMPDIR/history"
}

knows() { # INDEX
	(($(field_of 3 witness_everywhere) >= $1))
}

has_saved() { # INDEX
	holds ".index >= $1" "$W/everywhere"
}

@test "witness: it saves what all data members have at a stop, and without a leader" {
	local index
	start
	index=$(raft-append one)
	wait_for knows "$index"
	raft-cluster restart 3
	has_saved "$index"

	index=$(raft-append two)
	wait_for knows "$index"
	raft-cluster kill 1
	raft-cluster kill 2
	wait_for has_saved "$index"
}

@test "witness: it repairs its log and its header, and keeps no erased data" {
	local index segment
	# If the leader steps down before the witness is back, that waits for member 2.
	start --witness-space=1MiB --max-payload-bytes=16KiB --torn-wait=1s
	raft-cluster kill 2
	fill 1500
	wait_for compacted_by 3 100
	wait_for takes_less_than 1 "$W"

	raft-cluster kill 3
	segment=$(printf '%s\n' "$W"/log/*.seg | tail -n 3 | head -n 1)
	printf damage | dd of="$segment" bs=1 seek=2000 conv=notrunc
	raft-cluster restart 3
	raft-append repaired
	grep -q 'the log is repaired' "$RAFT_CLUSTER_DIR/3.trace"

	raft-cluster kill 3
	rm -r "$W/snapshot"
	raft-cluster restart 3
	index=$(raft-append open-sesame)
	grep -q 'asking the other members for a snapshot' "$RAFT_CLUSTER_DIR/3.trace"
	takes_less_than 1 "$W"

	grep -rq open-sesame "$W"
	raft-cluster restart 2
	raft-status --wait=healthy
	raft-forget --yes --erase "$index"
	wait_for is_nowhere open-sesame
	raft-append last

	# It erases with a data member away, too, and the only copy is named.
	raft-cluster kill 2
	index=$(raft-append abracadabra)
	raft-forget --yes --erase "$index"
	wait_for is_nowhere abracadabra
	raft-append later
	wait_for says 'only member 1 has the entries'
}
