# suite.mk - the simulator of a queue, which runs the real queue_step()
QUEUE_OBJ := $(patsubst %.c,$B/%.o,$(wildcard tests/search/queue/*.c))

$B/tests/queue-sim: $(QUEUE_OBJ) $(LIB_A)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $(IN_ANY_ORDER) $(DEPS_LIBS)

tools: $B/tests/queue-sim

# COUNT= worlds from SEED= on; COUNT=1 prints all that happens.
check-queue: $B/tests/queue-sim
	@$(RUN_TESTS) --comments $^

.PHONY: check-queue
