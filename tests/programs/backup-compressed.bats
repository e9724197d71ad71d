#!/usr/bin/env bats
# Compressed backups: raft-backup -z writes them, and other programs read them.

load helpers

# The history has 30 MB, so its backup has several frames.
setup_file() {
	export RAFT_CLUSTER_DIR=$BATS_FILE_TMPDIR/cluster
	cd "$BATS_FILE_TMPDIR" || return
	mkdir saved
	cluster_start 1
	seq -f "%g $(printf %010000d 0)" 2000 | raft-append --print=none
	mv "$(raft-backup -z saved)" older.snap.zst
	seq -f "%g $(printf %010000d 0)" 1000 | raft-append --print=none
	raft-append last
	mv "$(raft-backup -z saved)" x.snap.zst
	raft-dump -J >log
	raft-cluster kill all
	zstd -qd older.snap.zst x.snap.zst
}

teardown_file() {
	raft-cluster kill all
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/cluster
	x=$BATS_FILE_TMPDIR/x.snap older=$BATS_FILE_TMPDIR/older.snap
	mkdir b
	NIGHT=10
}

# Back up as if it were the next night, long ago; sets $file.
back_up() { # OPTION...
	local now
	now=$(raft-backup "$@" b)
	NIGHT=$((NIGHT + 1))
	file=${now%-*}-202001${NIGHT}T020000Z.${now#*.}
	mv "$now" "$file"
}

nights() {
	printf '%s\n' b/* | sed 's/.*-202001\(..\)T020000Z/\1/' | xargs
}

restore() { # FILE
	raft-snapshot restore "$1" -D new --id=1 --members=1=127.0.0.1:7401
}

is_refused() { # FILE
	run -9 raft-snapshot inspect --verify "$1"
	run -9 sh -c 'raft-snapshot extract - >/dev/null' <"$1"
	run -9 restore "$1"
	[ ! -e new ]
}

@test "compressed: -z writes a small, private zstd file, and the metric" {
	cluster_start 1
	seq 10000 | raft-append --print=none
	mkdir m
	run -0 --separate-stderr raft-backup -z -m m b
	[[ $output == b/raft-*Z.snap.zst ]]
	[ "$(echo b/*)" = "$output" ]
	[ "$(stat -c %a "$output")" = 600 ]
	[[ $stderr == *", $(stat -c %s "$output") bytes" ]]
	zstd -dc "$output" >plain
	raft-snapshot save - | cmp - plain
	(($(stat -c %s "$output") * 5 < $(stat -c %s plain)))
	grep -q ^raftkit_backup_timestamp_seconds m/*.prom
}

@test "compressed: raft-snapshot reads a file or a pipe, whoever has compressed it" {
	zstd -q <"$x" >whole.zst
	pzstd -q <"$x" >parts.zst
	for file in "$x.zst" whole.zst parts.zst; do
		diff <(raft-snapshot inspect --verify "$x") <(raft-snapshot inspect --verify "$file")
		raft-snapshot extract "$file" | cmp - <(raft-snapshot extract "$x")
		restore - <"$file"
		raft-dump -J new | cmp - "$BATS_FILE_TMPDIR/log"
		rm -r new
	done
	# A pipe may deliver less than the magic number at first.
	dd if="$x.zst" bs=1 status=none | raft-snapshot inspect --verify -
}

@test "compressed: a cut, damaged or extended file is refused" {
	size=$(stat -c %s "$x.zst")
	for length in 4 20 $((size / 2)) $((size - 4)) $((size - 1)); do
		head -c "$length" "$x.zst" >bad
		is_refused bad
	done
	for offset in 30 $((size / 2)) $((size - 4)); do
		cp "$x.zst" bad
		printf XYZW | dd of=bad bs=1 seek="$offset" conv=notrunc status=none
		is_refused bad
	done
	cat "$x.zst" - <<<more >bad
	is_refused bad
	cat "$x.zst" "$x.zst" >bad
	is_refused bad
	# Sound frames, with too little or wrong contents.
	head -c 8388608 "$x" | zstd -q >bad
	is_refused bad
	sed '$!s/"last"/"lost"/' "$x" | zstd -q >bad
	is_refused bad
}

@test "compressed: --continues compares both kinds" {
	zstd -q <"$x" >x.zst
	zstd -q <"$older" >older.zst
	for old in "$older" "$older.zst" older.zst; do
		for new in "$x" "$x.zst" x.zst; do
			raft-snapshot inspect --continues="$old" "$new"
			run -7 raft-snapshot inspect --continues="$new" "$old"
		done
	done
	sed 's/"2000 0/"2000 1/' "$x" | zstd -q >other.zst
	run -7 raft-snapshot inspect --continues="$older.zst" other.zst
	head -c $(($(stat -c %s "$older.zst") / 2)) "$older.zst" >cut.zst
	run -9 raft-snapshot inspect --continues=cut.zst "$x.zst"
}

@test "compressed: --continues skips the frames that it does not need" {
	# The second frame follows the first mark of a frame's size.
	offset=$(LC_ALL=C grep -obUaP '\x50\x2a\x4d\x18' "$x.zst" | sed -n '1s/:.*//p')
	cp "$x.zst" bad
	printf XYZW | dd of=bad bs=1 seek=$((offset + 40)) conv=notrunc status=none
	is_refused bad
	raft-snapshot inspect --continues="$older.zst" bad
}

@test "compressed: raft-dump reads it, leaves no file, and refuses a damaged one" {
	mkdir tmp
	TMPDIR=$PWD/tmp raft-dump -J "$x.zst" | cmp - "$BATS_FILE_TMPDIR/log"
	[ "$(raft-dump --meta -J "$x.zst")" = "$(raft-dump --meta -J "$x")" ]
	rmdir tmp
	TMPDIR=$PWD/tmp run -1 raft-dump "$x.zst"
	[[ $output == *"cannot decompress it into $PWD/tmp"*TMPDIR* ]]
	head -c -100 "$x.zst" >short.zst
	run -9 raft-dump short.zst
}

@test "compressed: raft-dump needs no O_TMPFILE" {
	needs_strace
	mkdir tmp
	# Only that flag makes it open the directory itself.
	TMPDIR=$PWD/tmp run -0 --separate-stderr strace -qq -o /dev/null -P "$PWD/tmp" \
		-e inject=/^open:error=EOPNOTSUPP raft-dump --raw -n 1 "$x.zst"
	[ "$output" = last ]
	rmdir tmp
}

@test "compressed: a long window is no damage, nor is a lack of memory for it" {
	zstd -q -1 --long=28 <"$x" >long.zst
	raft-snapshot inspect --verify long.zst
	raft-snapshot inspect --continues="$older" long.zst
	[ "$(raft-dump --raw -n 1 long.zst)" = last ]
	# Sanitizers need more address space.
	[[ $RAFTKIT_CC != *sanitize* ]] || return 0
	run -1 sh -c 'ulimit -v 200000 && raft-snapshot inspect --verify long.zst'
	[[ $output == *'no memory to decompress it' ]]
}

@test "compressed: raft-dump tells to decompress lines or a segment" {
	raft-snapshot extract "$older" | zstd -q >lines.zst
	raft-snapshot extract "$older" | pzstd -q >parts.zst
	cat "$BATS_FILE_TMPDIR"/cluster/1/log/*.seg | zstd -q >segment.zst
	for file in lines.zst parts.zst segment.zst; do
		run -9 raft-dump "$file"
		[[ $output == *"$file: compressed with zstd"*'decompress it first, with zstd -d'* ]]
	done
}

@test "compressed: raft-dump and raft-backup exit 7 if the disk is too small" {
	mkdir small
	mount -t tmpfs -o size=64k small small || skip 'no file system can be mounted here'
	TMPDIR=$PWD/small run raft-dump -n 1 "$x.zst"
	dumped="$status $output"
	cluster_start 1
	head -c 300000 /dev/urandom | base64 | raft-append --print=none
	run raft-backup -z small
	umount small
	[[ $dumped == '7 '*'MiB of free space'*TMPDIR* ]]
	[[ $status == 7 && $output == *'No space left'* ]]
}

@test "compressed: -z counts both kinds, and without it compressed files stay" {
	cluster_start 1
	for option in -z -q -z -q -z; do
		raft-append "night $NIGHT"
		back_up -k 3 "$option"
	done
	[ "$(nights)" = '13.snap.zst 14.snap 15.snap.zst' ]
	# A copy that was decompressed for raft-dump does not displace a night.
	zstd -qd "$file"
	back_up -k 3 -z
	[ "$(nights)" = '14.snap 15.snap 15.snap.zst 16.snap.zst' ]
	touch "$file.sha256"
	back_up -k 1
	[ "$(nights)" = '15.snap.zst 16.snap.zst 16.snap.zst.sha256 17.snap' ]
	back_up -k 1 -z
	[ "$(nights)" = '16.snap.zst.sha256 18.snap.zst' ]
}

@test "compressed: the backups of a lost cluster stay, and leftovers of this one go" {
	cluster_start 1
	raft-append 'the only copy'
	back_up -z
	cp "$file" b/raft-new-lost-1.snap.zst
	raft-cluster kill 1
	rm -r "$RAFT_CLUSTER_DIR/1"
	raft-cluster restart 1
	back_up -z -k 1
	cp "$file" b/raft-new-killed-1.snap.zst
	touch -d -2hours b/raft-new-*
	back_up -z -k 1
	[ "$(nights | tr ' ' '\n' | sort | xargs)" = \
		'11.snap.zst 13.snap.zst b/raft-new-lost-1.snap.zst' ]
}
