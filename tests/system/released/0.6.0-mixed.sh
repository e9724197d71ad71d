#!/bin/sh
# 0.6.0-mixed.sh - members and programs of 0.6.0 beside ours
#
# 0.6.0 knows cluster version 6, as 0.3.0 does.
RELEASE=39ae3072 KEEP_NETWORK=1 exec sh "$(dirname "$0")/../../tools/run-test.sh" \
	"$(dirname "$0")/version-6-mixed.bats"
