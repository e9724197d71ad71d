# suite.mk - the page at GET / in a real browser
check-page:
	@sh tests/tools/deps.sh build test full page
	@$(MAKE) --no-print-directory check-page-now

check-page-now: all
	@$(RUN_TESTS) tests/system/page/page.bats

.PHONY: check-page check-page-now
