# suite.mk - the seeded bugs
#
# Each is planted in a copy of one source file; that is compiled by itself and
# linked, with the other objects as they are, into what the check needs.
BUG_CFLAGS = $(filter-out -M% -W%,$(OUR_CFLAGS)) $(CPPFLAGS) $(CFLAGS) -w
check-bugs: export BUG_TREE = $B
check-bugs: export BUG_JOBS = $(JOBS)
check-bugs: export BUG_COMPILE = $(CC) -D_GNU_SOURCE -Ilib -Ilib/include -Icmd $(DEPS_CFLAGS) \
	$(BUG_CFLAGS) -c
check-bugs: export BUG_LINK = $(CC) $(OUR_LDFLAGS) $(LDFLAGS) -Wl,--strip-debug
check-bugs: export BUG_LIBS = $(DEPS_LIBS)
check-bugs: export BUG_LIB_OBJ = $(LIB_OBJ)
check-bugs: export BUG_PROGRAMS = $(notdir $(CMD_BIN))
check-bugs: export BUG_PROGRAM_LIBS = $(CMD_A) $(PROGRAM_LDFLAGS) $(SHIP_LIBS)
check-bugs: export BUG_DRIVE_OBJ = $B/tests/tools/core-drive.o $(DRIVE_OBJ)
check-bugs: export BUG_NET_OBJ = $B/tests/search/net/run.o $(NET_RUN_OBJ) $(NET_OBJ)
check-bugs: export BUG_SIM_OBJ = $(SIM_OBJ)
check-bugs: export BUG_SIM_LIB_OBJ = $(SIM_LIB_OBJ)
check-bugs: export BUG_QUEUE_OBJ = $(QUEUE_OBJ)
check-bugs: export BUG_CRASH_OBJ = $B/tests/search/crash/states.o $(CRASH_WORK) \
	$(CRASH_RAM)
check-bugs: export BUG_CRASH_LIB_OBJ = $(CRASH_LIB_OBJ)
$(foreach m,call resume,\
	$(eval check-bugs: export BUG_MODEL_$m = $$(MODEL_$m))\
	$(eval check-bugs: export BUG_LDFLAGS_$m = $$(MODEL_WRAP_$m)))
check-bugs: export BUG_LDFLAGS_crash = $(CRASH_CALLS:%=-Wl,--wrap=%)
check-bugs: export BUG_LDFLAGS_sim = $(SIM_CALLS:%=-Wl,--wrap=%)
$(foreach v,$(filter WRAP_test_%,$(.VARIABLES)),\
	$(eval check-bugs: export $(v:WRAP_%=BUG_LDFLAGS_%) = $$($v)))

# BUGS= names some of them; SOME= takes that many, which SEED= chooses.
check-bugs: all tools net work $B/tests/sim-run $B/tests/crash-states
	@sh tests/search/bugs/run.sh $(if $(BUGS),$(BUGS:%=tests/search/bugs/%.bug),\
		$(if $(SOME),$(call some,$(wildcard tests/search/bugs/*.bug))))

.PHONY: check-bugs
