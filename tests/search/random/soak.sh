#!/bin/sh
# soak.sh - run the random unit tests for about so long: soak.sh SECONDS SEED
set -eu

[ $# -eq 2 ] || {
	printf 'usage: soak.sh SECONDS SEED\n' >&2
	exit 2
}
exec make -s check-random TIME="$1" SEED="$2"
