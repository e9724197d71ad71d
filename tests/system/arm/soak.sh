#!/bin/sh
# soak.sh - 32-bit ARM and arm64, once: soak.sh SECONDS SEED
#
# It has no use for a seed. TAP, and a tally.
set -eu

log=$(mktemp)
trap 'rm -f "$log"' EXIT
began=$(date +%s)
result=ok failures=0
make -s check-arm >"$log" 2>&1 || {
	result='not ok' failures=1
	sed 's/^/# /' "$log"
}
printf '%s 1 - make check-arm\n1..1\n' "$result"
printf '# tally {"kind":"arm","seconds":%d,"failures":%d}\n' \
	$(($(date +%s) - began)) "$failures"
exit "$failures"
