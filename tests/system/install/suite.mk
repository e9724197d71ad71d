# suite.mk - what users install: packages, a tarball, a clone; and the service
#
# SOME= takes that many tests, which SEED= chooses.
check-install:
	@sh tests/tools/deps.sh build test system install
	@sh tests/system/install/prepare.sh
	@$(MAKE) --no-print-directory check-install-now

# With what prepare.sh has made.
check-install-now:
	@echo '# SEED=$(SEED)'
	@only=$$(sed -n 's/^@test "\(.*\)" {$$/\1/p' tests/system/install/install.bats | \
		xargs -d '\n' sh tests/tools/sample.sh '$(SEED)' '$(SOME)' | paste -sd '|') && \
		ONLY_TESTS=$(if $(SOME),$$only) \
		prove --exec 'sh tests/tools/run-test.sh' tests/system/install/install.bats
	@cat build/install/system

.PHONY: check-install check-install-now
