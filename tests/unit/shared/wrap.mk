# The files that programs share are not in the library.
$B/tests/test_expired: $(CMD_A)
