# suite.mk - one host fails in some way, and the others go on working; as root
#
#   make check-hosts                       every cell, and then the table
#   make check-hosts FAULTS='inward mtu'   these rows; see faults.bash
#   make check-hosts ROLES=leader          these columns; see cell.bats
#   make check-hosts SOME=6 SEED=7         a sample of the cells
#   make check-hosts RAFTKIT_BIN=DIR       with other programs
#
# STAY= is how many seconds a fault stays, at least 30. Traces are judged only if it is 80
# or more. SCALE=3 triples all timeouts, all bounds and the stay, for a busy machine.
FAULTS = $(shell sed -n 's/^fault_\([a-z-]*\)().*/\1/p' tests/system/hosts/faults.bash)
ROLES = leader follower w-leader w-follower witness
STAY = $(if $(SOME),30,85)
SCALE = 1
# With more cells for each core, a verdict takes longer than a restarting member is down.
AT_ONCE = $(shell echo $$(($$(nproc) * 5)))
HOSTS_RESULTS = $(abspath $B)/hosts

# A witness has no state machine. No seed repeats a loss of packets, so a sample has none.
HOSTS_CELLS = $(call some,$(filter-out machine:witness $(if $(SOME),loss:%), \
	$(foreach fault,$(FAULTS),$(addprefix $(fault):,$(ROLES)))))

check-hosts:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory check-hosts-now

check-hosts-now: $(if $(filter file,$(origin RAFTKIT_BIN)),all) \
		$B/tests/link-cable $B/tests/skewed.so
	$(if $(SOME),@echo '# SEED=$(SEED)')
	@rm -rf $(HOSTS_RESULTS)
	@STAY=$(STAY) SCALE=$(SCALE) RESULTS=$(HOSTS_RESULTS) $(RUN_TESTS) --jobs $(AT_ONCE) \
		--exec 'sh tests/system/hosts/one.sh' $(HOSTS_CELLS); status=$$?; \
		sh tests/system/hosts/table.sh $(HOSTS_RESULTS) '$(FAULTS)' '$(ROLES)'; \
		exit $$status

.PHONY: check-hosts check-hosts-now
