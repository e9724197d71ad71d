#!/bin/sh
# link.sh - link what a check runs, with the bug in it
#
# Sourced by check.sh: `dir`, `file` and `no` are its own.
# shellcheck disable=SC2086,SC2154 # Lists of words; and what is assigned there.

# The objects, but with the bug's in place of that of the file.
with_bug() {
	for object; do
		case $object in
		"$BUG_TREE/${file%.c}.o") object=$dir/bug.o ;;
		"$BUG_TREE/tests/search/sim/${file%.c}.o") object=$dir/bug.sim.o ;;
		esac
		printf '%s\n' "$object"
	done
}

# link OUTPUT NAME OPTIONS OBJECT...; the simulator has limits of its own
link() {
	output=$1 flags=$(printenv "BUG_LDFLAGS_$2" || :) options=$3
	shift 3
	with_bug "$@" >"$dir/objects"
	grep -qF "$dir/bug." "$dir/objects" || no "it is not in $output"
	mkdir -p "$(dirname "$output")"
	! grep -qxF "$dir/bug.sim.o" "$dir/objects" ||
		$BUG_COMPILE -include tests/search/sim/limits.h \
			-o "$dir/bug.sim.o" "$dir/bug.c" >&2
	$BUG_LINK $flags -o "$output" "@$dir/objects" $options $BUG_LIBS >&2 ||
		no 'it cannot be linked'
}

# All programs, in DIR/bin. What they share is in an archive, where the bug's object
# comes first.
programs() {
	mkdir -p "$dir/bin" "$dir/lib"
	cp "$BUG_TREE"/lib/libraftkit.so.0 "$dir/lib"
	cp "$BUG_TREE"/bin/* "$dir/bin"
	for program in $BUG_PROGRAMS; do
		main=$BUG_TREE/cmd/$program.o
		case $file in
		"cmd/$program.c") main= ;;
		cmd/raft-*) continue ;;
		esac
		$BUG_LINK -o "$dir/bin/$program" $main "$dir/bug.o" \
			$BUG_PROGRAM_LIBS >&2 || no 'it cannot be linked'
	done
	RAFTKIT_BIN=$(realpath "$dir/bin")
	export RAFTKIT_BIN
}
