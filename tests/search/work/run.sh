#!/bin/sh
# run.sh - rounds of hosts that share work, side by side. TAP.
#
# As histories in tests/search/net, with the same variables.
set -eu

export PROGRAM=work-round COUNT="${COUNT:-8}" LIMIT="${LIMIT:-60}" \
	JOBS_NET="${JOBS_NET:-8}"
exec sh tests/search/net/run.sh
