# suite.mk - members and clients behind narrow links; as root
#
#   make check-links                    all tests, side by side
#   make check-links LINKS='log join'   those whose names begin with these words
#   make check-links-quick              a few that also pass on a busy machine
LINKS = $(shell sed -n 's/^@test "\([a-z0-9-]*\):.*/\1/p' tests/system/links/links.bats)

$B/tests/link-cable: $B/tests/system/links/cable.o $(patsubst %,$B/lib/base/%.o,clock mem prng)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $^

links: all $B/tests/link-cable

check-links check-links-quick:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory $@-now

# A compiler beside the tests would cause elections.
check-links-now: links
	$(if $(filter released,$(LINKS)),@sh tests/system/released/build.sh >/dev/null)
	@$(RUN_LINKS) $(LINKS)

check-links-quick-now: links
	@$(RUN_LINKS) $(filter quick-%,$(LINKS))

RUN_LINKS = $(RUN_TESTS) --jobs 12 --comments --exec 'sh tests/system/links/one.sh'

.PHONY: links check-links check-links-now check-links-quick check-links-quick-now
