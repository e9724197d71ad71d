#!/bin/sh
# cancel.sh - cancel jobs that run, have just ended, or have yet to begin.
#
#   CANCELLED='WORK:KEY...' JOB_KEYS=N cancel.sh PROGRAMS DIR
#
# KEY is as in struct work. Until DIR/healed is there, it appends EVENT_CANCEL and
# EVENT_CANCELLED to DIR/events, for the judge.
set -eu

PATH=$1:$PATH
cd "$2"

# Print the number and the index of the group's job that was last the subject of this
# event; nothing if there is none. A new group does not exist before its first job.
choose() { # WORK KEY EVENT
	awk -v work="$1" -v key="$2" -v keys="$JOB_KEYS" -v event="$3" '
	$1 == "added" && $6 > 0 && (key == keys || key == $7 % keys) { at[$7] = $6 }
	$1 == "begin" && $2 == work { has_begun = 1 }
	$1 == event && ($2 == work || $2 == 0) && $7 in at { job = $7 }
	END { if (job && has_begun) print job, at[job] }' events
}

cancel() { # WORK [JOB INDEX]
	[ $# -eq 3 ] || return 0
	echo "cancel $1 0 0 0 0 $2 0 0" >>events
	status=0
	said=$(timeout -s KILL 10 raft-each -g "w$1" --cancel "$3" 2>&1) || status=$?
	echo "$status: $said" >&2
	# That is also the status for a job that has failed.
	case $status:$said in
	7:*'has succeeded'*) ;;
	7:*) return 0 ;;
	esac
	echo "cancelled $1 0 0 0 0 $2 $status 0" >>events
}

cancel_some() { # WORK KEY
	until [ -e healed ]; do
		for event in begin added; do
			sleep 0.7
			# shellcheck disable=SC2046 # Two numbers.
			cancel "$1" $(choose "$1" "$2" "$event")
		done
	done
}

for group in $CANCELLED; do
	cancel_some "${group%:*}" "${group#*:}" 2>>cancel.log &
done
wait
