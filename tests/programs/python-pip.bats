#!/usr/bin/env bats
# python-pip: install the module with pip, without a network.

load helpers

setup() {
	ROOT=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	LIB=$(dirname "$(command -v raft-append)")/../lib
	cd "$BATS_TEST_TMPDIR" || return
	export PYTHONDONTWRITEBYTECODE=1 PIP_NO_INDEX=1 PIP_NO_CACHE_DIR=1 PIP_CONFIG_FILE=/dev/null
	unset PYTHONPATH
}

teardown() {
	cluster_stop
}

is_installed() { # VENV
	LD_LIBRARY_PATH=$LIB "$1/bin/python" - "$(raft-append --version)" <<-'END'
		import importlib.metadata, os, sys, raftkit
		assert raftkit.__file__.startswith(sys.prefix)
		assert os.path.exists(raftkit.__path__[0] + "/py.typed")
		assert raftkit.__version__ == importlib.metadata.version("raftkit")
		assert raftkit.__version__ == sys.argv[1].split()[1]
		assert raftkit.append("hello") > 0
	END
}

import_fails() { # TEXT
	run -1 env LD_LIBRARY_PATH="$PWD" PYTHONPATH="$ROOT/lib/python" python3 -c 'import raftkit'
	[[ "$output" == *"ImportError: raftkit needs a libraftkit that is as new as the module: "*"$1"* ]]
	[[ "$output" == *"install the package libraftkit0"* ]]
}

@test "python: pip installs the module into a venv, from git and from a wheel" {
	local url=git+file://$PWD/source#subdirectory=lib/python
	mkdir -p source/lib
	cp -R "$ROOT"/lib/{include,python} source/lib
	git -C source init -q
	git -C source add .
	git -C source -c user.name=test -c user.email=test@example.org commit -q -m test
	cluster_start 1
	# With the system's setuptools, which pip would otherwise download.
	/usr/bin/python3 -m venv --system-site-packages one
	one/bin/pip install --no-build-isolation --ignore-installed "$url"
	one/bin/pip wheel --no-build-isolation "$url"
	rm -rf source
	is_installed one
	/usr/bin/python3 -m venv two
	two/bin/pip install raftkit-*-py3-none-any.whl
	is_installed two
}

@test "python: a wheel that is built from the source archive has the version" {
	mkdir lib
	cp -R "$ROOT"/lib/{include,python} lib
	(cd lib/python && /usr/bin/python3 -c 'import setuptools.build_meta as b; b.build_sdist("../..")')
	cmp {.,"$ROOT"}/lib/python/raftkit/_version.py
	rm -rf lib
	cluster_start 1
	/usr/bin/python3 -m venv --system-site-packages one
	one/bin/pip install --no-build-isolation --ignore-installed raftkit-*.tar.gz
	is_installed one
}

@test "python: a library that is unusable or old is an ImportError that says what to install" {
	# Unlike a missing file, this also hides a library that is installed.
	: >libraftkit.so.0
	import_fails 'libraftkit.so.0'
	echo 'int rk_version;' | cc -shared -o libraftkit.so.0 -x c -
	import_fails 'undefined symbol'
	# The library of 0.7.0.
	echo 'int rk_follower_open_skipping;' | cc -shared -o libraftkit.so.0 -x c -
	import_fails 'rk_group_runs'
}
