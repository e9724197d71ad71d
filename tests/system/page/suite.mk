# suite.mk - the page at GET / in a real browser
# SOME= takes that many files, which SEED= chooses.
PAGE_TESTS = $(patsubst %,tests/system/page/%.bats,page trouble site entries verdict runs work)

check-page:
	@sh tests/tools/deps.sh build test full page alerts
	@$(MAKE) --no-print-directory check-page-now

check-page-now: export PATH := $(PATH):$(abspath build/debian/prometheus/usr/bin)
check-page-now: all $B/tests/skewed.so
	@$(RUN_TESTS) $(call some,$(PAGE_TESTS))

# README's picture of that page. It needs root, or user namespaces.
picture:
	@sh tests/tools/deps.sh build test page picture
	@$(MAKE) --no-print-directory picture-now

picture-now: all
	@PICTURE=$(CURDIR)/man/status-page.png $(RUN_TESTS) tests/system/page/picture.bats

.PHONY: check-page check-page-now picture picture-now
