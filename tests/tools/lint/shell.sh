#!/bin/sh
# shell.sh - shellcheck finds nothing in any shell script
set -eu

# shellcheck disable=SC2046 # File names here hold no spaces.
shellcheck --external-sources $(git ls-files '*.sh' ':!cmd/*setup*' '.ci/*' '*/ports/shuf' '*/bin/kill')
shellcheck --external-sources --check-sourced cmd/raft-setup.sh
bats=$(git ls-files '*.bats' '*.bash')
# shellcheck disable=SC2086 # A list of files.
# SC2030, SC2031: each bats test is a subshell on purpose.
[ -z "$bats" ] || shellcheck -e SC2030,SC2031,SC2154,SC1091 $bats
