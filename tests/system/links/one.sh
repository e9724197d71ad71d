#!/bin/sh
# one.sh - run the test of links.bats whose name begins with this word
set -eu

ONLY_TESTS="^$1:" exec sh tests/tools/run-test.sh tests/system/links/links.bats
