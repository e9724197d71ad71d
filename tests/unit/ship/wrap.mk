# These files of raft-ship are not in the library.
$B/tests/test_role: $B/cmd/ship/role.o $B/cmd/ship/names.o
