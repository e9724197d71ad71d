#!/bin/sh
# 0.9.0-mixed.sh - members and programs of 0.9.0 beside ours
#
# 0.9.0 knows cluster version 6, as 0.3.0 does.
RELEASE=d9f18caf KEEP_NETWORK=1 exec sh "$(dirname "$0")/../../tools/run-test.sh" \
	"$(dirname "$0")/version-6-mixed.bats"
