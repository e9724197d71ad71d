#!/bin/sh
# new.sh - print the files that match these patterns, and were added after 0.11.0
#
# Some lint applies only to those.
set -eu

git -c safe.directory='*' diff --name-only --find-renames --diff-filter=A 5fff0212 -- "$@"
