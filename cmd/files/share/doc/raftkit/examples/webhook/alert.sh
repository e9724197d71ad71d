#!/bin/bash
# alert - post each change of the problems to $WEBHOOK, then ping $HEARTBEAT
#
# See "Alerts to a webhook" in raftkit-recipes(7).
set -euo pipefail
: "${WEBHOOK:?}" "${HEARTBEAT:?}"

[ "${1-}" = locked ] || exec raft-lock -q --no-wait alert -- "$0" locked

# The URL is a secret, so keep it out of the list of processes.
request() { # URL [OPTION...]
	curl -fsS -g -m 10 -o /dev/null -K <(printf 'url = "%s"\n' "$1") "${@:2}"
}

# Only names and kinds: a count or a duration would change each minute.
verdict=$(raft-status --plugin | cut -d ' ' -f 2) || [ "$verdict" ]
rows=$(raft-status -q --work -J) || [ $? -eq 1 ]
problems=$(jq -r '"\(.kind) \(.name): \(.problems[]?.kind)"' <<<"$rows" |
	LC_ALL=C sort -u)
text="cluster: $verdict
${problems:-no job or queue has a problem}"

posted=$(raft-dump -q --latest -k alert --raw) || [ $? -eq 3 ]
if [ "$text" != "$posted" ]; then
	printf %s "$text" | jq -Rs '{text: .}' | request "$WEBHOOK" --json @-
	printf %s "$text" | raft-append -1 -k alert --print=none
fi
request "$HEARTBEAT"
