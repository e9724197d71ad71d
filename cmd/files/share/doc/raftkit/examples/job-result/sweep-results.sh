#!/bin/bash
set -o pipefail
raft-dump -q --latest -J -k 'result/*' |
    jq -c '(now - 3600 | todate) as $old | select(.time < $old) |
        {type: "delete", key}' |
    raft-append -J --print=none
