#!/bin/sh
# short.sh - what one run of a command costs with TLS; for row.sh
# shellcheck disable=SC2154 # work, here and row are row.sh's, behind is far.sh's,
# and member is etcd_life.sh's.

short_commands() { # ROW [DIRECTORY/]
	cat <<-end
		$1-append ${2-}raft-append x
		$1-lock ${2-}raft-lock name -- true
		$1-once ${2-}raft-once name{} -- true
		$1-notdue ${2-}raft-once -q name -- true
	end
}

# The client's processor time. All commands take turns, also those of $OLD, and
# they get the first member, whether it leads or not.
client_cpu() { # RUNS
	etcd_cluster
	{
		short_commands "$row"
		[ -z "${OLD:-}" ] || short_commands "old-$row" "$OLD/"
		echo "etcd-$row-append etcdctl --endpoints=$(etcd_url 1)" \
			"--cacert=$RAFT_TLS/ca.pem --cert=$RAFT_TLS/cert.pem" \
			"--key=$RAFT_TLS/key.pem put key x"
	} | python3 "$here/timed.py" "$1" >"$work/json"
	jq -c '{row: .name, unit: "ms of CPU", value: .cpu_ms, p50_ms}' "$work/json"
}

# It has a job that is done: raft-status lists it, and raft-once finds it not due.
trips_cluster() { # MILLISECONDS
	with_rtt "$1" far_cluster
	raft-once name -- true
}

# All members, with the leader first or last.
endpoints() { # leader|follower
	first=$(raft-status --leader)
	first=${first#*://}
	rest=$(echo "$RAFT_ENDPOINTS" | tr , '\n' | grep -vxF "$first" | paste -sd ,)
	case $1 in
	leader) echo "$first,$rest" ;;
	follower) echo "$rest,$first" ;;
	esac
}

least_ms() { # ENDPOINTS COMMAND [ARG...]
	list=$1
	shift
	echo "it $*" | RAFT_ENDPOINTS=$list python3 "$here/timed.py" 4 >"$work/json"
	jq .least_ms "$work/json"
}

# Of one more run, as strace takes time.
tcp_connections() { # ENDPOINTS COMMAND [ARG...]
	list=$1
	shift
	echo "it strace -f --seccomp-bpf -e trace=connect -o $work/calls $*" |
		RAFT_ENDPOINTS=$list python3 "$here/timed.py" 1 >/dev/null
	grep -c 'sa_family=AF_INET' "$work/calls"
}

# Round trips are the least wall time, less that in a cluster without delay,
# divided by the time of a round trip. So those between members count, too.
trips() { # MILLISECONDS COMMAND [ARG...]
	trip_ms=$1
	shift
	case $row in
	old-*) PATH=$OLD:$PATH ;;
	esac
	trips_cluster 0
	for role in follower leader; do
		least_ms "$(endpoints "$role")" "$@" >"$work/near-$role"
	done
	end_own
	trips_cluster "$trip_ms"
	for role in follower leader; do
		order=$(endpoints "$role")
		far=$(least_ms "$order" "$@")
		count=$(tcp_connections "$order" "$@")
		print_value "$row-$role" 'round trips' \
			"$(quotient "$far - $(cat "$work/near-$role")" "$trip_ms")"
		print_value "$row-$role-ms" ms "$far"
		print_value "$row-$role-tcp" connections "$count"
	done
}

# The same for the commands of local.py, on the host of a follower: they reach
# that member where it listens, without delay.
local_trips() { # MILLISECONDS local_raftkit|local_etcd
	for ms in 0 "$1"; do
		with_rtt "$ms" "$2" >"$work/ms-$ms"
		end_own
	done
	paste "$work/ms-0" "$work/ms-$1" | while read -r name near _ far; do
		print_value "$row-$name" 'round trips' "$(quotient "$far - $near" "$1")"
	done
}

local_raftkit() {
	case $row in
	old-*) PATH=$OLD:$PATH ;;
	esac
	far_cluster
	order=$(endpoints follower)
	follower=${order%%,*}
	own=127.0.0.1:$((${follower#*:} + behind))
	sleep 3 # A follower commits by itself only under a steady leader.
	RAFT_ENDPOINTS=$own,${order#*,} python3 "$here/local.py" raftkit "https://$own"
}

local_etcd() {
	etcd_cluster
	etcd_roles
	ETCDCTL_ENDPOINTS=$(etcd_url $((behind + member))) ETCDCTL_CACERT=$RAFT_TLS/ca.pem \
		ETCDCTL_CERT=$RAFT_TLS/cert.pem ETCDCTL_KEY=$RAFT_TLS/key.pem \
		python3 "$here/local.py" etcd
}
