#!/bin/sh
# asserts.sh - no test has an assertion that cannot fail
#
# asserts.py has the rules for the shell. One more is here, for files of every kind:
#
# jq  The option -e or --exit-status: jq 1.6 then takes empty input for a success.
#
# First the rules are tried on asserts.sample, whose wrong lines name their rule.
set -eu

here=tests/tools/lint

# The option is before the filter, or at the end of the command.
option='(-[a-zA-Z]*e[a-zA-Z]*|--exit-status)'
before="( +[^ '|;&<>()]+)*"
after="( .*['\"])?"

check_jq() { # FILE...
	grep -HInE -e "\\bjq$before +$option( |\$)" \
		-e "\\bjq$after +$option *(\$|[|;&<>)])" \
		-e "[\"']jq[\"'],.*[\"']${option}[\"']" "$@" |
		sed -E 's/^([^:]*:[0-9]+):.*/\1: jq: this passes on empty input; use holds/'
}

check_shell() { # FILE...
	python3 "$here/asserts.py" "$@" || echo 'asserts.py has failed'
}

sample=$here/asserts.sample
marked=$(grep -n ' # is: ' "$sample" | sed 's/:.* # is: /: /')
found=$({ check_jq "$sample"; check_shell "$sample"; } | cut -d : -f 2,3 |
	sort -n | uniq)
[ "$found" = "$marked" ] || {
	printf '%s: expected:\n%s\nfound:\n%s\n' "$sample" "$marked" "$found"
	exit 1
}

# shellcheck disable=SC2046 # File names here hold no spaces.
{
	check_jq $(git ls-files tests .ci ":!$here/asserts.*" ':!*.md')
	check_shell $(git ls-files 'tests/*.bats' 'tests/*.bash' 'tests/*.sh')
} | awk '!seen[$0]++; END { exit NR > 0 }'
