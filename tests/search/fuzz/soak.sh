#!/bin/sh
# soak.sh - all fuzz targets for about SECONDS in all: soak.sh SECONDS SEED
#
# Builds nothing: make fuzz does.
set -eu

[ $# -eq 2 ] || {
	printf 'usage: soak.sh SECONDS SEED\n' >&2
	exit 2
}
export TIME="$1" SEED="$2"
exec sh "$(dirname "$0")/run.sh"
