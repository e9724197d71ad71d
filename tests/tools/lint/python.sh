#!/bin/sh
# python.sh - pyflakes finds nothing in any Python file, nor mypy in what is installed or new
set -eu

# shellcheck disable=SC2046 # File names here hold no spaces.
pyflakes3 $(git ls-files '*.py')
check() {
	mypy --strict --no-error-summary --no-site-packages --cache-dir=build/mypy "$@"
}

check lib/python/raftkit cmd/files/share/doc/raftkit/examples/client/*.py
check tests/tools/*.py
# One at a time, as examples may share a name.
new=$(sh "$(dirname "$0")/new.sh" 'lib/*.py' 'cmd/*.py' ':!lib/python/raftkit')
for file in $new; do
	(export MYPYPATH=lib/python && check "$file")
done
# Patroni has no type information.
check --ignore-missing-imports --allow-subclassing-any cmd/files/share/raftkit/patroni/*.py
