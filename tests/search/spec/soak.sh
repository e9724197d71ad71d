#!/bin/sh
# soak.sh - check simulated clusters for so long: soak.sh SECONDS SEED
set -eu

[ $# -eq 2 ] || {
	printf 'usage: soak.sh SECONDS SEED\n' >&2
	exit 2
}
end=$(($(date +%s) + $1)) seed=$2
export RAFTKIT_TESTS="${B:-build/plain}/tests" CLUSTER=0 COUNT=4
status=0
while [ "$(date +%s)" -lt "$end" ]; do
	SEED=$seed sh "$(dirname "$0")/run.sh" || status=1
	seed=$((seed + COUNT))
done
exit "$status"
