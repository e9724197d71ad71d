#!/bin/bash
# verify-probes.sh [TIME] - fail if a host has shipped no probe line for TIME, by default `1 hour'
set -eu -o pipefail

limit=$(date -u -d "${1:-1 hour} ago" +%FT%T)
raft-dump --latest -k 'logs/*' --format='%T/%k\n' |
	awk -F / -v limit="$limit" '
		$4 == "raftkit-probe" && $1 < limit {
			print $3 " is silent since " $1 ". If that host is retired, run here:",
				"raft-append --delete -k logs/" $3 "/raftkit-probe"
			status = 1
		}
		END { exit status }'
