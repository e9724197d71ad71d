#!/bin/sh
# config.sh - put each valid JSON text where a program of this host reads it
#
# For raft-node serve --one-shot ... -- sh config.sh FILE. The answer to
# raft-append -1 <new.json is 0, or another number if all hosts have refused it.
set -eu
trap 'rm -f "$1.in"' EXIT
cat >"$1.in"
# Refuse all but one JSON text.
jq -s 'if length == 1 then .[0] else error end' <"$1.in" >"$1.new" 2>&1
# Install the text as it came if it has a number from 2^53 on, which jq may round.
jq -e 'all(.. | numbers; fabs < 9007199254740992)' <"$1.in" >/dev/null || cp "$1.in" "$1.new"
mv "$1.new" "$1"
