#!/bin/sh
# config.sh - put each valid JSON text where a program of this host reads it
#
# For raft-node serve --one-shot ... -- sh config.sh FILE. The answer to
# raft-append -1 <new.json is 0, or another number if all hosts have refused it.
set -eu
cat >"$1.new"
# jq alone accepts empty input, and would round long numbers in its output.
jq -es 'length == 1' <"$1.new" >/dev/null 2>&1
mv "$1.new" "$1"
