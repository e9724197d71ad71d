# tests.mk - building the tests and running them; included by the Makefile
#
# A suite that needs more than this has a directory with a suite.mk of its own.

PRELOADED = $B/tests/unwatched.so $B/tests/skewed.so $B/tests/metered.so $B/tests/halted.so \
	$B/tests/renamed.so $B/tests/hurried.so
TOOL_SRC := $(filter-out $(PRELOADED:$B/tests/%.so=tests/tools/%.c),$(wildcard tests/tools/*.c))
TOOL_BIN := $(TOOL_SRC:tests/tools/%.c=$B/tests/%) $(PRELOADED) $B/tests/unguarded/raft-node
DRIVE_OBJ := $(patsubst %.c,$B/%.o,$(wildcard tests/tools/drive/*.c))
UNIT_SRC := $(wildcard tests/unit/*/test_*.c tests/unit/*/*/test_*.c)
UNIT_BIN := $(addprefix $B/tests/,$(basename $(notdir $(UNIT_SRC))))
UNIT_OBJ := $(patsubst %.c,$B/%.o,$(wildcard tests/unit/support/*.c))
SCENARIOS := $(wildcard tests/scenario/*.txt)
BATS := $(wildcard tests/programs/*.bats tests/programs/library/*.bats)
# The files of `make check', beside the unit tests and the scenarios: those that prove most
# for their time. A test there that needs a right, or a package of the kind `full', has the
# tag `full', and runs only with FULL=1.
MAIN_BATS = $(patsubst %,tests/programs/%.bats,raft-append raft-append-keys raft-append-text \
	raft-backup raft-bench raft-bench-tls raft-cluster raft-dump raft-dump-follow raft-dump-healthy \
	raft-each raft-each-groups raft-each-jobs raft-each-kills raft-each-latest raft-each-leases raft-forget \
	raft-lock raft-lock-kept raft-lock-lost \
	raft-member raft-node raft-node-program raft-once raft-once-cron raft-once-crontab raft-setup raft-ship \
	raft-snapshot raft-status raft-append-resume invitations commands http keys later queue-routes cluster-failover cluster-snapshot library readme \
	$(addprefix library/,arguments calls errors lock member python queue worker))
MAIN_UNIT_BIN = $(filter-out %/test_outbound_lost,$(UNIT_BIN))
# These take longest, and mostly wait for timers or the disk. So they begin first, and
# what computes runs beside them.
LONGEST = $(foreach name,raft-once-crontab operations-setup wrapped late-routes ship-moments \
	renewal raft-each-leases cluster-full ship-moments-copies cluster-transfer cluster-stress \
	half-alive operations-recover machine-faults raft-bench raft-each-queue raft-lock-lost \
	interface cluster-membership raft-node-check session log-repair progress torn-write \
	signers stalls ship-archives raft-each-retries \
	raft-once time-limits lock-waiters cluster-snapshot raft-append raft-member \
	raft-lock-kept cluster-failover,$(filter %/$(name).bats,$(TESTS))) \
	$(foreach name,keep_older keep_keys old_group outbound_name client_read client_hang \
		server_recover_fault,$(filter %/test_$(name),$(TESTS))) \
	$(filter %/http-abuse %/model-call,$(TESTS))

# Unit tests and tools take from archives what they need: so they reach what is
# hidden, and link in a third of the time. Other objects may follow an archive.
IN_ANY_ORDER = -Wl,--start-group $^ -Wl,--end-group
LIB_A = $B/lib/all.a
UNIT_A = $B/tests/unit/all.a
$(LIB_A): $(LIB_OBJ)
$(UNIT_A): $(UNIT_OBJ)
$(LIB_A) $(UNIT_A):
	$(call begin,AR)
	$Qrm -f $@ && ar rcs $@ $^

# Each unit test is built often and runs once: so it is quick to build, not to run.
$B/tests/unit/%.o: OUR_CPPFLAGS += -iquote tests/unit/support
$B/tests/unit/%.o: OUR_CFLAGS += -O0 -U_FORTIFY_SOURCE
# Their lengths are small, so they need no casts for a size_t of 32 bits.
$B/tests/unit/%.o: OUR_CFLAGS += $(if $(LARGE_FILES),-Wno-conversion -Wno-sign-conversion)
# With sanitizers gold warns of each of their symbols.
QUICK_LD := $(if $(SANITIZE),,$(if $(shell command -v ld.gold),-fuse-ld=gold))

$(foreach source,$(UNIT_SRC),\
	$(eval $B/tests/$(basename $(notdir $(source))): $B/$(source:.c=.o)))
$(UNIT_BIN): $(UNIT_A) $(LIB_A)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(QUICK_LD) $(WRAP_$(@F)) $(WRAP_64) $(LDFLAGS) -o $@ \
		$(IN_ANY_ORDER) -lcmocka $(DEPS_LIBS)

# With LARGE_FILES glibc gives these calls other names, such as pread64.
CALLS_64 = $(if $(LARGE_FILES),open pread pwrite pwritev fallocate readdir fcntl \
	fstatfs posix_fadvise)
$B/tests/unit/%.o: OUR_CPPFLAGS += $(foreach f,$(CALLS_64),\
	-D__wrap_$f=__wrap_$f64 -D__real_$f=__real_$f64)
WRAP_64 = $(foreach f,$(CALLS_64),\
	$(if $(filter --wrap=$f,$(subst $(comma), ,$(WRAP_$(@F)))),-Wl$(comma)--wrap=$f64))

# A program that replaces calls of libc needs this; the unit tests get it from $(UNIT_A).
UNFORTIFIED = $B/tests/unit/support/unfortified.o

# A test replaces functions at link time if the wrap.mk beside it has a WRAP_test_NAME.
include $(wildcard tests/unit/*/wrap.mk tests/unit/*/*/wrap.mk)

$B/tests/%: $B/tests/tools/%.o $(LIB_A)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $(IN_ANY_ORDER) $(DEPS_LIBS)

$B/tests/core-drive: $(DRIVE_OBJ)

$B/tests/unguarded/raft-node: $B/cmd/raft-node.o $B/tests/unit/support/unguarded.o $(CMD_A) $(LIB_A)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(WRAP_UNGUARDED) $(LDFLAGS) -o $@ $(IN_ANY_ORDER) $(DEPS_LIBS)

# It uses the library as other programs do.
$B/tests/client-use: $B/tests/tools/client-use.o $(SO)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $< $(PROGRAM_LDFLAGS)

# Without sanitizers, as programs get it that know of none.
$B/tests/%.so: tests/tools/%.c
	$(call begin,LINK)
	$Q$(CC) -std=c23 -D_GNU_SOURCE -O2 -Wall -Wextra -fPIC -shared -o $@ $<

tools: $(TOOL_BIN) $(UNIT_BIN)

# Not ?=, or a make for another tree would keep what the one above it has exported.
export RAFTKIT_BIN = $(abspath $B)/bin
export RAFTKIT_TESTS = $(abspath $B)/tests
# Tests must not use the client settings of this machine.
export RAFT_CONFIG := /dev/null
export RAFT_SOCKET_DIR :=
# What makes programs that link the library.
export RAFTKIT_CC = $(CC) $(SANITIZE:%=-fsanitize=%)
# Everything that tests prints TAP, and this adds it up. The system's python3 runs it, as the
# shim of a version manager would put its own, slower python3 first in the tests' PATH.
RUN_TESTS = $(or $(wildcard /usr/bin/python3),python3) -B $(CURDIR)/tests/tools/run_tests.py

# `make check' takes a sample of long enumerations, with the seed SAMPLE. With FULL=1,
# it does so only if SAMPLE is given.
NEW_SEED = $(shell awk 'BEGIN { srand(); printf "%d", 1 + rand() * 999999 }')
check-now: override SAMPLE := $(or $(SAMPLE),$(if $(FULL),,$(NEW_SEED)))
MAIN_TESTS = $(MAIN_BATS) $(MAIN_RELEASED) $(MAIN_UNIT_BIN) $(MODEL_BIN) $(SCENARIOS)
check-now: TESTS = $(if $(FULL),$(BATS) $(RELEASED) $(UNIT_BIN) $(HTTP_BIN) $(MODEL_BIN) \
	$(SCENARIOS),$(MAIN_TESTS))
check-now: export WITHOUT_FULL = $(if $(FULL),,1)
check-now: EPILOGUE = $(if $(FULL),,--epilogue \
	'These are the main tests. To run all: make check FULL=1 (best as root; see tests/README.md)')
check-unit: TESTS = $(UNIT_BIN)
check-scenario: TESTS = $(SCENARIOS)
check-cmd: TESTS = $(BATS)
check-cluster: TESTS = $(filter tests/programs/cluster-%,$(BATS))
check-build check-now: all tools
check-unit: $(UNIT_BIN)
check-scenario check-cluster: $(TOOL_BIN)
check-cmd: $(if $(filter-out tests/programs/library/%,$(BATS)),$(TOOL_BIN))
check-now check-changed-now check-unit check-scenario check-cmd check-cluster: all
	$(if $(SAMPLE),@echo 'SAMPLE=$(SAMPLE) repeats the sampled cases.')
	@SAMPLE=$(SAMPLE) $(RUN_TESTS) --jobs $(JOBS) $(EPILOGUE) $(LONGEST) \
		$(filter-out $(LONGEST),$(TESTS))

# The tests that belong to what differs from the commit SINCE, sampled as by `make check'.
SINCE ?= HEAD
check-changed:
	@sh tests/tools/deps.sh build test
	@chosen=$$(sh tests/tools/changed.sh '$(SINCE)') && { [ -z "$$chosen" ] || \
		$(AGAIN) check-changed-now CHOSEN="$$(echo $$chosen)"; }
CHANGED = $(sort $(if $(filter main,$(CHOSEN)),$(MAIN_TESTS)) \
	$(filter-out main %.c,$(CHOSEN)) \
	$(patsubst %.c,$B/tests/%,$(notdir $(filter %.c,$(CHOSEN)))))
check-changed-now: override SAMPLE := $(or $(SAMPLE),$(NEW_SEED))
check-changed-now: export WITHOUT_FULL = 1
check-changed-now: TESTS = $(CHANGED)
check-changed-now: $(TOOL_BIN) $(filter $B/%,$(CHANGED)) \
	$(if $(filter main tests/programs/library%,$(CHOSEN)),tools)

# For clangd and other tools that need the compiler's arguments.
build/compile_commands.json: always
	@mkdir -p $(@D)
	@$(MAKE) -nB all tools | jq -Rn '[inputs | select(test(" -c -o .*[.]c$$")) | '\
	'{directory: env.PWD, command: ., file: split(" ")[-1]}]' >$@

# Reads the objects, too: what the core calls, and who calls what is banned.
lint: all
	@CLANG_FORMAT=$(CLANG_FORMAT) B=$B sh tests/tools/lint/lint.sh

check-release:
	@.ci/run release

check-all:
	@.ci/run all

rows:
	@sh tests/tools/rows.sh

.PHONY: tools check-build check-now check-unit check-scenario check-cmd check-cluster \
	check-changed check-changed-now check-release check-all lint rows

include $(wildcard tests/*/suite.mk tests/*/*/suite.mk)

-include $(wildcard $B/tests/*/*.d $B/tests/*/*/*.d $B/tests/*/*/*/*.d)
