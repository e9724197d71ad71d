# suite.mk - going on for as long as one likes, and the page made of it
#
#   make soak MINUTES=150    add to the ledger; SUITES= names some of them
#   make scoreboard          make the page from the ledger
#
# Both are in build/soak.

# What the suites need, so that several can run at a time.
suites: postgresql-deps
	@sh tests/tools/deps.sh build test full lint proof net page alerts recipes deb \
		system install
	@$(MAKE) --no-print-directory suites-now

suites-now: links all tools net released work damage $B/tests/sim-run $(CRASH_MEM) \
	$B/tests/crash-drive $B/tests/crash-kill.so $B/tests/skewed.so

SCOREBOARD = sh tests/search/soak/page.sh >build/soak/SCOREBOARD.md && \
	echo build/soak/SCOREBOARD.md

soak: suites
	@$(MAKE) --no-print-directory fuzz sanitize
	@B=$B sh tests/search/soak/soak.sh $(or $(MINUTES),10) $(SUITES); status=$$?; \
		$(SCOREBOARD) && exit $$status

scoreboard:
	@[ -d build/soak ] || { echo 'no ledger yet: run make soak' >&2; exit 1; }
	@$(SCOREBOARD)

.PHONY: suites suites-now soak scoreboard
