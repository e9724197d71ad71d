# suite.mk - the module for Patroni, with Debian's Patroni and PostgreSQL
#
# With PATRONI_SOURCE=DIR, a checkout of Patroni, also its feature tests, as root.
POSTGRESQL = tests/system/recipes/postgresql.bats tests/system/postgresql/module.bats
FEATURES = $(PATRONI_SOURCE)/features/*.feature
PG_TREE = build/debian/patroni-postgresql

postgresql-deps:
	@sh tests/tools/deps.sh build test full postgresql $(if $(PATRONI_SOURCE),features)
	@sh tests/system/postgresql/unpack.sh $(PG_TREE)

check-postgresql: postgresql-deps
	@$(MAKE) --no-print-directory check-postgresql-now

check-postgresql-now: export PG_ROOT = $(abspath $(wildcard $(PG_TREE)))
check-postgresql-now: all
	@$(RUN_TESTS) --jobs $(JOBS) $(POSTGRESQL)
	$(if $(PATRONI_SOURCE),@$(RUN_TESTS) --jobs 4 --comments --may-skip 'by Patroni' \
		--exec 'sh tests/system/postgresql/features.sh' $(FEATURES))

.PHONY: postgresql-deps check-postgresql check-postgresql-now
