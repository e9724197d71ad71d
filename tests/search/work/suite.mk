# suite.mk - hosts that share work with raft-lock, raft-once and raft-each
#
# They are those of the histories in tests/search/net, whose objects this links.
WORK_OBJ := $(patsubst %,$B/tests/search/work/%.o,round host works events judge shown \
		with setup copy groups) \
	$(patsubst %,$B/tests/search/net/%.o,safe wires distance cluster heal leaders nemesis \
		storm strike loss archive history replica call backups check_keys rules)
WORK_BIN := $(patsubst %,$B/tests/work-%,round job test_judge)
$B/tests/work-round: $(WORK_OBJ)
$B/tests/work-job: $B/tests/search/work/job.o $B/tests/search/work/events.o
$B/tests/work-test_judge: $(patsubst %,$B/tests/search/work/%.o,test_judge judge \
	events works) $(UNIT_A)
$(WORK_BIN): $(LIB_A)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $(IN_ANY_ORDER) $(DEPS_LIBS) \
		$(if $(findstring test_,$@),-lcmocka)

work: all $(WORK_BIN) $(filter %.so,$(NET_BIN))

# COUNT= rounds from SEED= on, none of which begins after LIMIT= seconds.
check-work:
	@sh tests/tools/deps.sh build test full proof net
	@$(MAKE) --no-print-directory check-work-now

check-work-now: work released
	@$(RUN_TESTS) --comments \
		$B/tests/work-test_judge tests/search/work/run.sh

.PHONY: work check-work check-work-now
