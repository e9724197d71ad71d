#!/bin/sh
# rules.sh - each alert fires when it must, with its texts, and not before
#
# A file of tests for each alert: what is there, and what Prometheus then says.
set -u

rules=cmd/files/share/raftkit/alerts.yml
number=0
is() { # NAME COMMAND...
	number=$((number + 1))
	name=$1
	shift
	if said=$("$@" 2>&1); then
		printf 'ok %d - %s\n' "$number" "$name"
	else
		printf 'not ok %d - %s\n%s\n' "$number" "$name" "$said"
	fi
}

# Whether each alert has a test in which it fires, and one in which it does not.
are_tested() {
	sed -n 's/^ *- alert: //p' "$rules" | while read -r alert; do
		grep -qs "alertname: $alert\$" tests/system/alerts/*.yml &&
			grep -qs "alertname: $alert}" tests/system/alerts/*.yml ||
			printf '%s: no test\n' "$alert"
	done | awk '1; END { exit NR > 0 }'
}

is 'Prometheus takes the rules' promtool check rules --lint-fatal "$rules"
is 'each alert has its tests' are_tested
for file in tests/system/alerts/*.yml; do
	is "$(basename "$file" .yml) fires when it must" \
		promtool test rules "$file"
done
printf '1..%d\n' "$number"
