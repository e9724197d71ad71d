#!/bin/sh
# python.sh - pyflakes finds nothing in any Python file, nor mypy in what is installed
set -eu

# shellcheck disable=SC2046 # File names here hold no spaces.
pyflakes3 $(git ls-files '*.py')
# Patroni has no type information.
# shellcheck disable=SC2046
mypy --strict --ignore-missing-imports --allow-subclassing-any --no-error-summary \
	--no-site-packages --cache-dir=build/mypy $(git ls-files 'cmd/*.py')
