#!/usr/bin/env bats
#
# links.bats - members and clients behind narrow links; see hosts.bash
#
# The first word of a name selects the test. Only those with `quick-' pass on a busy
# machine: the others have the default timeouts. A word that ends in -5 or -7 has so
# many voters.
# shellcheck disable=SC2034 # hosts.bash reads the settings.

load ../../programs/helpers
load ../../programs/repair
load hosts

# What a follower receives in a second without any entry.
IDLE_BYTES=8000

setup() {
	unshare --net ip tuntap add mode tap 2>/dev/null ||
		skip 'this needs network namespaces and TAP devices'
	cd "$BATS_TEST_TMPDIR" || return
	[[ $BATS_TEST_DESCRIPTION == quick-* ]] || unset RAFT_TIMEOUT
	PATIENCE=${PATIENCE:-240}
	[[ ! $BATS_TEST_DESCRIPTION =~ ^[a-z]*-([57]): ]] || VOTERS=${BASH_REMATCH[1]}
	hosts_start
}

teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 15 ./*.trace || true
	hosts_stop
}

# The worst link that must work.
worst() { # HOST
	narrow "$1" 256 2000 300 1
}

# Append lines, and add them to the file `all'.
append() { # HOST COUNT [OPTION...]
	random_lines "$2" | tee -a all >lines
	on "$1" timeout "$PATIENCE" raft-append --print=none "${@:3}" <lines
}

append_largest() { # HOST
	head -c $((3 << 18)) /dev/urandom | base64 -w $((1 << 20)) | tee -a all >lines
	on "$1" timeout "$PATIENCE" raft-append --print=none <lines
}

has_all() { # ID
	raft-dump --raw "$1" | cmp - all
}

gets_all() { # ID
	wait_for is_level "$1"
	wait_for has_all "$1"
}

# Member 3 is down, and lacks so many lines, which it will get from that source.
leave_behind() { # log|snapshot COUNT [OPTION...]
	members_start --trailing-entries=0 --snapshot-logs-since-last=0 "${@:3}"
	member_kill 3
	append 0 "$2"
	gets_all 1
	[ "$1" = log ] || compact 1 2
}

catches_up() { # log|snapshot
	member_start 3
	gets_all 3
	if [ "$1" = log ]; then
		fails grep 'needs the snapshot' 1.trace
	else
		grep 'needs the snapshot' 1.trace
	fi
}

# A frame of 1514 bytes carries 1448.
is_sent_once() { # BYTES DATA-BYTES [SECONDS-OF-HEARTBEATS]
	local needed=$(($2 * 1514 / 1448 + ${3:-0} * IDLE_BYTES))
	echo "# $1 bytes for $2 of data: $(($1 * 100 / needed)) % of the necessary ones" >&3
	(($1 >= $2 && $1 * 10 <= needed * 11))
}

catches_up_once() { # log|snapshot
	local began=$SECONDS
	catches_up "$1"
	is_sent_once "$(bytes_to 3)" "$(history_bytes 1)" $((SECONDS - began))
}

has_received() { # HOST BYTES
	[ "$(bytes_to "$1")" -ge "$2" ]
}

has_sent() { # HOST BYTES
	[ "$(bytes_from "$1")" -ge "$2" ]
}

# Run COMMAND while HOST holds a lock. The lock must last, and so must the term.
harms_nothing() { # HOST COMMAND [ARG...]
	local holder term
	term=$(number_of 1 term)
	spawn "$1" raft-lock name -- sh -c 'touch held; while [ -e held ]; do sleep 0.5; done'
	holder=$!
	wait_for test -e held
	"${@:2}"
	rm held
	wait "$holder"
	[ "$(number_of 1 term)" -eq "$term" ]
	raises_no_alarm ./*.trace
}

bulk_load() { # HOST COUNT
	append "$@"
	wait_for is_level 2
	wait_for is_level 3
}

# ---- everything finishes ----

@test "appends: a majority that needs the worst link commits" {
	members_start
	worst 3
	member_kill 2
	append 0 3000
	gets_all 3
}

@test "largest: a majority that needs the worst link commits the largest entry" {
	members_start
	worst 3
	member_kill 2
	append_largest 0
	append 0 1
	gets_all 3
}

@test "log: a member on the worst link catches up from the log" {
	leave_behind log 5000
	worst 3
	catches_up log
}

@test "snapshot: a member on the worst link catches up from a snapshot" {
	leave_behind snapshot 5000
	worst 3
	catches_up snapshot
}

@test "join: a new member on the worst link becomes a voter" {
	members_start --trailing-entries=0
	append 0 3000
	compact 1 2 3
	worst 4
	member_start 4
	on 0 raft-status --wait=voter=4 -t "${PATIENCE}s"
	gets_all 4
}

@test "witness: a witness on the worst link stands in for a member" {
	options[3]=--witness
	members_start
	worst 3
	member_kill 2
	append 0 3000
	member_start 2
	gets_all 2
}

@test "relay: a witness on the worst link relays a long read" {
	options[3]=--witness
	members_start
	append 0 3000
	worst 3
	curl_on 3 -S -m "$PATIENCE" 'https://10.9.0.3:7400/v1/log?limit=3000' >reply
	jq -r .data reply | cmp - all
}

@test "forward: a follower on the worst link forwards a large request" {
	members_start
	worst 3
	random_lines 4000 >all
	curl_on 3 --no-fail --fail-with-body -m "$PATIENCE" --data-binary @all \
		'https://10.9.0.3:7400/v1/log?split=lines'
	gets_all 3
}

@test "repair-history: a member on the worst link repairs its history" {
	members_start --trailing-entries=0 --scrub=5s
	append 0 5000
	gets_all 3
	compact 3
	worst 3
	spoil "$(sed -n 30p all)" 3/machine/history.ndjson
	wait_for grep 'is mended' 3.trace
	gets_all 3
}

@test "repair-log: a member on the worst link repairs its log" {
	members_start
	append 0 3000
	gets_all 3
	append 0 1
	gets_all 3
	member_kill 3
	spoil "$(sed -n 30p all)" 3/machine/history.ndjson 3/log/*.seg
	run -9 raft-dump --check 3
	worst 3
	member_start 3
	gets_all 3
}

@test "backup: a client on the worst link saves a backup" {
	members_start
	append 0 5000
	worst 4
	on 4 timeout "$PATIENCE" raft-snapshot save -o backup
	raft-snapshot extract backup | jq -r 'select(.type == "data").data' | cmp - all
}

@test "file: a client on the worst link appends a file" {
	members_start
	worst 4
	append 4 10000
	gets_all 1
}

@test "file-largest: a client on the worst link appends the largest entry" {
	members_start
	worst 4
	append_largest 4
	gets_all 1
}

@test "slow-disk: a distant follower that syncs once a second gets large appends" {
	members_start
	narrow 3 100000 100 30
	spawn 3 strace -f -o /dev/null -p "${members[3]}" -e trace=fdatasync \
		-e inject=fdatasync:delay_enter=1000000 2>strace.trace
	wait_for grep attached strace.trace
	append 0 30000
	PATIENCE=40 gets_all 3
}

@test "start: a cluster with a member on the worst link begins, and is healthy" {
	worst 3
	members_start
}

@test "failover: a leader is elected with a vote over the worst link" {
	members_start
	worst 3
	member_kill 1
	append 0 1 -t 60s
}

# ---- time limits ----

@test "limit: a user's -t ends an upload that still moves" {
	members_start
	narrow 4 256
	random_lines 9000 >lines
	run -6 on 4 timeout 5 raft-append -1 -t 3s <lines
}

@test "dead-client: a client gives up when its link dies during an upload" {
	local client status=0
	members_start
	narrow 4 256
	random_lines 9000 >lines
	spawn 4 timeout 60 raft-append -1 <lines
	client=$!
	wait_for has_sent 4 50000
	cut_link 4
	SECONDS=0
	wait "$client" || status=$?
	[ "$status" -eq 6 ]
	[ "$SECONDS" -le 12 ]
}

# Reset each connection to HOST before it has carried the largest entry.
reset_long_connections() { # HOST
	on "$1" nft -f - <<-END
		add table ip t
		add chain ip t c { type filter hook input priority 0; }
		add rule ip t c meta length > 1200 ct original bytes > 200000 reject with tcp reset
	END
}

@test "futile-write: a writer gives up if its entry moves, but never arrives" {
	members_start
	narrow 3 1000 500 30
	member_kill 2
	reset_long_connections 3
	PATIENCE=60 run -6 append_largest 0
}

@test "futile-read: so does a reader that waits for such an entry" {
	members_start
	narrow 3 1000 500 30
	reset_long_connections 3
	append_largest 0
	for id in 1 2; do on 4 ip route add unreachable "10.9.0.$id"; done
	run -5 on 4 timeout 90 raft-dump -e 10.9.0.3:7400
}

# After 15 s, TCP alone would wait about as long again.
@test "dead-member: a transfer goes on soon after its link was dead" {
	leave_behind log 10000
	narrow 3 2000
	member_start 3
	wait_for has_received 3 300000
	cut_link 3
	sleep 15
	mend_link 3
	PATIENCE=6 wait_for has_received 3 $(($(bytes_to 3) + 200000))
	gets_all 3
}

@test "dead-leader: a leader whose link dies during a bulk load is replaced soon" {
	members_start
	narrow 1 2000
	random_lines 10000 >lines
	spawn 1 raft-append --print=none <lines
	wait_for has_sent 1 500000
	cut_link 1
	on 0 raft-append -e 10.9.0.2:7400,10.9.0.3:7400 -t 5s next
}

# ---- nothing is sent twice ----

@test "quick-log: at 5 Mbit/s, the log is sent once" {
	leave_behind log 25000 "$STEADY"
	narrow 3 5000 1000
	catches_up_once log
}

@test "quick-snapshot: at 512 kbit/s, a snapshot is sent once" {
	leave_behind snapshot 5000 "$STEADY"
	narrow 3 512 2000
	catches_up_once snapshot
}

@test "quick-file: at 1 Mbit/s, a client sends a file once" {
	members_start "$STEADY"
	narrow 4 1000 2000
	append 4 12000
	gets_all 1
	is_sent_once "$(bytes_from 4)" "$(wc -c <lines)"
}

@test "once-256k: at 256 kbit/s with a long queue, the log is sent once" {
	leave_behind log 3000
	narrow 3 256 2000 300
	catches_up_once log
}

@test "once-10m: at 10 Mbit/s with a short queue, the log is sent once" {
	leave_behind log 40000
	narrow 3 10000 100 30
	catches_up_once log
}

@test "once-far: at 10 Mbit/s and 300 ms, a snapshot is sent once" {
	leave_behind snapshot 40000
	narrow 3 10000 300 300
	catches_up_once snapshot
}

@test "once-live: a bulk load is sent once to a follower that was level" {
	members_start
	narrow 3 2000 1000 30
	SECONDS=0
	append 0 15000
	gets_all 3
	is_sent_once "$(bytes_to 3)" "$(history_bytes 1)" "$SECONDS"
}

@test "once-part: a member that has a fifth of a snapshot gets only the rest" {
	local had
	members_start --trailing-entries=0
	append 0 6000
	gets_all 3
	compact 3
	had=$(history_bytes 3)
	member_kill 3
	append 0 24000
	compact 1 2
	narrow 3 10000
	SECONDS=0
	catches_up snapshot
	is_sent_once "$(bytes_to 3)" $(($(history_bytes 1) - had)) "$SECONDS"
}

@test "once-client: a client sends the largest entry once" {
	members_start
	narrow 4 1000 1000 30
	append_largest 4
	is_sent_once "$(bytes_from 4)" $((1 << 20))
}

# ---- a full link harms nothing else ----

@test "full-follower: a bulk load costs a narrow follower's host no lock" {
	members_start
	narrow 3 1000 2000 30
	harms_nothing 3 bulk_load 0 12000
}

@test "full-leader: a bulk load on a narrow leader causes no election, and costs no lock" {
	narrow 1 2000 2000 30
	members_start
	harms_nothing 0 bulk_load 1 12000
}

@test "full-sudden: nor does it if the link was fast until then" {
	members_start
	narrow 1 2000 2000 30
	harms_nothing 0 bulk_load 1 12000
}

@test "full-least: nor does it if the leader has only 256 kbit/s" {
	members_start
	narrow 1 256 2000 30
	harms_nothing 0 bulk_load 1 1500
}

@test "full-all: nor does it if all members are narrow" {
	for host in 1 2 3; do narrow "$host" 2000 2000 30; done
	members_start
	harms_nothing 3 bulk_load 0 12000
}

@test "full-snapshot: nor does a snapshot from a narrow leader" {
	leave_behind snapshot 12000
	narrow 1 1000 2000 30
	harms_nothing 0 catches_up snapshot
}

@test "full-backup: nor does a backup from a narrow leader" {
	members_start
	append 0 12000
	narrow 1 1000 2000 30
	harms_nothing 0 on 0 raft-snapshot save -e 10.9.0.1:7400 -o backup
}

@test "full-client: nor does an upload from the narrow host that holds the lock" {
	members_start
	narrow 4 512 2000 30
	harms_nothing 4 bulk_load 4 12000
}

@test "majority: the majority does not wait for a narrow follower" {
	members_start
	narrow 3 256 2000
	append 0 50000
	append 0 100 -w 1
	[ "$(bytes_to 3)" -lt $(($(history_bytes 1) / 20)) ]
}

# ---- more members, and links that are idle, shared or far ----

# Probes repeat after SECONDS.
is_quiet() { # SECONDS
	local bytes
	members_start
	append 0 1
	sleep 5
	bytes=$(traffic_of 2 "$1")
	echo "# an idle follower among ${VOTERS:-3}: $bytes bytes a second" >&3
	((bytes <= 8000))
}

@test "idle: an idle follower costs at most 8 kB/s" {
	is_quiet 60
}

@test "idle-7: so it does among seven" {
	is_quiet 75
}

# Run COMMAND while each of HOSTS holds a lock.
keeps_locks() { # HOSTS COMMAND [ARG...]
	local host holders=()
	for host in $1; do
		spawn "$host" raft-lock ${TTL:+"--ttl=$TTL"} "lock$host" -- \
			sh -c "touch $host.held; while [ -e $host.held ]; do sleep 0.5; done"
		holders+=("$!")
		PATIENCE=30 wait_for test -e "$host.held"
	done
	"${@:2}"
	rm ./*.held
	for host in "${holders[@]}"; do wait "$host"; done
}

load_all() { # HOST COUNT
	local id
	append "$@"
	for id in $(voters); do gets_all "$id"; done
}

two_sites() { # HOST...
	COMPRESSION=on members_start
	narrow "$1" 256 1000 30
	site "$@"
	keeps_locks "$(voters)" load_all 0 1500
}

@test "sites-5: a bulk load costs no lock with two voters beyond 256 kbit/s" {
	two_sites 4 5
}

@test "sites-7: nor does it with three" {
	two_sites 5 6 7
}

@test "leader-5: nor does it if the leader of five has only 256 kbit/s" {
	COMPRESSION=on members_start
	narrow 1 256 1000 30
	keeps_locks '2 3 4 5' load_all 1 1500
}

# These four may elect another leader, and locks may be lost: see raftkit-limits(7).
@test "most-7: a bulk load finishes and loses no entry with a majority beyond 256 kbit/s" {
	COMPRESSION=on members_start
	narrow 4 256 1000 30
	site 4 5 6 7
	load_all 0 1500
}

has_downloads() { # COUNT
	[ "$(on 3 ss -Htn state established '( sport = :5001 )' | wc -l)" -eq "$1" ]
}

# etcd needs 20 s.
@test "shared: beside two downloads that fill the queue, a follower gets its share" {
	COMPRESSION=on members_start
	narrow 3 10000 600 20
	spawn 3 python3 -c 'import socketserver
class Drain(socketserver.BaseRequestHandler):
    def handle(self):
        while self.request.recv(1 << 16): pass
socketserver.ThreadingTCPServer(("10.9.0.3", 5001), Drain).serve_forever()'
	for _ in 1 2; do
		spawn 0 bash -c 'until exec 5>/dev/tcp/10.9.0.3/5001; do sleep 0.1; done
			exec cat /dev/zero >&5' 2>/dev/null
	done
	wait_for has_downloads 2
	sleep 8
	SECONDS=0
	append 0 20000
	PATIENCE=60 wait_for is_level 3
	echo "# level after $SECONDS s" >&3
	gets_all 3
}

fail_over() {
	kill -STOP "${members[1]}"
	on 0 raft-append -e 10.9.0.2:7400,10.9.0.3:7400 -t 60s --print=none next
	sleep 20
}

@test "far: at 300 ms, locks of 20 s outlast a leader that hangs" {
	for host in 1 2 3; do narrow "$host" 10000 100 150; done
	members_start
	TTL=20s keeps_locks '2 3' fail_over
}

@test "forgotten: a stream that a witness relays ends if its connection is forgotten" {
	local reader status=0
	options[3]=--witness
	members_start
	append 0 1
	curl_on 3 -N -m 60 -o stream 'https://10.9.0.3:7400/v1/log?from=1&follow=1' 3>&- &
	reader=$!
	wait_for test -s stream
	on 3 nft 'add table ip t; add chain ip t c { type filter hook input priority 0; }'
	on 3 ss -Htn state established '( dport = :7400 )' |
		awk '$4 !~ /^10.9.0.3:/ { sub(/.*:/, "", $3); print "add rule ip t c tcp dport", $3, "drop" }' |
		on 3 nft -f -
	wait "$reader" || status=$?
	[ "$status" -eq 18 ]
}

@test "again: a leader whose port closes gives way just as soon each time" {
	members_start
	on 1 nft 'add table ip t; add chain ip t c { type filter hook input priority 0; }'
	for _ in 1 2 3 4 5; do
		on 1 nft add rule ip t c iif eth0 tcp dport 7400 drop
		on 2 raft-append -e 10.9.0.2:7400 -t 15s --print=none next
		on 1 nft flush chain ip t c
		lead 1
	done
}

# ---- compression, and the rate ----

shows_rate() {
	[[ $(on 0 raft-status -v 2>&1) == *'member 3 is catching up at '*B/s* ]]
}

@test "quick-compressed: a narrow link carries fewer bytes than the log has" {
	COMPRESSION=on
	leave_behind log 5000 "$STEADY" --heartbeat-interval=1s
	narrow 3 512 2000
	catches_up log
	[ "$(bytes_to 3)" -lt "$(history_bytes 1)" ]
}

@test "quick-plain: not if the follower has turned compression off" {
	COMPRESSION=on leave_behind log 3000 "$STEADY" --heartbeat-interval=1s
	narrow 3 1000 2000
	COMPRESSION=off catches_up log
	[ "$(bytes_to 3)" -gt "$(history_bytes 1)" ]
}

# The transfer would outlast the test.
@test "quick-rate: raft-status -v says how fast a member is catching up" {
	leave_behind log 20000 "$STEADY"
	narrow 3 256 2000
	member_start 3
	wait_for shows_rate
}

# ---- the last release ----

@test "released: a follower of the last release gets compressed entries" {
	COMPRESSION=on
	programs[3]=$(sh "$BATS_TEST_DIRNAME/../released/build.sh")
	leave_behind log 5000 "$STEADY" --heartbeat-interval=1s
	narrow 3 512 2000
	catches_up log
	[ "$(bytes_to 3)" -lt "$(history_bytes 1)" ]
}
