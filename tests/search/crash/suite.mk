# suite.mk - crashes: killed, cut off, flipped, failing
#
# Those of CRASH_MEM run the product on a disk in memory: the system calls in
# it are theirs. SEED= and STATES= show a failure again.
CRASH_WORK := $(patsubst %,$B/tests/search/crash/%.o,work plan care found look)
CRASH_RAM := $(patsubst %,$B/tests/search/crash/%.o,ram ram_states calls) \
	$B/tests/search/disk/names.o
CRASH_CALLS = open close read pread pwrite pwritev fsync fdatasync posix_fadvise \
	fstat statx stat ftruncate fallocate rename link unlink unlinkat mkdir opendir \
	readdir closedir dirfd fcntl readlink getrandom sync_file_range
# Small limits, so that a short history comes to them.
CRASH_LIMITED = lib/disk/history/sums lib/disk/history/checked
CRASH_LIB_OBJ := $(filter-out $(CRASH_LIMITED:%=$B/%.o),$(LIB_OBJ)) \
	$(CRASH_LIMITED:%=$B/tests/search/sim/%.o)
CRASH_MEMORY = alloc resize grow dup strdup free
CRASH_MEM := $(patsubst %,$B/tests/crash-%,states flips faults)

$(CRASH_MEM): OUR_LDFLAGS += $(CRASH_CALLS:%=-Wl,--wrap=%)
$B/tests/crash-faults: OUR_LDFLAGS += $(CRASH_MEMORY:%=-Wl,--wrap=mem_%)
$B/tests/crash-faults: $B/tests/search/crash/memory.o
$(CRASH_MEM): $B/tests/crash-%: $B/tests/search/crash/%.o $(CRASH_WORK) \
		$(CRASH_RAM) $(CRASH_LIB_OBJ) $(UNFORTIFIED)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $^ $(DEPS_LIBS)

$B/tests/crash-drive: $B/tests/search/crash/drive.o $(CRASH_WORK) $(CRASH_LIB_OBJ)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $^ $(DEPS_LIBS)

# A sanitizer would have to come first among what is preloaded.
$B/tests/crash-kill.so: $B/tests/search/crash/kill.o
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) -shared $(LDFLAGS) -o $@ $^

# Of the last, KILLS= says how many kills of each kind: all, or a number.
CRASH_SH := $(patsubst %,tests/search/crash/%.sh,cuts gates kills) tests/search/crash/members.bats

# SOME= takes that many of these programs and scripts, which SEED= chooses.
check-crash:
	@sh tests/tools/deps.sh build test full proof
	@$(MAKE) --no-print-directory check-crash-now

check-crash-now: all $(CRASH_MEM) $B/tests/crash-drive $B/tests/crash-kill.so
	@$(if $(SOME),env -u SEED) $(RUN_TESTS) --jobs 4 --comments \
		$(call some,$(CRASH_MEM) $(CRASH_SH))

check-crash-%: $B/tests/crash-%
	@$<

.PHONY: check-crash check-crash-now
