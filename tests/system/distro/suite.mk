# suite.mk - tests on a fresh Debian
#
#   make check-distro          the packages, and what depends on libraries
#   make check-distro WHO=...  `make check', perhaps with FULL=1, as root, user, container
#                              or confined (see check.sh). It takes the last commit:
#                              FROM=clone (shallow), or FROM=dist
SUITE ?= trixie
FROM = clone
DISTRO_SOURCES = build/distro/$(SUITE)-$(WHO)
ON_DISTRO = sh tests/tools/deps.sh system && sh tests/system/distro/run.sh $(SUITE)

check-distro: distro-$(or $(WHO),packages)

# The packages are installed there, and only there. What was built for them is tested.
# The first test compiles everything, which on a busy machine outlasts the usual limit.
distro-packages:
	@$(ON_DISTRO) sh -c 'sh tests/tools/deps.sh build test full deb && \
		KEEP_NETWORK=1 TEST_SECONDS=1800 $(RUN_TESTS) tests/system/distro/packages.bats && \
		KEEP_NETWORK=1 $(RUN_TESTS) tests/system/distro/logs.bats && \
		make check-libraries B=$D/build/plain'

distro-root distro-user distro-container distro-confined: distro-from-$(FROM)
	@$(ON_DISTRO) sh tests/system/distro/check.sh $(WHO) $(DISTRO_SOURCES) $(FULL)

distro-from-clone:
	@rm -rf $(DISTRO_SOURCES)
	@$(GIT) clone -q --depth 1 file://$(CURDIR) $(DISTRO_SOURCES)

distro-from-dist: dist
	@rm -rf $(DISTRO_SOURCES) && mkdir -p $(DISTRO_SOURCES)
	@tar -x -C $(DISTRO_SOURCES) --strip-components=1 -f build/$(DIST).tar.gz

# HTTP, certificates, names, clusters whose members are killed, and Rust's coreutils.
DEPENDENT_TESTS = $(HTTP_BIN) $(filter %_cert_dir %_client %_query,$(UNIT_BIN)) \
	$(foreach part,inbound outbound,\
		$(filter $B/tests/test_$(part)%,$(UNIT_BIN))) \
	$(addprefix tests/programs/,client-trust.bats cluster-addresses.bats cluster-failover.bats \
		cluster-names.bats cluster-transfer.bats http.bats listen.bats \
		operations.bats operations-members.bats other-systems.bats tls.bats)

check-libraries:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory -j$$(nproc) all $(TOOL_BIN) \
		$(filter $B/%,$(DEPENDENT_TESTS))
	@$(RUN_TESTS) --jobs $(JOBS) $(DEPENDENT_TESTS)

.PHONY: check-distro check-libraries distro-packages distro-root distro-user \
	distro-container distro-confined distro-from-clone distro-from-dist
