#!/usr/bin/env bats
#
# cell.bats - one cell of the table, $CELL: a fault of a host that has some role
#
# It is always host 1 that fails, as clients try it first. The directory $RESULTS/$CELL
# gets the cell's text for the table, and the traces.
# shellcheck disable=SC2034 # hosts.bash reads the settings.

load ../../programs/helpers
load ../../programs/disks
load ../links/hosts
load clients
load faults
load points

FAULT=${CELL%:*}
ROLE=${CELL#*:}
COMPRESSION=on

setup() {
	unshare --net --mount ip tuntap add mode tap 2>/dev/null ||
		skip 'this needs namespaces and TAP devices'
	[ ! /proc/self/ns/mnt -ef /proc/1/ns/mnt ] || skip 'this needs its own mounts'
	mkdir -p "$RESULTS/$CELL" "$BATS_TEST_TMPDIR/hosts"
	echo 'FAILED to run' >"$RESULTS/$CELL/result"
	mount -t tmpfs hosts "$BATS_TEST_TMPDIR/hosts"
	cd "$BATS_TEST_TMPDIR/hosts" || return
	export RAFT_TIMEOUT=$((10 * SCALE))s
	[ "$SCALE" -ne 1 ] || unset RAFT_TIMEOUT
	failed='' excused=''
	hosts_start
}

teardown() {
	[ "$PWD" = "$BATS_TEST_TMPDIR/hosts" ] || return 0
	cp ./*.trace writes "$RESULTS/$CELL" 2>/dev/null || true
	if [ -z "$BATS_TEST_COMPLETED" ]; then
		tail -n 6 ./?.trace || true
		echo "all traces are in $RESULTS/$CELL"
	fi
	hosts_stop
	cd / && umount --lazy "$BATS_TEST_TMPDIR/hosts"
}

cluster_begin() {
	case $ROLE in
	leader) LEADER=1 ;;
	follower) LEADER=2 ;;
	w-leader) LEADER=1 options[3]=--witness ;;
	w-follower) LEADER=2 options[3]=--witness ;;
	witness) LEADER=2 options[1]=--witness ;;
	*)
		echo "no such role: $ROLE"
		return 1
		;;
	esac
	declare -F "fault_$FAULT" >/dev/null || {
		echo "no such fault: $FAULT"
		return 1
	}
	if declare -F "before_$FAULT" >/dev/null; then "before_$FAULT"; fi
	members_start "$(scaled --election-timeout-min 500)" "$(scaled --election-timeout-max 1000)" \
		"$(scaled --heartbeat-interval 100)" "$(scaled --disk-timeout 5000)"
}

sleep_until() { # SECONDS
	[ "$SECONDS" -ge "$1" ] || sleep $(($1 - SECONDS))
}

# Run a check of points.bash. The cell goes on if it fails, to judge the other points.
point() { # POINT CHECK [ARG...]
	local flaws reason
	flaws=$("${@:2}") || flaws+=" $2 could not be checked"
	[ -n "$flaws" ] || return 0
	if reason=$(excuse_for "$1"); then
		[[ $excused == *$1* ]] || excused+=$1
	else
		[[ $failed == *$1* ]] || failed+=$1
	fi
	echo "point $1${reason:+ (excused: $reason)}: ${flaws//$'\n'/; }" |
		tee -a "$RESULTS/$CELL/flaws"
}

excuse_for() { # POINT
	local cells point reason
	while read -r cells point reason; do
		# shellcheck disable=SC2053 # It is a pattern.
		if [[ $CELL == $cells && $point == "$1" && -n $reason ]]; then
			echo "$reason"
			return 0
		fi
	done <"$BATS_TEST_DIRNAME/excused.txt"
	return 1
}

in_order() { # POINTS
	fold -w 1 <<<"$1" | sort | paste -sd ''
}

@test "the other hosts go on working" {
	local term last_term began elections end=$((STAY * SCALE))
	cluster_begin
	clients_start
	term=$(highest_term)
	[ "$(number_of 2 leader)" -eq "$LEADER" ]

	"fault_$FAULT"
	began=$SECONDS
	writers_start
	sleep_until $((began + NOTICED - 6 * SCALE))
	point 4 verdict_is_right
	if [ "$STAY" -ge 80 ]; then
		sleep_until $((began + CALM))
		point 5 traces_are_calm $(((STAY - 60) * SCALE))
		point 4 verdict_is_right
	fi
	sleep_until $((began + end))
	writers_stop

	point 1 appends_go_on
	point 3 readers_go_on
	point 2 locks_are_held
	last_term=$(highest_term)
	elections=$((last_term - term))
	point 5 elections_are_few "$elections"
	point L nothing_is_lost
	printf '%6ss %2d %s%s\n' "$(longest_wait)" "$elections" \
		"${failed:+FAILED $(in_order "$failed")}" "${excused:+($(in_order "$excused"))}" \
		>"$RESULTS/$CELL/result"
	[ -z "$failed" ]
}
