# suite.mk - 32-bit ARM and arm64 under qemu-user; see README.md here
ARCHES ?= armhf arm64
ARM_JOBS ?= $(shell nproc)
TRIPLET_armhf = arm-linux-gnueabihf
TRIPLET_arm64 = aarch64-linux-gnu

check-arm:
	@sh tests/tools/deps.sh build test full arm
	@$(MAKE) --no-print-directory -j$(ARM_JOBS) all $(ARCHES:%=cross-%)
	@ARCHES='$(ARCHES)' $(RUN_TESTS) --jobs $(ARM_JOBS) \
		tests/system/arm/mixed.bats \
		$(foreach arch,$(ARCHES),$(EMULATED_TESTS:%=build/$(arch)/qemu/%))

# The tests that cannot run under qemu-user; README.md says why.
EMULATED_TESTS = $(filter-out test_outbound_lost,$(notdir $(UNIT_BIN)))
EXCEPT_test_outbound = transfer_stalls_only_after_its_last_byte
EXCEPT_test_outbound_name = child_keeps_addresses_and_looks_up_by_itself_directly
EXCEPT_test_inbound_room = member_does_not_wait_long_behind_a_crowd
EXCEPT_test_program = missing_program_is_named

build/%/root:
	@sh tests/system/arm/sysroot.sh $* $@

cross-%: build/%/root
	@PKG_CONFIG_SYSROOT_DIR=$(abspath $<) \
		PKG_CONFIG_LIBDIR=$</usr/lib/$(TRIPLET_$*)/pkgconfig \
		$(MAKE) --no-print-directory B=build/$* WERROR=1 \
		CC='$(TRIPLET_$*)-gcc --sysroot=$(abspath $<)' emulated

# The rest is for that make. Each program gets a script that runs it under qemu.
emulated: all $(addprefix $B/qemu/,$(notdir $(CMD_BIN)) $(EMULATED_TESTS))

emulate = printf '\#!/bin/sh\n%sexec qemu-%s -L %s %s "$$@"\n' '$(EXCEPT_$(@F):%=EXCEPT=% )' \
	$(firstword $(subst -, ,$(MACHINE))) $(abspath $B/root $<) >$@ && chmod +x $@

$B/qemu/raft-%: $B/bin/raft-%
	@mkdir -p $(@D) && $(emulate)

$B/qemu/test_%: $B/tests/test_%
	@mkdir -p $(@D) && $(emulate)

.PHONY: check-arm emulated
