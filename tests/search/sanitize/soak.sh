#!/bin/sh
# soak.sh - tests with sanitizers, which a seed chooses, for about so long:
# soak.sh SECONDS SEED. TAP, and a tally.
set -eu

[ $# -eq 2 ] || {
	printf 'usage: soak.sh SECONDS SEED\n' >&2
	exit 2
}
some=$(($1 / 3 + 1)) seed=$2
log=$(mktemp)
trap 'rm -f "$log"' EXIT
began=$(date +%s)
case $((seed % 8)) in
0) set -- check-memory ;;
1) set -- check-threads ;;
*) set -- check-sanitize SOME="$some" SEED="$seed" ;;
esac
result=ok failures=0
make -s JOBS=1 "$@" >"$log" 2>&1 || {
	result='not ok' failures=1
	sed 's/^/# /' "$log"
}
printf '%s 1 - make %s\n1..1\n' "$result" "$*"
printf '# tally {"kind":"sanitizers","seconds":%d,"failures":%d,"counts":{"tests":%d}}\n' \
	$(($(date +%s) - began)) "$failures" \
	"$(sed -n 's/^\([0-9]*\) passed, .*/\1/p' "$log" |
		awk '{ n += $1 } END { print n + 0 }')"
exit "$failures"
