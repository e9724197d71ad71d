#!/bin/sh
# 0.4.0-mixed.sh - members and programs of 0.4.0 beside ours
#
# 0.4.0 knows cluster version 6, as 0.3.0 does.
RELEASE=6031d54f KEEP_NETWORK=1 exec sh "$(dirname "$0")/../../tools/run-test.sh" \
	"$(dirname "$0")/version-6-mixed.bats"
