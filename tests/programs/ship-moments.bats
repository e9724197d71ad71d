#!/usr/bin/env bats
# A rotation, and a kill, before each file operation of raft-ship; see tools/rotations.py.

load moments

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
