#!/bin/sh
# names.sh - each name that a file exports begins with a word of the file's name
#
# The word may be singular or plural. Public names begin with rk_, and the names in
# cmd/shared may have cmd_ before the word.
set -eu

b=${B:-build/plain}
# shellcheck disable=SC2016 # They are awk's.
git ls-files 'lib/*.c' ':(glob)cmd/*/*.c' | sed "s|.*|$b/&|; s/c\$/o/" |
	xargs nm -gPA --defined-only | awk '
	function is_of(file, name,    words, count, i) {
		sub(/_.*/, "", name)
		count = split(file, words, "_")
		for (i = 1; i <= count; i++)
			if (name == words[i] || name "s" == words[i] || name == words[i] "s")
				return 1
		return 0
	}
	$2 !~ /^(rk_|_)/ {
		file = $1
		gsub(/.*\/|\.o:$/, "", file)
		if (is_of(file, $2) || ($2 ~ /^cmd_/ && is_of(file, substr($2, 5))))
			next
		print $1, $2, "does not begin with a word of its file'"'"'s name"
		has_failed = 1
	}
	END { exit has_failed }'
