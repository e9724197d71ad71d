#!/bin/sh
# thresholds.sh - the alert rules have the same thresholds as the members
#
# These rules cannot ask raftkit_problem, which has one flag for each kind: they name the
# member whose clock differs, the limit that is near, and the time that is left.
set -eu

rules=cmd/files/share/raftkit/alerts.yml
rc=0
while IFS='|' read -r code rule; do
	git grep -qE -e "$code" -- 'lib/*.[ch]' && grep -qE -e "$rule" "$rules" && continue
	printf '%s in lib, and %s in %s: change both or neither\n' "$code" "$rule" "$rules"
	rc=1
done <<'end'
define CLOCKS_SLACK_MS +10000$|raftkit_clock_difference_seconds > 10\)
define AGE_SLACK_MS +\(5 \* 60 \* 1000\)|< time\(\) \+ 5 \* 60\)
define LOW_PART +20$|raftkit_disk_size_bytes < 0\.05$
define SOON_S +\(30 \* DAY_S\)|raftkit_certificate_lasts_seconds < 30 \* 86400$
 4 \* left_s < cert_life_s|< raftkit_certificate_lifetime_seconds / 4$
return 5 \* used > 4 \* limit;|> 0\.8 \* raftkit_keys_limit$
return 5 \* used > 4 \* limit;|> 0\.8 \* raftkit_keys_bytes_limit$
return 5 \* used > 4 \* limit;|> 0\.8 \* raftkit_key_leases_limit$
return 5 \* count > 4 \* LIMIT_SESSIONS;|> 0\.8 \* raftkit_sessions_limit$
if \(bytes <= limit / 2\)|> raftkit_witness_limit_bytes / 2$
end
exit $rc
