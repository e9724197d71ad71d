# services.bash - programs that run on during an operation, for root and an ordinary user
#
# For the shell of a host; see services_begin. All their entries have the word `service'.
# The user is in the group raftkit, and cannot read the member's key.

UIDS=(0 ${HAS_USERS:+61001})

eventually() { # COMMAND [ARG...]
	local end=$((SECONDS + ${PATIENCE:-120}))
	until "$@"; do
		((SECONDS < end)) || return
		sleep 0.1
	done
}

hold_locks() {
	local uid
	for uid in "${UIDS[@]}"; do
		raft-lock --ttl=5m "lock$uid" -- sh -c "touch /mnt/held$uid
			while [ -e /mnt/held$uid ]; do sleep 0.2; done" &
		eventually test -e "/mnt/held$uid" || return
	done
}

start_service() { # UID NAME COMMAND [ARG...]
	local as=()
	[ "$1" = 0 ] || as=(/usr/bin/setpriv --reuid="$1" --regid="$1" --groups=61000)
	{
		env -C "/srv/$1" -u RAFT_SOCKET_DIR "${as[@]}" "${@:3}" >"/srv/$1/$2.out"
		echo $? >"/srv/$1/$2.status"
	} &
}

give_work() { # UID WORD
	echo "service $2" | tee -a "/srv/$1/log" | raft-append --print=none -k "jobs$1"
}

# Fails while the service has neither done the work nor exited.
print_outcome() { # UID NAME WORD
	# The status first: a service may do the work and exit between the two reads.
	local status
	status=$(cat "/srv/$1/$2.status" 2>/dev/null)
	[ "$2" != shipper ] || raft-dump --raw -k "log$1" >"/srv/$1/shipper.out"
	if grep -qs "service $3" "/srv/$1/$2.out"; then
		echo works
	else
		grep . <<<"$status"
	fi
}

expect_outcomes() { # OUTCOMES UID WORD NAME...
	local name found=()
	for name in "${@:4}"; do
		found+=("$(eventually print_outcome "$2" "$name" "$3" || echo hangs)")
	done
	echo "uid $2: ${*:4}: ${found[*]}" >&2
	[ "${found[*]}" = "$1" ]
}

start_services() {
	local uid
	for uid in "${UIDS[@]}"; do
		install -d -o "$uid" "/srv/$uid"
		give_work "$uid" begins
		start_service "$uid" waiter raft-lock "lock$uid" -- echo service ends
		start_service "$uid" worker raft-each -k "jobs$uid" -g "group$uid" --no-newline -- cat
		start_service "$uid" latest raft-each -k "jobs$uid" --latest -- cat
		start_service "$uid" shipper raft-ship -f -k "log$uid" --state=state log
		expect_outcomes 'works works works' "$uid" begins worker latest shipper || return
	done
}

check_services() { # OUTCOMES
	local uid
	rm /mnt/held*
	for uid in "${UIDS[@]}"; do give_work "$uid" ends; done
	for uid in "${UIDS[@]}"; do
		expect_outcomes "$1" "$uid" ends worker latest waiter shipper || return
	done
}
