# suite.mk - the example of a worker for Node.js
NODE_ROOT = build/node
ESLINT = $(NODE_ROOT)/node_modules/.bin/eslint
NODE_FILES = cmd/files/share/doc/raftkit/examples/http/worker.mjs $(wildcard tests/system/node/*.mjs)

check-node: $(ESLINT)
	@sh tests/tools/deps.sh build test
	@cp tests/system/node/eslint.config.mjs $(NODE_ROOT)
	@$(ESLINT) --config $(NODE_ROOT)/eslint.config.mjs $(NODE_FILES)
	@$(MAKE) --no-print-directory check-node-now

check-node-now: all
	@$(RUN_TESTS) tests/system/node/worker.bats

$(ESLINT):
	@node -e 'process.exit(+(parseInt(process.versions.node) < 26))' || { \
		echo 'Nothing was tested: that needs Node.js 26.' >&2; \
		exit 1; }
	@npm install --silent --ignore-scripts --prefix $(NODE_ROOT) eslint @eslint/js globals

.PHONY: check-node check-node-now
