#!/bin/sh
# config.sh - put each valid JSON text where a program of this host reads it
#
# For raft-node serve --one-shot ... -- sh config.sh FILE. The answer to
# raft-append -1 <new.json is 0, or another number if all hosts have refused it.
set -eu
# Work beside FILE, so that mv replaces it in one step.
work=$(mktemp -d "$1.XXXXXX")
trap 'rm -r "$work"' EXIT
cat >"$work/in"
# Refuse all but one JSON text.
jq -s 'if length == 1 then .[0] else error end' <"$work/in" >"$work/new" 2>&1
# Install the text as it came if it has a number from 2^53 on, which jq may round.
jq -e 'all(.. | numbers; fabs < 9007199254740992)' <"$work/in" >/dev/null ||
	cp "$work/in" "$work/new"
mv "$work/new" "$1"
