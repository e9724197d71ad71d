#!/bin/sh
# soak.sh - simulate from a seed on for as long as asked: soak.sh SECONDS SEED
#
# B is the build's directory. TAP, and the tally; a seed that fails is said
# with the command that shows it again, and those behind it are still run.
set -eu

[ $# -eq 2 ] || {
	echo 'usage: soak.sh SECONDS SEED' >&2
	exit 2
}
sim=${B:-build/plain}/tests/sim-run
here=$(dirname "$0")
chunk=5

end=$(($(date +%s) + $1))
seed=$2
while [ "$(date +%s)" -lt "$end" ]; do
	"$sim" --seed="$seed" --count="$chunk" --steps="${STEPS:-20000}" ||
		echo "not ok - seeds from $seed on: status $?"
	seed=$((seed + chunk))
done | awk -v least=0 -f "$here/sum.awk"
