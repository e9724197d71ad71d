# repair.bash - fill a cluster, damage its entries, and see it repaired

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	seq -f 'line %g.' 60 >lines
}

# A stopped cluster that has the lines, most in a batch of their own. A follower
# that lags gets several at once, but never line 30 with others.
fill_and_stop() { # COUNT
	cluster_start "$1"
	fill
	raft-cluster down
}

data_members_hold() { # FILE
	local id
	while read -r id _; do
		! grep -q witness "$RAFT_CLUSTER_DIR/$id/identity.json" || continue
		raft-dump --raw "$RAFT_CLUSTER_DIR/$id" | cmp - "$1" || return
	done <"$RAFT_CLUSTER_DIR/members"
}

fill() {
	local range
	: >so_far
	for range in 1,29 30 31,60; do
		sed -n "${range}p" lines | tee -a so_far | raft-append --print=none -w 1
		wait_for data_members_hold so_far
	done
}

has_stopped() { # ID
	tail -n 1 "$RAFT_CLUSTER_DIR/$1.trace" | grep 'stopped$'
}

stop_member() { # ID
	kill "$(cat "$RAFT_CLUSTER_DIR/$1.pid")"
	wait_for has_stopped "$1"
}

# Change a byte of TEXT in each of the FILES that has it.
spoil() { # TEXT FILE...
	local file at
	for file in "${@:2}"; do
		at=$(grep -abom 1 -F "$1" "$file") || continue
		printf X | dd of="$file" bs=1 seek="${at%%:*}" conv=notrunc status=none
	done
}

spoil_log() { # ID TEXT
	spoil "$2" "$RAFT_CLUSTER_DIR/$1"/log/*.seg
}

spoil_both() { # ID TEXT
	spoil_log "$@"
	spoil "$2" "$RAFT_CLUSTER_DIR/$1/machine/history.ndjson"
}

all_are_whole() {
	local id
	raft-status --wait=healthy
	raft-dump --raw | cmp - lines
	wait_for data_members_hold lines
	raft-cluster down
	data_members_hold lines
	while read -r id _; do
		raft-dump --check "$RAFT_CLUSTER_DIR/$id"
	done <"$RAFT_CLUSTER_DIR/members"
}

says() { # ID TEXT
	[[ $(field_of "$1" error) == *"$2"* ]]
}

waits_though_all_answer() { # ID
	[[ $(field_of "$1" error) == *"had by member $1" ]]
}

index_of() { # TEXT
	raft-dump --format='%i %d\n' "$RAFT_CLUSTER_DIR/1" | sed -n "s/ $1\$//p"
}

# Member 1, which needs $STEADY, leads and then has the lines of FILE alone. All are down after
# that, and will start with short timeouts and the OPTIONS.
leave_uncommitted() { # FILE [OPTION...]
	lead_by 1
	raft-cluster kill 2
	raft-cluster kill 3
	raft-append -e "$(url_of 1)" <"$1" 3>&- &
	wait_for grep -qaF "$(tail -n 1 "$1" | cut -c 1-40)" "$RAFT_CLUSTER_DIR"/1/log/*.seg
	kill -9 "$!"
	raft-cluster down
	echo "--heartbeat-interval=50ms --election-timeout-min=300ms" \
		"--election-timeout-max=400ms ${*:2}" >"$RAFT_CLUSTER_DIR/options"
}
