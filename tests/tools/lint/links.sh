#!/bin/sh
# links.sh - the links in all Markdown files lead somewhere; see links.py
set -eu

git ls-files -z '*.md' | xargs -0 python3 -B "$(dirname "$0")/links.py"
