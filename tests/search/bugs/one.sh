#!/bin/sh
# one.sh - plant one seeded bug, and run the checks that must catch it
#
# usage: one.sh NAME.bug, with what suite.mk exports; see run.sh
set -eu

here=$(dirname "$0")
bug=$1
name=$(basename "$bug" .bug)
file=$(sed -n '/^---$/q; s/^file: *//p' "$bug")
dir=$BUG_TREE/bugs/$name
failed=0 caught=0

ms() {
	date +%s%3N
}

# say OK|NOT CHECK HOW - one line of TAP, and of a failure what was printed
say() {
	printf '%s - %s is caught by %s: %s, %d ms\n' "$1" "$name" "$2" "$3" \
		$(($(ms) - began))
	if [ "$1" = ok ]; then
		caught=1
	else
		failed=1
		tail -n 20 "$dir/said" | sed 's/^/# /'
		printf '# again: make check-bugs BUGS=%s\n' "$name"
	fi
}

rm -rf "$dir"
mkdir -p "$dir"
began=$(ms)
sed -n '/^---$/q; s/^caught-by: *//p' "$bug" >"$dir/checks"
# shellcheck disable=SC2086 # A command and its arguments.
if awk -f "$here/mutate.awk" "$bug" "$file" >"$dir/bug.c" 2>"$dir/said" &&
	$BUG_COMPILE -o "$dir/bug.o" "$dir/bug.c" 2>>"$dir/said"; then
	[ -s "$dir/checks" ] || say 'not ok' nothing 'it names no check'
else
	say 'not ok' nothing 'it cannot be built'
	: >"$dir/checks"
fi
seeds=0
while read -r check; do
	rc=0
	# shellcheck disable=SC2086 # A kind and its arguments.
	how=$(sh "$here/check.sh" "$dir" "$file" $check \
		</dev/null 2>"$dir/said") || rc=$?
	case $rc in
	0) say ok "$check" "$how" ;;
	77) printf 'ok - %s is not tried with %s # SKIP %s\n' "$name" "$check" "$how" ;;
	*) say 'not ok' "$check" "$how" ;;
	esac
	began=$(ms)
	case $how in
	*' seeds fail,'*) seeds=$(echo "$how" | sed 's/.* of \([0-9]*\) .*/\1/') ;;
	esac
done <"$dir/checks"
case $file in
lib/*) layer=$(basename "${file%/*}") ;;
*) layer=${file%%/*} ;;
esac
printf 'bug %s %d %d\n' "$layer" $((caught && !failed)) "$seeds"
[ "$failed" -eq 1 ] || rm -rf "$dir"
