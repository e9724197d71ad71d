#!/bin/sh
# one.sh - one fuzz target, for run.sh: one.sh NAME SECONDS
#
# With each of FUZZ_TREES for a part of the time: without sanitizers, which is three
# times as fast; then with them, from the corpus and one input of each kind that the
# first part found.
set -eu

# shellcheck disable=SC2086 # Names without spaces.
name=$1 seconds=$(($2 / $(set -- $FUZZ_TREES && echo $#)))
here=$(dirname "$0")
FUZZ_DIR=$(mktemp -d "${TMPDIR:-/dev/shm}/fuzz-$name.XXXXXX")
export FUZZ_DIR
trap 'rm -rf "$FUZZ_DIR"' EXIT
mkdir "$FUZZ_DIR/new"
cp "$here/words.dict" "$FUZZ_DIR/dict"
case $name in
head | inbound | node) python3 "$here/../../tools/routes.py" --dictionary >>"$FUZZ_DIR/dict" ;;
esac

all=0
for tree in $FUZZ_TREES; do
	rc=0
	"$tree/fuzz/fuzz_$name" -seed="$SEED" -max_total_time="$seconds" \
		-max_len=4096 -timeout=10 -rss_limit_mb=1024 \
		-print_final_stats=1 -verbosity=0 -dict="$FUZZ_DIR/dict" \
		-artifact_prefix="$tree/fuzz/" "$FUZZ_DIR/new" \
		"$here/corpus/$name" >"$FUZZ_DIR/log" 2>&1 || rc=$?
	executions=$(sed -n 's/^stat::number_of_executed_units: *//p' \
		"$FUZZ_DIR/log")
	all=$((all + ${executions:-0}))
	[ "$rc" -ne 0 ] || [ -z "$executions" ] || continue
	printf 'not ok - %s: something breaks it in %d executions\n' "$name" \
		"$all"
	grep -av 'fuzzer::\|^0x\|^stat::\|^INFO' "$FUZZ_DIR/log" |
		tail -n 25 | cut -c 1-160 | sed 's/^/# /'
	found=$(sed -n 's/^.*Test unit written to //p' "$FUZZ_DIR/log")
	printf '# again: %s %s\n' "$FUZZ_CHECKED/fuzz/fuzz_$name" \
		"${found:-$here/corpus/$name}"
	exit
done
printf 'ok - %s: nothing breaks it in %d executions\n' "$name" "$all"
