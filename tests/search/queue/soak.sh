#!/bin/sh
# soak.sh - simulate queues from a seed on for about so long: soak.sh SECONDS SEED
set -eu

[ $# -eq 2 ] || {
	printf 'usage: soak.sh SECONDS SEED\n' >&2
	exit 2
}
# A world takes about a millisecond.
SEED=$2 COUNT=$(($1 * 1000)) exec "${B:-build/plain}/tests/queue-sim"
