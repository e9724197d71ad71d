#!/usr/bin/env bats
# raft-dump never reports damage in the files of a healthy member, whatever that member
# does meanwhile. SEED=N repeats the choices of a run, and DUMP_SECONDS=N sets its length.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	dir=$RAFT_CLUSTER_DIR/1
}

# Append COUNT entries of 10 kB. The member frees space only in steps of megabytes.
append() { # COUNT
	seq -f "%g $(printf '%010000d' 0)" "$1" | raft-append --print=none
}

forget() { # OPTION...
	raft-forget --yes -q "$@" >/dev/null
}

# Set $picked. A subshell would not advance the sequence of $RANDOM.
pick() { # WORD...
	shift $((RANDOM % $#))
	picked=$1
}

disturb() { # SEED SECONDS
	local end=$((SECONDS + $2)) index keys
	RANDOM=$1
	while [ "$SECONDS" -lt "$end" ]; do
		append $((1 + RANDOM % 700))
		keys=$((1 + RANDOM % 30))
		seq -f "k/%g=$(printf '%010000d' 0)" "$keys" | raft-append --print=none -K=
		index=$(raft-append last)
		case $((RANDOM % 6)) in
		0 | 1 | 2) forget --before=$((index - RANDOM % 2)) ;;
		3) forget --erase "$index" ;;
		4) raft-snapshot save -q -o - >/dev/null ;;
		esac
		if ((RANDOM % 3 == 0)); then
			sleep "0.0$((RANDOM % 10))"
			raft-cluster kill 1
			raft-cluster restart 1
		fi
	done
}

read_after() { # SECONDS
	sleep "$1"
	cat >/dev/null
}

# Run one raft-dump whose output is read late. Fail unless it succeeds, or says that
# entries or files are gone.
dump_at_random() {
	local pause=0.$((RANDOM % 2 * (RANDOM % 4))) source=$dir words status
	if ((RANDOM % 2)); then
		pick "$dir"/{machine/*.ndjson,history/*,snapshot/*.json,snapshot/*.data,log/0*.seg}
		source=$picked
		pick '' '-n 3' --latest '-k k/7' --since=1h --stats --meta
	else
		pick '' '-n 3' --latest '-k k/7' --since=1h --stats --meta --all -i-50: --print-head \
			--check --check --diff --diff -f -f '-f -n 5' '-f --latest'
	fi
	read -ra words <<<"$picked"
	[ "$picked" != --diff ] || words+=("$dir")
	[[ $picked != -f* ]] || set -- timeout 0.6
	"$@" raft-dump -q "${words[@]}" -J "$source" 2>"why.$BASHPID" | read_after "$pause"
	status=${PIPESTATUS[0]}
	case $status in
	0 | 3 | 124) ;;
	*)
		echo "raft-dump $picked $source: status $status: $(cat why.*)"
		return 1
		;;
	esac
}

dump_while() { # PID SEED
	mkdir "$2"
	cd "$2" || return
	shopt -s nullglob
	RANDOM=$2
	while kill -0 "$1" 2>/dev/null; do
		dump_at_random >>../alarms || true
		rm why.*
	done
}

@test "healthy dump: no source or mode reports damage while the member appends, cuts or is killed" {
	local seed=${SEED:-${SAMPLE:-$RANDOM}} i pids
	echo "# SEED=$seed" >&3
	cluster_start 1 --snapshot-logs-since-last=300 --trailing-entries=10
	append 500
	disturb "$seed" "${DUMP_SECONDS:-$(rounds 20 4)}" 3>&- &
	pids=("$!")
	for i in 1 2 3 4; do
		dump_while "${pids[0]}" $((seed + i)) 3>&- &
		pids+=("$!")
	done
	for i in "${pids[@]}"; do
		wait "$i"
	done
	cat alarms
	[ ! -s alarms ]
	raft-cluster down
	raft-dump --check "$dir"
}

# Start raft-dump, and let it block on its output, which is at descriptor 4.
start_blocked() { # ARG...
	mkfifo pipe
	raft-dump --raw "$@" >pipe 2>why 3>&- &
	dump=$!
	exec 4<pipe
	read -r _ <&4
}

# Let that raft-dump continue, and expect its status.
ends_with() { # STATUS
	local status=0
	cat <&4 >out
	wait "$dump" || status=$?
	cat why
	[ "$status" -eq "$1" ]
}

cut_and_free() { # INDEX
	forget --before="$1"
	wait_for takes_less_than 5 "$dir/history"
}

@test "healthy dump: -f goes on if the entries that it has read are freed" {
	local from last
	cluster_start 1
	append 2000
	from=$(raft-append begin)
	append 200
	last=$(raft-append middle)
	wait_for grep -q middle "$dir/machine/history.ndjson"
	start_blocked -f -i "$from:$((last + 10))" "$dir"
	cut_and_free $((from - 1))
	seq 10 | raft-append --print=none
	ends_with 0
	grep -qx middle out
}

@test "healthy dump: a snapshot's header gives 3 if its entries are freed during the read" {
	local header
	cluster_start 1 --snapshot-logs-since-last=1500
	append 2000
	wait_for compgen -G "$dir/snapshot/*.json"
	header=$(compgen -G "$dir/snapshot/*.json")
	start_blocked "$header"
	cut_and_free "$(raft-append cut)"
	ends_with 3
}

@test "healthy dump: a history file gives 3 if its first entries are freed, and 9 if they are lost" {
	local file index
	cluster_start 1
	append 2000
	index=$(raft-append cut)
	wait_for grep -q cut "$dir/machine/history.ndjson"
	start_blocked "$dir/machine/history.ndjson"
	cut_and_free "$index"
	ends_with 3
	raft-cluster down
	run -3 raft-dump "$dir"/history/*-0.ndjson
	[[ $output == *"before $index were forgotten"* ]]
	# The next file has only entries that are not forgotten.
	file=$dir/history/$(printf %020d $((index + 100)))-$(stat -c %s "$dir"/history/*-0.ndjson).ndjson
	head -c 4096 /dev/zero >"$file"
	run -9 raft-dump "$file"
}

@test "healthy dump: zeros that reach beyond the forgotten entries are damage" {
	cluster_start 1
	append 10
	forget --before=5
	wait_for compgen -G "$dir/history/*.ndjson"
	raft-cluster down
	dd if=/dev/zero of="$(compgen -G "$dir/history/*.ndjson")" bs=4096 count=20 conv=notrunc status=none
	run -9 raft-dump "$dir"/history/*.ndjson
}

@test "healthy dump: an empty history file gives 3, and 9 if a snapshot needs its entries" {
	cluster_start 1
	raft-append x
	raft-cluster kill all
	: >"$dir/machine/history.ndjson" # As at the start of a member.
	run -3 raft-dump "$dir/machine/history.ndjson"
	raft-cluster restart 1
	raft-snapshot save -q -o b.snap
	raft-cluster down
	compgen -G "$dir/snapshot/*.data"
	: >"$dir/machine/history.ndjson"
	run -9 raft-dump "$dir/machine/history.ndjson"
}
