#!/bin/sh
# config.sh - put each valid JSON text where a program of this host reads it
#
# For raft-node serve --one-shot ... -- sh config.sh FILE. The answer to
# raft-append -1 <new.json is 0, or another number if all hosts have refused it.
set -eu
jq . >"$1.new" 2>&1
mv "$1.new" "$1"
