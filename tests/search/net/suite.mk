# suite.mk - histories of real clusters on networks of their own
#
# The programs here see members as their users do; they link the objects for
# what lib/base has.
NET_OBJ := $(patsubst %,$B/tests/search/net/%.o,history call check check_keys \
	replica safe archive)
NET_RUN_OBJ := $(patsubst %,$B/tests/search/net/%.o,wires distance cluster heal leaders \
	plan nemesis strike storm loss backups dumps rules verdicts)
NET_TESTS := $(patsubst tests/search/net/%.c,$B/tests/net-%,$(wildcard tests/search/net/test_*.c))
NET_BIN := $(patsubst %,$B/tests/net-%,run load $(if $(SANITIZE),,clock.so)) \
	$(NET_TESTS)
$B/tests/net-run: $(NET_RUN_OBJ)
$B/tests/net-load: $B/tests/search/net/load_keys.o $B/tests/search/net/load_calls.o
$(NET_TESTS): $B/tests/unit/support/unit.o
$B/tests/net-%: $B/tests/search/net/%.o $(NET_OBJ) $(LIB_OBJ)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $^ $(DEPS_LIBS) \
		$(if $(findstring test_,$@),-lcmocka)

# A sanitizer would have to come first among what is preloaded.
$B/tests/net-clock.so: $B/tests/search/net/clock.o
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) -shared $(LDFLAGS) -o $@ $^

net: all $(NET_BIN)

# The programs of the last release.
released:
	@sh tests/system/released/build.sh >/dev/null

# COUNT= histories from SEED= on, none of which begins after LIMIT= seconds.
check-net:
	@sh tests/tools/deps.sh build test full proof net
	@$(MAKE) --no-print-directory check-net-now

check-net-now: net released
	@$(RUN_TESTS) --comments \
		$(NET_TESTS) tests/search/net/run.sh

.PHONY: net released check-net check-net-now
