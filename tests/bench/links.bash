#!/usr/bin/env bash
# links.bash - rows with a follower behind a narrow link; for row.sh, as root
#
# usage: links.bash DIRECTORY PART [ARG...]
# shellcheck disable=SC2154 # bench.sh exports row and etcd_client.
set -e

for file in ../system/links/hosts.bash lib.sh print.sh etcd.sh; do
	# shellcheck disable=SC1090
	. "${0%/*}/$file"
done

await() { # COMMAND [ARG...]
	local deadline=$((SECONDS + 300))
	until "$@"; do
		[ "$SECONDS" -lt "$deadline" ] || {
			echo "bench: $row: not after five minutes: $*" >&2
			exit 1
		}
		sleep 0.1
	done
}

has_applied() { # ID INDEX
	[ "$(number_of "$1" applied)" -ge "$2" ]
} 2>/dev/null

print_level() { # START HOST ENTRIES
	print_seconds "$row" "$1" "$(now)" | jq -c ".bytes_per_entry = $(bytes_to "$2") / $3"
}

# From the start of a bulk load until the narrow follower has applied it.
level() { # KBIT/S random|log ENTRIES
	"$2_lines" "$3" >input
	COMPRESSION=on members_start
	narrow 3 "$1"
	start=$(now)
	on 0 raft-append -e 10.9.0.1:7400 --print=none <input
	await has_applied 3 "$(number_of 1 commit)"
	print_level "$start" 3 "$3"
}

etcd_metric() { # ID NAME
	curl_on "$1" "https://10.9.0.$1:2379/metrics" | sed -n "s/^etcd_server_$2 //p"
}

etcd_reaches() { # ID NAME VALUE
	[ "$(etcd_metric "$1" "$2")" -ge "$3" ]
} 2>/dev/null

# Sets $leader, and $id to a follower.
etcd_start() {
	local peers
	peers=$(voters | sed 's,.*,&=https://10.9.0.&:2380,' | paste -sd ,)
	for id in $(voters); do
		# shellcheck disable=SC2046 # Options are words.
		spawn "$id" etcd --name="$id" --data-dir="$id" --initial-cluster="$peers" \
			--{listen,advertise}-client-urls="https://10.9.0.$id:2379" \
			--{listen,initial-advertise}-peer-urls="https://10.9.0.$id:2380" \
			$(etcd_tls_options "tls/member-$id") &>"$id.trace"
	done
	for id in $(voters); do
		await etcd_reaches "$id" has_leader 1
		if etcd_reaches "$id" is_leader 1; then leader=$id; fi
	done
	id=$((leader % 3 + 1))
}

etcd_level() { # As level.
	"$2_lines" "$3" >input
	etcd_start
	narrow "$id" "$1"
	start=$(now)
	on 0 "$etcd_client" 16 125 - "$3" "https://10.9.0.$leader:2379" <input >json
	await etcd_reaches "$id" proposals_applied_total \
		"$(etcd_metric "$leader" proposals_committed_total)"
	print_level "$start" "$id" "$3"
}

# A member lacks about 20 s of its link. The result is the time that these entries need
# in full frames (1448 of 1514 bytes), over the time from its start until it is level.
# At 300 ms it lacks 80 s, as handshakes and slow start take five.
share() { # log|snapshot KBIT/S ROUND-TRIP-MS
	local count=$(($2 * ($3 < 300 ? 10 : 40)))
	members_start --trailing-entries=0 --snapshot-logs-since-last=0
	member_kill 3
	random_lines "$count" | on 0 raft-append --print=none
	[ "$1" = log ] || compact 1 2
	narrow 3 "$2" $(($3 > 100 ? $3 : 100)) "$3"
	start=$(now)
	member_start 3
	await has_applied 3 "$(number_of 1 commit)"
	print_level "$start" 3 "$count" | jq -c ".unit = \"% of link\" |
		.value = 100 * $(history_bytes 1) * 1514 / 1448 / ($2 * 125) / .value"
}

# The traffic of a follower in 75 s, after which all probes have had their turn.
idle() { # VOTERS members_start|etcd_start
	id=2
	"$2"
	sleep 5
	jq -nc --arg row "$row" --argjson value "$(traffic_of "$id" 75)" \
		'{row: $row, unit: "bytes/s", value: $value}'
}

[ "$2" != idle ] || export VOTERS=$3
mkdir "$1"
cd "$1"
trap hosts_stop EXIT
hosts_start
"${@:2}"
