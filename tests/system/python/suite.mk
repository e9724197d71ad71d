# suite.mk - raftkit.tasks with the newest Python, and under gunicorn
#
# gunicorn has an environment of its own, as conda-forge builds it only for older versions.
PYTHON_ROOT = $(abspath build/conda/python)
export GUNICORN = $(PYTHON_ROOT)/gunicorn/bin/gunicorn
PYTHON_TESTS = tests/programs/library/python-tasks.bats tests/system/python/gunicorn.bats

check-python: $(GUNICORN)
	@sh tests/tools/deps.sh build test
	@$(MAKE) --no-print-directory check-python-now

check-python-now: export PATH := $(PYTHON_ROOT)/only:$(PATH)
check-python-now: all
	@python3 --version
	@$(RUN_TESTS) --jobs $(JOBS) $(PYTHON_TESTS)

$(GUNICORN):
	@command -v micromamba >/dev/null || { \
		echo 'Nothing was tested: that needs micromamba.' >&2; \
		exit 1; }
	@rm -rf $(PYTHON_ROOT)
	@micromamba create -q -y -p $(PYTHON_ROOT)/newest -c conda-forge python
	@mkdir $(PYTHON_ROOT)/only
	@ln -s ../newest/bin/python3 $(PYTHON_ROOT)/only
	@micromamba create -q -y -p $(PYTHON_ROOT)/gunicorn -c conda-forge gunicorn

.PHONY: check-python check-python-now
