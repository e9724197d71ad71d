#!/bin/sh
# run.sh - histories of real clusters under nemeses, side by side. TAP.
#
# COUNT from SEED on, JOBS_NET at a time, none of which begins after LIMIT
# seconds. The directory of a failed one is kept below KEEP (build/failed), and its
# last events are printed. All from the environment.
set -eu

count=${COUNT:-33} seed=${SEED:-$(shuf -n 1 -i 1-999999)} began=$(date +%s)
export UNTIL=$((began + ${LIMIT:-120}))

printf '# SEED=%s\n' "$seed"
skip() {
	printf '1..1\nok 1 - histories of real clusters # SKIP %s\n' "$1"
	exit 0
}
for program in ip tc nft strace unshare jq; do
	command -v "$program" >/dev/null || skip "there is no $program here"
done
unshare --net --mount --pid --fork --kill-child --mount-proc \
	nft 'add table bridge net' 2>/dev/null ||
	skip 'no namespaces, or no nft in them'

tallies=$(mktemp)
kept=$(realpath -m "${KEEP:-build/failed}/${PROGRAM:-net-run}-$seed-$began")
mkdir -p "$kept"
trap 'rm -f "$tallies"; rmdir --ignore-fail-on-non-empty "$kept"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

rounds() {
	seq "$seed" $((seed + count - 1)) |
		xargs -P "${JOBS_NET:-6}" -I '{}' sh tests/search/net/history.sh \
			--seed='{}' --keep="$kept" ||
		echo 'not ok - each round has a result'
}

status=0
rounds |
	awk -v tallies="$tallies" '
		/^# tally / { print substr($0, 9) >tallies; next }
		/^ok/ { print "ok " ++n substr($0, 3) }
		/^not ok/ { print "not ok " ++n substr($0, 7); failed = 1 }
		/^#/
		{ fflush() }
		END { print "1.." n + 0; exit failed || n == 0 }' || status=$?
find "$kept" -maxdepth 2 \( -name '*.trace' -o -name events \) -exec tail -v -n 8 {} + |
	sed 's/^/# /'
jq -cs --argjson seconds "$(($(date +%s) - began))" '
	def sums: map(to_entries[]) | group_by(.key) |
		map({key: .[0].key, value: (map(.value) | add)}) |
		from_entries;
	{kind: .[0].kind, $seconds,
	failures: (map(.failures) | add),
	counts: (map(.counts) | sums), faults: (map(.faults) | sums)}' \
	"$tallies" | sed 's/^/# tally /'
exit "$status"
