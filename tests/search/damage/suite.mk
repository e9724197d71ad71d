# suite.mk - clusters whose disks are damaged
#
# The programs are those of users. Only their library has smaller limits, and
# comes first in LD_LIBRARY_PATH.
DAMAGE_LIMITED = lib/disk/history/sums lib/disk/history/checked lib/member/cluster/bootstrap \
	lib/member/history/key_table lib/member/server/server
DAMAGE_LIB = $B/tests/search/damage/libraftkit.so.0
DAMAGE_LIB_OBJ := $(filter-out $(DAMAGE_LIMITED:%=$B/%.o),$(LIB_OBJ)) \
	$(DAMAGE_LIMITED:%=$B/tests/search/damage/%.o)
$B/tests/search/damage/lib/%.o: lib/%.c tests/search/damage/limits.h | libraries
	$(call begin,CC)
	$Q$(CC) $(OUR_CPPFLAGS) -include tests/search/damage/limits.h $(OUR_CFLAGS) \
		$(CPPFLAGS) $(CFLAGS) -c -o $@ $<

$(DAMAGE_LIB): $(DAMAGE_LIB_OBJ)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) -shared -Wl,-soname,libraftkit.so.0 $(LDFLAGS) \
		-o $@ $^ $(DEPS_LIBS)

$B/tests/search/damage/eio.o: OUR_CFLAGS += -U_FORTIFY_SOURCE
$B/tests/search/damage/eio.so: $B/tests/search/damage/eio.o
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) -shared $(LDFLAGS) -o $@ $^

damage: all $(DAMAGE_LIB) $B/tests/search/damage/eio.so

# Each class of damage COUNT= times from SEED= on; ONLY= is a pattern of names.
check-damage:
	@sh tests/tools/deps.sh build damage
	@$(MAKE) --no-print-directory check-damage-now

check-damage-now: damage
	@$(RUN_TESTS) --comments tests/search/damage/run.sh \
		$(if $(ONLY),,tests/search/damage/alone.bats)

-include $(wildcard $B/tests/search/damage/lib/*/*.d $B/tests/search/damage/lib/*/*/*.d)

.PHONY: damage check-damage check-damage-now
