#!/bin/sh
# move.sh - move a long history to a new member while others go on appending
#
# Makes a history of BYTES (2 GiB) and appends RATE lines a second (5,000) while
# a fourth member joins and is killed CUTS times (5) before it has everything.
# Before each of its starts the same load is measured for ALONE (8s) without it,
# so that both see the same minutes. Prints what was sent, as a multiple of the
# snapshot, and the latencies of the appends alone and beside. OPTIONS are those
# of all members.
set -eu

PATH=${RAFTKIT_BIN:-build/plain/bin}:$PATH
bytes=${BYTES:-2147483648}
rate=${RATE:-5000}
cuts=${CUTS:-5}
work=$(mktemp -d "${WORK:-/tmp}/move.XXXXXX")
export RAFT_CLUSTER_DIR="$work/cluster"
joined=
load=
trap 'end_load || :; leave; raft-cluster kill all || :; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

say() {
	printf '%3d s  %s\n' $(($(date +%s) - began)) "$*" >&2
}
join() {
	# shellcheck disable=SC2086 # Options are words.
	raft-node serve -D "$work/4" --id=4 -l "${url#http://}" \
		--join="${RAFT_ENDPOINTS%%,*}" ${OPTIONS-} 2>>"$work/4.trace" &
	joined=$!
}
leave() {
	[ -n "$joined" ] || return 0
	kill -9 "$joined"
	wait "$joined" 2>/dev/null || :
	joined=
}
# What member 4 has of the snapshot. Asked while appends are measured, so that
# it has to be cheap, as all that is done then.
received() {
	stat -c %s "$work/4/snapshot/payload.part" 2>/dev/null || echo 0
}
sent() {
	printf '%s\n' "$RAFT_ENDPOINTS" | tr , '\n' |
		xargs -I {} curl -sS {}/metrics |
		awk '/^raftkit_peer_sent_bytes_total.peer="4",kind="snapshot"/ {
			n += $2 } END { printf "%.0f\n", n }'
}
load() { # KIND DURATION; in a shell of its own
	exec raft-bench -c 32 -r "$rate" -d "$2" -J >>"$work/$1" 2>/dev/null
}
end_load() {
	[ -n "$load" ] || return 0
	kill "$load"
	wait "$load" 2>/dev/null || : # Ends by the signal, as it should.
	load=
}

began=$(date +%s)
eval "$(raft-cluster up -n 3 -o "${OPTIONS-}")"
yes "$(printf '%01000d' 7)" | head -n $((bytes / 1112)) |
	raft-append -t 120s --print=none
raft-snapshot take -t 120s >/dev/null
size=$(raft-snapshot list -J | head -n 1 | jq .bytes)
sync
say "a history of $size bytes"

port=$(sed -n 's/.*:\(.*\)$/\1/p' "$RAFT_CLUSTER_DIR/members" | tail -n 1)
url=http://127.0.0.1:$((port + 1))
cut=0
while :; do
	(load alone "${ALONE:-8s}")
	load beside 10m &
	load=$!
	join
	[ "$cut" -lt "$cuts" ] || break
	cut=$((cut + 1))
	until [ "$(received)" -gt $((size * cut / (cuts + 1))) ]; do
		sleep 0.5
	done
	say "killed member 4 when it had $(received) bytes"
	leave
	end_load
done
until grep -q 'installed the snapshot' "$work/4.trace"; do
	sleep 1
done
until [ "$(raft-member list -J | jq -r 'select(.id == 4).kind')" = voter ]; do
	sleep 1
done
say 'member 4 is a voter'
sleep 2 # For what it may still have to catch up with.
end_load

total=$(sent)
jq -n --argjson size "$size" --argjson sent "$total" --argjson cuts "$cuts" \
	--slurpfile alone "$work/alone" --slurpfile beside "$work/beside" \
	-f "$(dirname "$0")/move.jq"
