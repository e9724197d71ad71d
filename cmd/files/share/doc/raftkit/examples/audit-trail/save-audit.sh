#!/bin/bash
set -eu -o pipefail
umask 077
mkdir -p /mnt/audit
cd /mnt/audit
newest=$(find . -maxdepth 1 -name 'after-*.jsonl' | sort | tail -n 1)
last=0
[ -z "$newest" ] || last=$(tail -n 1 "$newest" | jq -e .index)
new=.new.$HOSTNAME.$$
trap 'rm -f "$new"' EXIT
[ -s .cluster ] || grep -m 1 -x '[0-9a-f]\+' \
    <(raft-status --fields=status.cluster) >.cluster
raft-dump -q -J -k 'audit/*' --cluster-id="$(cat .cluster)" |
    jq -c "select(.index > $last)" >"$new"
[ -s "$new" ] || exit 0
sync "$new"
ln "$new" "$(printf 'after-%016d.jsonl' "$last")"
