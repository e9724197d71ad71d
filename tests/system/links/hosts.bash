# hosts.bash - members with certificates, on hosts whose links can be narrow
#
# Hosts 1 to 4 are network namespaces with the addresses 10.9.0.HOST; with VOTERS=5, hosts
# 1 to 6. Host 0 has their switch, and is where most clients run. Files are in the current
# directory: member ID has the directory ID, and ID.trace. By hand, as root, after
# `make links':
#
#	PATH=OTHER-TREE/build/plain/bin:$PATH	# the programs to try
#	. tests/system/links/hosts.bash
#	cd "$(mktemp -d)"; trap hosts_stop EXIT
#	hosts_start; members_start
#	narrow 3 2000 1000 300 1
#	random_lines 5000 | on 0 raft-append --print=none
#	time until is_level 3; do sleep 0.5; done; bytes_to 3
#
# Or run tests with them: make check-links LINKS='log join' RAFTKIT_BIN=DIRECTORY
# The defaults are CONGESTION=cubic and COMPRESSION=off. programs[ID]=DIRECTORY gives one
# member another raft-node, options[ID] more options, machines[ID] a program to serve, and
# wrappers[ID] a command that runs it. With NAMED=1 members know each other as hostID.test.

. "${BASH_SOURCE[0]%/*}/../../programs/repeat.bash"

cable=$(realpath -m "${RAFTKIT_TESTS:-${BASH_SOURCE[0]%/*}/../../../build/plain/tests}")/link-cable
declare -ga hosts=() members=() programs=() options=() machines=() wrappers=() started=()

on() { # HOST COMMAND [ARG...]
	nsenter -n -t "${hosts[$1]}" "${@:2}"
}

# Start COMMAND in the background, until hosts_stop; $! is its pid.
spawn() { # HOST COMMAND [ARG...]
	nsenter -n -t "${hosts[$1]}" "${@:2}" <&0 3>&- &
	started+=("$!")
}

voters() {
	seq "${VOTERS:-3}"
}

hosts_start() {
	local host last=$((${VOTERS:-3} + 1))
	export RAFT_TLS=$PWD/tls RAFT_CONFIG=/dev/null RAFT_SOCKET_DIR=
	RAFT_ENDPOINTS=$(voters | sed 's/.*/10.9.0.&:7400/' | paste -sd ,)
	export RAFT_ENDPOINTS
	raft-cert new -q tls
	for ((host = 0; host <= last; host++)); do
		unshare --net sleep 3600 3>&- &
		hosts[host]=$!
		started+=("$!")
		while [ "/proc/$!/ns/net" -ef /proc/self/ns/net ]; do sleep 0.02; done
	done
	on 0 ip link add name eth0 address 02:00:00:00:00:01 type bridge
	set_address 0 10.9.0.254
	for ((host = 1; host <= last; host++)); do
		on 0 ip link add name "to$host" up master eth0 \
			type veth peer name eth0 netns "${hosts[host]}"
		set_address "$host" "10.9.0.$host"
		raft-cert member tls "$host" "10.9.0.$host" "host$host.test" >/dev/null
	done
}

set_address() { # HOST ADDRESS
	on "$1" ip -batch - <<-END
		link set lo up
		link set eth0 up
		address add $2/24 dev eth0 noprefixroute
		route add 10.9.0.0/24 dev eth0 congctl ${CONGESTION:-cubic}
	END
}

# The newest first: a member cannot end while strace delays it.
hosts_stop() {
	local pid running
	running=" $(jobs -p | paste -sd ' ') "
	for pid in $(printf '%s\n' "${started[@]}" | tac); do
		[[ $running != *" $pid "* ]] || end_process "$pid"
	done
} 2>/dev/null

end_process() { # PID
	kill -9 "$1" || true
	wait "$1" || true
} 2>/dev/null

# Limit both directions of a host's link, once. Its connections stay open.
narrow() { # HOST KBIT/S [QUEUE-MS [ROUND-TRIP-MS [LOSS-PERCENT]]]
	on 0 ip -batch - <<-END
		link add name modem$1 up type bridge
		tuntap add name near$1 mode tap
		tuntap add name far$1 mode tap
		link set near$1 up txqueuelen 10000 master modem$1
		link set far$1 up txqueuelen 10000 master eth0
	END
	spawn 0 "$cable" "near$1" "far$1" "$2" "${3:-100}" "${4:-0}" "${5:-0}"
	while [[ $(on 0 bridge link) == *disabled* ]]; do
		kill -0 "$!" || return
		sleep 0.1
	done
	on 0 ip link set "to$1" master "modem$1"
}

# Move other hosts behind the narrow link of HOST, to one fast network with it.
site() { # HOST OTHER...
	local other
	for other in "${@:2}"; do
		on 0 ip link set "to$other" master "modem$1"
	done
}

# Drop all frames of a narrow link, and tell nobody.
cut_link() { # HOST
	on 0 ip link set "far$1" nomaster
}

mend_link() { # HOST
	on 0 ip link set "far$1" master eth0
}

# The bytes that have passed a narrow link, with all headers.
bytes_to() { # HOST
	bytes_at "near$1"
}

bytes_from() { # HOST
	bytes_at "far$1"
}

bytes_at() { # DEVICE
	awk -v name="$1:" '$1 == name { print $2 }' "/proc/${hosts[0]}/net/dev"
}

# The bytes a second that HOST receives and sends, with all headers.
traffic_of() { # HOST SECONDS
	local before
	before=$(bytes_through "to$1")
	sleep "$2"
	echo $((($(bytes_through "to$1") - before) / $2))
}

bytes_through() { # DEVICE
	awk -v name="$1:" '$1 == name { printf "%.0f\n", $2 + $10 }' "/proc/${hosts[0]}/net/dev"
}

address_of() { # ID
	if [ -n "${NAMED-}" ]; then echo "host$1.test:7400"; else echo "10.9.0.$1:7400"; fi
}

# The voters are the first members, and the next member joins them.
member_start() { # ID
	local node=${programs[$1]:+${programs[$1]}/}raft-node words id
	words=--members=$(for id in $(voters); do echo "$id=$(address_of "$id")"; done | paste -sd ,)
	[ "$1" -le "${VOTERS:-3}" ] || words=--join=$(address_of 1)
	[ "${COMPRESSION:-off}" != off ] || words+=' --compression=off'
	# shellcheck disable=SC2086 # Options are words.
	spawn "$1" ${wrappers[$1]-} "$node" serve -D "$1" --id="$1" -l "10.9.0.$1:7400" \
		--require-tls --tls="tls/member-$1" $words ${options[$1]-} \
		${machines[$1]:+-- ${machines[$1]}} &>>"$1.trace"
	members[$1]=$!
}

member_kill() { # ID
	end_process "${members[$1]}"
}

# Start the voters, of which the first leads, or $LEADER.
members_start() { # [OPTION...]
	local id
	for id in $(seq $((${VOTERS:-3} + 1))); do options[id]+=" $*"; done
	for id in $(voters); do member_start "$id"; done
	lead "${LEADER:-1}"
}

lead() { # ID
	local said
	on 0 raft-status --wait=healthy -t 120s >/dev/null || return
	# The default of -t may run out (4, 5).
	said=$(repeat_after 4,5,6,7 on 0 raft-member transfer "$1") || return
	[[ $said == *" -> $1" ]]
}

# curl on a host, with the certificates.
curl_on() { # HOST ARG...
	on "$1" curl -fs -m 30 --cacert tls/ca.pem --cert tls/cert.pem --key tls/key.pem "${@:2}"
}

# A number in a member's status. The request does not use its link.
number_of() { # ID FIELD
	[[ $(curl_on "$1" "https://10.9.0.$1:7400/v1/status") =~ \"$2\":([0-9]+) ]] || return
	echo "${BASH_REMATCH[1]}"
}

# The size of a member's entries, in the form in which members send them.
history_bytes() { # ID
	stat -c %s "$1/machine/history.ndjson"
}

# Whether a member has applied all that member 1 has committed.
is_level() { # ID
	[ "$(number_of "$1" applied)" -ge "$(number_of 1 commit)" ]
} 2>/dev/null

# With --trailing-entries=0, a member that lacks entries then needs a snapshot.
compact() { # ID...
	local id
	for id; do
		on "$id" raft-snapshot take -e "10.9.0.$id:7400" >/dev/null || return
	done
}

# Lines of 100 bytes; members send about 230 for each.
random_lines() { # COUNT
	head -c $(($1 * 75)) /dev/urandom | base64 -w 100
}
