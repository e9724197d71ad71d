#!/bin/sh
# etcd_life.sh - what life.sh does to our members, done to etcd's; for row.sh
# shellcheck disable=SC2154 # work, row and etcd_client are row.sh's, and urls
# and base those of etcd_cluster.

etcd_status() { # ID FIELD
	ask "$(etcd_url "$1")/v3/maintenance/status" -m 1 -d '{}' | jq -r "$2"
}
etcd_leader() {
	leads=$(etcd_status 1 .leader)
	for id in 1 2 3; do
		[ "$(etcd_status "$id" .header.member_id)" != "$leads" ] ||
			echo "$id"
	done
}
# The leader, and one that is not.
etcd_roles() {
	leader=$(etcd_leader)
	member=$((leader % 3 + 1))
}
etcd_until_applied() { # ID INDEX
	until [ "$(etcd_status "$1" .raftAppliedIndex || echo 0)" -ge "$2" ]
	do sleep 0.01; done 2>/dev/null
}
# A member that knows no leader would keep a request for seconds.
etcd_until_put() { # ID
	until curl -fs -m 0.1 -o "$work/said" -d '{"key":"eA==","value":"eA=="}' \
		"http://127.0.0.1:$((base + $1))/v3/kv/put"
	do :; done
}
# shellcheck disable=SC2086 # Words.
etcd_fill() { # ENTRIES
	"$etcd_client" 16 125 100 "$1" $urls >"$work/json"
}

etcd_catchup() { # ENTRIES
	etcd_cluster
	etcd_roles
	etcd_kill "$member"
	etcd_fill "$1"
	goal=$(etcd_status "$leader" .raftAppliedIndex)
	start=$(now)
	etcd_start "$member"
	etcd_until_applied "$member" "$goal"
	end=$(now)
	end_own
	jq -nc --arg row "$row" --argjson n "$1" --argjson from "$start" \
		--argjson to "$end" '{row: $row, unit: "entries/s",
		value: ($n / ($to - $from))}'
}

# With timers as ours are: it stands for election after once to twice this.
etcd_failover() {
	# shellcheck disable=SC2034 # They are for etcd_cluster.
	options='--election-timeout=500 --heartbeat-interval=100'
	etcd_cluster
	for _ in 1 2 3 4 5; do
		sleep 2
		etcd_roles
		start=$(now)
		etcd_kill "$leader"
		etcd_until_put "$member"
		print_seconds "$row" "$start" "$(now)"
		etcd_start "$leader"
	done
	end_own
}

etcd_restart() { # ENTRIES
	etcd_cluster
	etcd_fill "$1"
	etcd_roles
	goal=$(etcd_status "$leader" .raftAppliedIndex)
	etcd_until_applied "$member" "$goal"
	etcd_kill "$member"
	start=$(now)
	etcd_start "$member"
	etcd_until_applied "$member" "$goal"
	print_seconds "$row-member" "$start" "$(now)"
	etcd_kill 1 2 3
	start=$(now)
	etcd_start 1 2 3
	etcd_until_put 1
	print_seconds "$row-cluster" "$start" "$(now)"
	end_own
}
