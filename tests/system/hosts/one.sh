#!/bin/sh
# one.sh - run one cell of the table: one.sh FAULT:ROLE
set -eu

# The cell needs its own mounts.
CELL=$1 KEEP_NETWORK='' exec sh tests/tools/run-test.sh tests/system/hosts/cell.bats
