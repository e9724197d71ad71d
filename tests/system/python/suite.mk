# suite.mk - raftkit.tasks with the newest Python, and under gunicorn
PYTHON_ROOT = $(abspath build/conda/python)
PYTHON_TESTS = tests/programs/library/python-tasks.bats tests/system/python/gunicorn.bats

check-python: $(PYTHON_ROOT)/bin/gunicorn
	@sh tests/tools/deps.sh build test
	@$(MAKE) --no-print-directory check-python-now

check-python-now: export PATH := $(PYTHON_ROOT)/only:$(PATH)
check-python-now: all
	@python3 --version
	@$(RUN_TESTS) --jobs $(JOBS) $(PYTHON_TESTS)

$(PYTHON_ROOT)/bin/gunicorn:
	@command -v micromamba >/dev/null || { \
		echo 'Nothing was tested: that needs micromamba.' >&2; \
		exit 1; }
	@rm -rf $(PYTHON_ROOT)
	@micromamba create -q -y -p $(PYTHON_ROOT) -c conda-forge python pip
	@$(PYTHON_ROOT)/bin/python3 -m pip install -q --root-user-action=ignore gunicorn
	@mkdir $(PYTHON_ROOT)/only
	@ln -s ../bin/python3 $(PYTHON_ROOT)/only

.PHONY: check-python check-python-now
