#!/usr/bin/env bats
# As ship-moments.bats, for the rotations that do not rename FILE.

load moments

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
