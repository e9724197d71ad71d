# suite.mk - what depends on libraries, with those of another Debian
SUITE ?= trixie

# The packages are installed there, and only there. What was built for them is tested.
check-distro:
	@sh tests/tools/deps.sh system
	@sh tests/system/distro/run.sh $(SUITE) sh -c 'sh tests/tools/deps.sh build test deb && \
		prove tests/system/distro/packages.bats && make check-libraries B=$D/build/plain'

# HTTP, certificates, names, and clusters whose members are killed.
DEPENDENT_TESTS = $(HTTP_BIN) $(filter %_cert_dir %_client %_query,$(UNIT_BIN)) \
	$(foreach part,inbound outbound,\
		$(filter $B/tests/test_$(part)%,$(UNIT_BIN))) \
	$(addprefix tests/programs/,client-trust.bats cluster-addresses.bats cluster-failover.bats \
		cluster-names.bats cluster-transfer.bats http.bats listen.bats \
		operations.bats operations-members.bats tls.bats)

check-libraries:
	@sh tests/tools/deps.sh build test
	@$(MAKE) --no-print-directory -j$$(nproc) all $(TOOL_BIN) \
		$(filter $B/%,$(DEPENDENT_TESTS))
	@prove --jobs $(JOBS) --exec 'sh tests/tools/run-test.sh' $(DEPENDENT_TESTS)

.PHONY: check-distro check-libraries
