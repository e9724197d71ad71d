#!/usr/bin/env bats

# The example programs in C++.

load examples-all

@test "examples: those in C++ work when they are killed, or run twice at once" {
	all_work cpp
}
