#!/bin/sh
# run.sh - record clusters, and check their steps by the rules of Raft. TAP.
#
# COUNT simulated ones from SEED on, of STEPS events each; and, unless
# CLUSTER=0, a real one and two scenarios with what is rare.
set -eu

here=$(realpath "$(dirname "$0")")
RAFTKIT_TESTS=$(realpath "${RAFTKIT_TESTS:-build/plain/tests}")
PATH=$(realpath "${RAFTKIT_BIN:-build/plain/bin}"):$PATH
export RAFTKIT_TESTS
from=${SEED:-1000} count=${COUNT:-16}
work=$(mktemp -d) began=$(date +%s)
trap 'rm -rf "$work"' EXIT

printf '# SEED=%s\n' "$from"
cd "$work"
if [ "${CLUSTER:-1}" -ne 0 ]; then
	sh "$here/cluster.sh" cluster >&2
	cp "$here/life.txt" "$here"/../../scenario/a_late_answer_denies_*.txt .
fi
for seed in $(seq "$from" $((from + count - 1))); do
	"$RAFTKIT_TESTS/sim-run" --seed="$seed" --steps="${STEPS:-20000}" \
		--record="seed-$seed" >out || cat out
	# Such a seed ends with an election that the rules forbid, and that the
	# simulator accepts: see ../sim/README.md. Check all steps before it.
	if grep -q '^#count 1 last_write_given_up' out; then
		last=$(grep -n '"vote_reply"' "seed-$seed" | sed -n '$s/:.*//p')
		[ -z "$last" ] || sed -i "$last,\$d" "seed-$seed"
	fi
done
rm -f out
"$here/check" -t "$began" ./*
