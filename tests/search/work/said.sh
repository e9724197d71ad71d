#!/bin/sh
# said.sh - print what was said in a round and is not true, a line for each.
#
#   said.sh PROGRAMS DIR CIRCUMSTANCES
set -eu

PATH=$1:$PATH
filter=$(realpath "$(dirname "$0")/said.jq")
cd "$2"

for dir in restored*; do
	printf '{"name":"%s","last":%s,"keys":[%s],"jobs":[%s]}\n' "$dir" \
		"$(raft-dump -q --all -n1 --format=%i "$dir")" \
		"$({
			raft-dump -q -J --latest "$dir"
			raft-dump -q -J --latest -k '@*' "$dir"
		} | paste -sd,)" \
		"$(raft-dump -q -J -k 'jobs/*' "$dir" | paste -sd,)"
done >backups
touch retries
jq -nr -f "$filter" --arg with "$3" --slurpfile log log \
	--slurpfile answers answers --slurpfile verdicts verdicts \
	--slurpfile retries retries --slurpfile backups backups
