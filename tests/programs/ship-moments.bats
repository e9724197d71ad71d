#!/usr/bin/env bats
# A rotation, and a kill, before each file operation of raft-ship; see tools/rotations.py.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	echo "SEED=${SEED:=$RANDOM}"
	cluster_start 1
}

is_safe() { # WAY [FIRST LAST]
	python3 -B "$BATS_TEST_DIRNAME/../tools/rotations.py" "$1" "$SEED" "${@:2}"
}

@test "raft-ship: renaming FILE is safe at any moment" {
	is_safe create
}

@test "raft-ship: renaming FILE to an unrelated name is safe at any moment" {
	is_safe any-name
}

@test "raft-ship: a double rotation is safe at any moment" {
	is_safe twice
}

@test "raft-ship: a rotation with gzip is safe at any moment" {
	is_safe gzip
}

@test "raft-ship: a rotation with zstd is safe at any moment" {
	is_safe zstd
}

@test "raft-ship: compressing through a temporary name is safe at any moment" {
	is_safe logback
}

@test "raft-ship: two compressions to unusual names are safe once the second has begun" {
	is_safe logback-twice
}

@test "raft-ship: an archive that is filled while the files are listed is found" {
	is_safe logback 4 7
}

@test "raft-ship: copytruncate with delaycompress is safe at any moment" {
	is_safe copytruncate
}

@test "raft-ship: copytruncate with gzip is safe at any moment" {
	is_safe copytruncate-gzip
}

@test "raft-ship: copytruncate of a file that was empty is safe at any moment" {
	is_safe empty
}

@test "raft-ship: copytruncate of a file that had only its header is safe at any moment" {
	is_safe header
}

@test "raft-ship: copytruncate that leaves NULs is safe at any moment" {
	is_safe hole
}

@test "raft-ship: replacing FILE by a copy is safe at any moment" {
	is_safe rsync
}

@test "raft-ship: turning a link is safe at any moment" {
	is_safe link
}

@test "raft-ship: the next file of a pattern is safe at any moment" {
	is_safe pattern
}
