#!/bin/sh
# soak.sh - damage clusters for so long: soak.sh SECONDS SEED
set -eu

[ $# -eq 2 ] || {
	printf 'usage: soak.sh SECONDS SEED\n' >&2
	exit 2
}
# More than that cannot be done in the time.
export COUNT="$1" SEED="$2" LIMIT=$(($1 > 12 ? $1 - 12 : 1))
exec sh tests/search/damage/run.sh
