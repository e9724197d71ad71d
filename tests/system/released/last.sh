#!/bin/sh
# last.sh - print the commit of the last release
set -eu

awk '/^[0-9a-f]/ { last = $1 } END { print last }' "$(dirname "$0")/releases.txt"
