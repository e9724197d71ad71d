# faults.bash - the ways in which host 1 fails
#
# fault_NAME begins a fault, which then stays, and says what the verdict must be.
# before_NAME, if there is one, runs before the members start. Every mount is in the
# test's own namespace, and so ends with its last process.
# shellcheck disable=SC2034 # hosts.bash and points.bash read the settings.

# Whether the cluster still tolerates the failure of another host: `lost', `kept', or
# `unsure' if member 1 is only slow. A verdict that is not OK must match CAUSE.
tolerance_is() { # lost|kept|unsure [CAUSE]
	TOLERANCE=$1 CAUSE=${2-}
}

# A part of a verdict that names member 1, and then one of these causes.
of_member() { # REGEX
	printf '%s' "(member|witness) 1\\b[^;]*($1)"
}

BEHIND='behind|lagging'
NO_ANSWER='refused|timed out|no answer|no route|unreachable|reset|closed'
UNREACHED="cannot reach member 1|$(of_member "$NO_ANSWER")"

# ---- network ----

firewall() { # HOST input|output RULE
	on "$1" nft -f - <<-END
		add table ip fault
		add chain ip fault $2 { type filter hook $2 priority 0; }
		add rule ip fault $2 $3
	END
}

# Drop packets where they arrive. TCP would notice if its own kernel dropped them.
vanish() { # MATCH
	local host
	for host in 0 1 2 3; do
		firewall "$host" input "iif eth0 $1 drop"
	done
}

fault_inward() {
	firewall 1 input 'iif eth0 tcp dport 7400 drop'
	tolerance_is lost "$UNREACHED"
}

# As ufw does it: open connections stay.
before_inward-new() {
	firewall 1 input 'ct state established accept'
}

fault_inward-new() {
	fault_inward
}

fault_outward() {
	firewall 1 output 'oif eth0 tcp dport 7400 drop'
	tolerance_is lost "$(of_member 'cannot reach members 2, 3')"
}

# Member 2 has data, and leads unless member 1 does.
fault_toward() {
	firewall 1 output 'ip daddr 10.9.0.2 tcp dport 7400 drop'
	tolerance_is lost "$(of_member 'cannot reach member 2')"
}

fault_mtu() {
	vanish 'ip saddr 10.9.0.1 meta length > 1400'
	vanish 'ip daddr 10.9.0.1 meta length > 1400'
	tolerance_is lost "$UNREACHED|$(of_member stalled)"
}

fault_loss() {
	narrow 1 100000 100 0 30
	# Chance decides when such a leader is replaced: see raftkit-limits(7).
	[ "$LEADER" -ne 1 ] || RESUMED=$((45 * SCALE)) NOTICED=$((60 * SCALE)) CALM=$((90 * SCALE))
	tolerance_is unsure "$UNREACHED|$(of_member "stalled|$BEHIND|cannot reach")"
}

# Rate and queue are times, too: they decide whether a probe is late.
fault_narrow() {
	narrow 1 $((64 / SCALE)) $((1000 * SCALE))
	tolerance_is unsure "$UNREACHED|$(of_member "stalled|$BEHIND|catching up")"
}

# The packets of all open connections vanish. New connections work at once.
fault_forget() {
	local open
	open=$(on 1 ss -Htn4 state established |
		awk '{ print $3 " . " $4; print $4 " . " $3 }' | sed 's/:/ . /g' | sort -u | paste -sd ,)
	vanish "ip saddr . tcp sport . ip daddr . tcp dport { $open }"
	tolerance_is kept
}

# The host's own connections come from the new address, so that they survive. Otherwise an
# election could hide the fault.
before_address() {
	on 1 ip address add 10.9.0.11/16 dev eth0 noprefixroute
	on 1 ip route replace 10.9.0.0/24 dev eth0 src 10.9.0.11
}

fault_address() {
	on 1 ip address del 10.9.0.1/24 dev eth0
	tolerance_is lost "$UNREACHED"
}

# ---- names ----

name_server() { # HOST ADDRESS
	spawn "$1" python3 "${BASH_SOURCE[0]%/*}/names.py" "$2"
	wait_for is_serving_names "$1"
	echo "nameserver $2" >>resolv.conf
}

is_serving_names() { # HOST
	[ -n "$(on "$1" ss -Hlun 'sport = :53')" ]
}

# Clients know the addresses, as a new process could resolve no name.
before_dns-only() {
	NAMED=1
	name_server 1 10.9.0.1
	mount --bind resolv.conf /etc/resolv.conf
}

fault_dns-only() {
	on 0 ip link set to1 nomaster
	member_kill 1
	tolerance_is lost "$UNREACHED|$(of_member 'resolve|name')"
}

before_dns-first() {
	before_dns-only
	name_server 0 10.9.0.254
	RAFT_ENDPOINTS=$(address_of 1),$(address_of 2),$(address_of 3)
}

fault_dns-first() {
	fault_dns-only
}

# ---- disk ----

before_full() {
	mkdir 1
	mount -t tmpfs -o size=256m,mode=700 disk 1
}

# The log has a reserve of 8 MiB, which large entries use up.
fault_full() {
	fill_disk
	yes "$(printf %010000d 0)" | head -n 1200 >lines
	spawn 0 raft-append -k bulk -w 50 --print=none <lines 2>bulk.trace
	tolerance_is lost "$(of_member 'disk|space')"
}

fill_disk() {
	mount -o "remount,size=$(($(df -k --output=used 1 | tail -n 1) + 1024))k" 1
	fails cp /dev/zero 1/fill 2>/dev/null
}

# Unlike a frozen file system, this ends with the test, however that ends.
delay_syncs() { # DURATION
	echo "${members[1]}" >1.pid
	RAFT_CLUSTER_DIR=$PWD break_disk 1 "delay_enter=$1" fdatasync,fsync
	started+=("$TRACER")
}

fault_hung() {
	delay_syncs 3600s
	tolerance_is lost "$(of_member 'disk hangs')"
}

# A tmpfs cannot become read-only while a file is open for writing.
before_read-only() {
	mkdir 1
	truncate -s 512M disk
	mkfs.ext4 -q disk
	mount -o loop,errors=remount-ro disk 1
	rmdir 1/lost+found
}

# As after an error of the file system. The member may exit.
fault_read-only() {
	mount -o remount,abort 1
	fails touch 1/probe 2>/dev/null
	tolerance_is lost "$(of_member 'disk|read-only|refused')"
}

fault_slow() {
	delay_syncs 1s
	tolerance_is unsure "$(of_member "disk|$BEHIND")"
}

# ---- process ----

fault_frozen() {
	kill -STOP "${members[1]}"
	tolerance_is lost "$UNREACHED"
}

# It is down for two seconds, as under systemd, and then runs for three.
fault_restarts() {
	cat >restart <<-END
		while sleep $((2 * SCALE)); do timeout --foreground -s KILL $((3 * SCALE)) "\$@"; done
	END
	member_kill 1
	wrappers[1]='sh restart'
	member_start 1
	tolerance_is lost "$UNREACHED|$(of_member restart)"
}

# It keeps the descriptors that it has, but gets no new one even if it closes some.
fault_descriptors() {
	prlimit --pid "${members[1]}" --nofile=3:3
	tolerance_is lost "$UNREACHED|$(of_member 'descriptors|open files')"
}

before_machine() {
	local id
	cat >machine <<-'END'
		while read -r _ && [ ! -e "$1" ]; do echo ok; done
	END
	for id in 1 2 3; do
		[[ ${options[id]-} == *--witness* ]] || machines[id]="sh $PWD/machine $PWD/$id.broken"
	done
}

fault_machine() {
	touch 1.broken
	tolerance_is lost "$(of_member 'machine|program')"
}

# ---- identity ----

# No member has the authority's key, so nobody renews the certificate.
before_certificate() {
	rm -r tls/member-1
	raft-cert member --for=$((20 * SCALE))s tls 1 10.9.0.1 >/dev/null
	expiry=$((SECONDS + 20 * SCALE + 1))
}

fault_certificate() {
	sleep_until "$expiry"
	tolerance_is lost "$(of_member certificate)"
}

before_clock() {
	ln -s 0 days
	wrappers[1]="env SKEWED_DAYS=$PWD/days LD_PRELOAD=$RAFTKIT_TESTS/skewed.so"
}

# By that clock, all certificates have expired.
fault_clock() {
	ln -sfn 366 days
	tolerance_is lost "$(of_member 'clock|certificate')"
}

# As a snapshot of the host would have it.
copy_member() { # DIRECTORY
	kill -STOP "${members[1]}"
	cp -a 1 "$1"
	kill -CONT "${members[1]}"
}

# The clone is most harmful while its log is complete. So the cluster is idle meanwhile.
fault_clone() {
	sleep 2
	copy_member 4
	# shellcheck disable=SC2086 # Options are words.
	spawn 4 raft-node serve -D 4 --id=1 -l 10.9.0.4:7400 --advertise=10.9.0.1:7400 \
		--join=10.9.0.1:7400 --require-tls --tls=tls/member-1 ${options[1]-} &>4.trace
	wait_for grep 'listening on' 4.trace
	sleep $((3 * SCALE))
	tolerance_is kept
}

fault_rollback() {
	copy_member older
	append_news newer-{1..20}
	member_kill 1
	rm -r 1
	mv older 1
	member_start 1
	tolerance_is kept
}
