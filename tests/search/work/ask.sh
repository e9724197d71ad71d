#!/bin/sh
# ask.sh - record what raft-status and raft-append say during the faults.
#
#   ask.sh PROGRAMS DIR
#
# Until DIR/healed is there, it appends JSON Lines to DIR/verdicts and
# DIR/answers, for said.jq. Its entries, the marks, tell how long the log was
# before and after each answer.
set -eu

PATH=$1:$PATH
cd "$2"

now() {
	date -u +%FT%T.%3NZ
}

ask_verdicts() {
	until [ -e healed ]; do
		echo '{"asking":true}'
		if raft-status >/dev/null; then
			echo '{"healthy":true}'
		fi
		sleep 1
	done
}

mark() {
	n=$((n + 1)) status=0
	index=$(raft-append -t1s --print=index "mark $n") || status=$?
	printf '{"mark":"mark %d","status":%d,"index":%s}\n' \
		"$n" "$status" "${index:-null}"
}

ask_work() {
	n=0
	until [ -e healed ]; do
		sleep 1
		mark
		began=$(now) status=0
		rows=$(raft-status --work -J -t1s) || status=$?
		printf '{"rows":[%s],"status":%d,"times":["%s","%s"]}\n' \
			"$(echo "$rows" | paste -sd,)" "$status" "$began" "$(now)"
		mark
	done
}

ask_verdicts >>verdicts 2>>ask.log &
ask_work >>answers 2>>ask.log
wait $!
