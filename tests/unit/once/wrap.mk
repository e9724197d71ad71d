# These files of raft-once are not in the library.
$B/tests/test_schedule $B/tests/test_slot $B/tests/test_crontab $B/tests/test_past: $(CMD_A)
$B/tests/unit/once/test_schedule.o: OUR_CPPFLAGS += \
	-DSCHEDULES='"$(CURDIR)/tests/unit/once/schedules.tsv"'
