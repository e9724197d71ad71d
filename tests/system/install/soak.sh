#!/bin/sh
# soak.sh - the packages on a fresh Debian 12, once: soak.sh SECONDS SEED
#
# It has no use for a seed, and takes about five minutes. TAP, and a tally.
set -eu

log=$(mktemp)
trap 'rm -f "$log"' EXIT
began=$(date +%s)
result=ok failures=0
# The tests of the playbook would triple that time.
make -s check-install INSTALL_BATS='tests/system/install/install.bats tests/system/install/setup.bats' \
	>"$log" 2>&1 || {
	result='not ok' failures=1
	sed 's/^/# /' "$log"
}
printf '%s 1 - make check-install\n1..1\n' "$result"
printf '# tally {"kind":"packages","seconds":%d,"failures":%d}\n' \
	$(($(date +%s) - began)) "$failures"
exit "$failures"
