# suite.mk - the program, library and Python tests of the last release, unchanged
#
# They run this tree's programs, library and Python module. SOME= takes that many
# files, which SEED= chooses; FILES= names some, as in FILES='keys.bats library/lock.bats'.
PREVIOUS = $(shell sh tests/system/released/last.sh)
PREVIOUS_TREE = $(abspath build/previous)
PREVIOUS_B = $(PREVIOUS_TREE)/build/plain
PREVIOUS_FILES = $(or $(FILES:%=tests/programs/%),\
	tests/programs/*.bats tests/programs/library/*.bats build/plain/tests/http-abuse)

check-previous:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory $(PARALLEL) check-previous-now

$B/tests/stepped-raft-each: $B/cmd/raft-each.o $B/tests/system/previous/stepped.o $(CMD_A) $(SO)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) -Wl,--wrap=work_run $(LDFLAGS) -o $@ $(filter-out $(SO),$^) \
		$(PROGRAM_LDFLAGS)

check-previous-now: all $B/tests/core-drive $B/tests/stepped-raft-each
	@sh tests/system/previous/prepare.sh $(PREVIOUS) $B $(PREVIOUS_TREE)
	$(if $(SOME),@echo '# SEED=$(SEED)')
	@cd $(PREVIOUS_TREE) && env -u MAKEFLAGS -u SEED \
		PATH="$(CURDIR)/tests/system/previous/bin:$$PATH" \
		RAFTKIT_BIN=$(PREVIOUS_B)/bin RAFTKIT_TESTS=$(PREVIOUS_B)/tests \
		LIBRARY_TESTS=$(PREVIOUS_B)/tests/programs/library \
		$(RUN_TESTS) --jobs $(JOBS) \
		--may-fail $(CURDIR)/tests/system/previous/changed.txt \
		$$(sh tests/tools/sample.sh '$(SEED)' '$(SOME)' $(PREVIOUS_FILES))

.PHONY: check-previous check-previous-now
