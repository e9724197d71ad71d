#!/bin/bash
set -eu -o pipefail
limit=$(date -u -d "${1:-1 hour} ago" +%FT%T)
raft-dump --latest -k 'logs/*' --format='%T/%k\n' |
    awk -F / -v limit="$limit" '
        $1 > last[$3] { last[$3] = $1 }
        END {
            for (host in last) if (last[host] < limit) {
                print host " is silent since " last[host]
                status = 1
            }
            exit status
        }'
