#!/bin/sh
# tidy.sh - clang-tidy finds no bug in new C files
set -eu

new=$(sh "$(dirname "$0")/new.sh" '*.[ch]')
# shellcheck disable=SC2046 # Words.
echo "$new" | xargs -r -P 2 -I {} clang-tidy-22 --quiet --header-filter='^$' {} -- -x c -std=c23 \
	-D_GNU_SOURCE -Ilib -Ilib/include -Icmd -iquote tests/unit/support \
	$(pkg-config --cflags libcurl jansson gnutls) 2>/dev/null
