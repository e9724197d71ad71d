#!/bin/sh
# soak.sh - seeded bugs that a seed chooses, for about so long: soak.sh SECONDS SEED
set -eu

[ $# -eq 2 ] || {
	printf 'usage: soak.sh SECONDS SEED\n' >&2
	exit 2
}
exec make -s check-bugs SOME=$(($1 / 3 + 1)) SEED="$2" TIMES=1 JOBS=1
