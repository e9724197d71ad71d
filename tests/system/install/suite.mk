# suite.mk - what users install: packages, a tarball, a clone; and the service
#
# SOME= takes that many tests, which SEED= chooses, and always README's three commands.
INSTALL_BATS = $(patsubst %,tests/system/install/%.bats,install setup upgrade playbook architectures)

check-install:
	@sh tests/tools/deps.sh build test full system install
	@sh tests/system/install/prepare.sh
	@$(MAKE) --no-print-directory check-install-now

# With what prepare.sh has made.
check-install-now:
	@echo '# SEED=$(SEED)'
	@only=$$(sed -n 's/^@test "\(.*\)" {$$/\1/p' $(INSTALL_BATS) | grep -v minute | \
		xargs -d '\n' sh tests/tools/sample.sh '$(SEED)' '$(SOME)' | paste -sd '|') && \
		ONLY_TESTS=$(if $(SOME),"$$only|three commands") \
		$(RUN_TESTS) $(INSTALL_BATS)
	@cat build/install/system

.PHONY: check-install check-install-now
