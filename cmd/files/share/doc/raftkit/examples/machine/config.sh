#!/bin/sh
# config.sh - put each valid JSON text where a program of this host reads it
#
# For raft-node serve --one-shot ... -- sh config.sh FILE. The answer to
# raft-append -1 <new.json is 0, or another number if all hosts have refused it.
set -eu
# Refuse all but one JSON text, and numbers from 2^53 on, which jq may round.
jq -s 'if length == 1 and all(.. | numbers; fabs < 9007199254740992)
	then .[0] else error end' >"$1.new" 2>&1
mv "$1.new" "$1"
