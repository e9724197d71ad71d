#!/bin/sh
# kills.sh - kill a member's work before each call that changes a file
#
# STEPS= steps of each kind of work, from SEED=. Each changing call of each is
# found by strace; then the work is killed there, and started again.
set -eu

drive=${RAFTKIT_TESTS:-build/plain/tests}/crash-drive
dump=${RAFTKIT_BIN:-build/plain/bin}/raft-dump
seed=${SEED:-4}
steps=${STEPS:-8}
calls=openat,pwrite64,pwritev,fsync,fdatasync,ftruncate,fallocate,rename
calls=$calls,renameat,renameat2,link,linkat,unlink,unlinkat,mkdir,mkdirat

dir=$(mktemp -d "${TMPDIR:-/tmp}/crash-kills-XXXXXX")
trap 'rm -rf "$dir"' EXIT
began=$(date +%s)
points=0
n=0

strace -o "$dir/log" true 2>/dev/null || {
	echo 'ok 1 - killed before each call # SKIP strace does not work here'
	echo '1..1'
	exit 0
}

# Lines `CALL NTH`: the calls that change something, numbered by their kind.
find_points() {
	awk -F'(' '
		{ sub(/^[0-9]+ +/, "", $1) }
		$1 ~ /^[a-z0-9]+$/ {
			nth[$1]++
			if ($1 != "openat" || /O_CREAT/)
				print $1, nth[$1]
		}' "$dir/log"
}

# What a kill left must be as it was acknowledged.
kill_at() { # KIND CALL NTH
	rm -rf "$dir/data"
	if strace -qqq -o /dev/null -e trace="$2" -e signal=none \
		-e inject="$2:signal=KILL:when=$3" "$drive" \
		run "$dir/data" "$1" "$seed" "$steps" >"$dir/acked" \
		2>"$dir/said"; then
		echo "# $1: not killed at $2 $3"
		return 1
	fi
	acked=$(tail -n 1 "$dir/acked")
	"$drive" check "$dir/data" "$1" "$seed" "${acked:--1}" \
		2>"$dir/said" || {
		echo "# $1, killed at $2 $3, acknowledged ${acked:-nothing}:"
		sed 's/^/# /' "$dir/said"
		return 1
	}
	# The same as the check, but as others see it.
	[ $((points % 16)) -ne 0 ] ||
		"$dump" --check "$dir/data" >"$dir/said" 2>&1 || {
		sed 's/^/# /' "$dir/said"
		return 1
	}
}

for kind in append rotate truncate snapshot install membership forget \
	erase; do
	n=$((n + 1))
	before=$points
	rm -rf "$dir/data"
	strace -qqq -o "$dir/log" -e trace="$calls" -e signal=none \
		"$drive" run "$dir/data" "$kind" "$seed" "$steps" >/dev/null
	find_points >"$dir/points"
	while read -r call nth; do
		points=$((points + 1))
		kill_at "$kind" "$call" "$nth" </dev/null || {
			echo "not ok $n - $kind: killed before each call"
			echo "# again: SEED=$seed STEPS=$steps sh $0"
			exit 1
		}
	done <"$dir/points"
	echo "ok $n - $kind: killed before each of $((points - before))" \
		"changing calls, no more was lost than was not acknowledged"
done
echo "1..$n"
printf '# tally {"kind":"crash-kills","seconds":%d,"failures":0,' \
	$(($(date +%s) - began))
printf '"counts":{"boundaries":%d,"killed":%d},"faults":{"kill":%d}}\n' \
	"$points" "$points" "$points"
