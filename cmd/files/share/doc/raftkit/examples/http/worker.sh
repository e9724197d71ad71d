#!/bin/sh
# worker.sh - a worker of a queue, made of curl and jq; see raft-http(5)
#
#   sh worker.sh GROUP 'key=mail&tries=3' COMMAND [ARG...]
#
# The second argument has the parameters of the join. COMMAND gets one job on its
# standard input, and RAFT_INDEX, RAFT_KEY and RAFT_IF as from raft-each(1).
# RAFT_ENDPOINTS has the members' URLs, with commas. Credentials go into .curlrc.
#
# SIGTERM ends the command, gives its job back, and leaves the group. The exit
# status is 1 if the cluster refuses the worker, and 127 if COMMAND does not exist.
set -eu
[ $# -ge 3 ] || {
	echo 'usage: worker.sh GROUP PARAMETERS COMMAND [ARG...]' >&2
	exit 2
}
group=$(jq -rn --arg name "$1" '$name | @uri') parameters=$2
shift 2
command -v -- "$1" >/dev/null || {
	printf 'worker.sh: %s: not found\n' "$1" >&2
	exit 127
}
members=${RAFT_ENDPOINTS:?}, stop='' session='' ttl=1000
work=$(mktemp -d)
mkfifo "$work/running"
trap 'signal KILL; rm -r "$work"' EXIT
trap stop=TERM TERM
trap stop=INT INT

# Hundredths of a second. Unlike date(1), this clock is never set.
now() {
	read -r seconds _ </proc/uptime
	echo "${seconds%.*}${seconds#*.}"
}

# Send a signal to all processes of the running job.
signal() { # NAME
	[ -z "$session" ] || kill -s "$1" -- "-$session" 2>/dev/null || true
}

# Whether the first line of the last reply has this property.
says() { # FILTER
	[ "$(jq -n "input | $1" "$work/reply")" = true ]
}

# Send a request, and set $code. If it fails, the next one goes to another member.
post() { # PATH BODY
	code=$(curl -sS -o "$work/reply" -w '%{http_code}' --connect-timeout 1 \
		--max-time $((ttl / 300 + 1)) --data-binary "$2" "${members%%,*}$1") || code=000
	case $code in
	200) return ;;
	000) ;;
	*) jq -r '"worker.sh: \(.detail)"' "$work/reply" >&2 || true ;;
	esac
	case $code in
	400 | 401 | 403 | 404 | 410 | 500) exit 1 ;;
	412) worker='' ;;
	*) members=${members#*,}${members%%,*}, && sleep 0.2 ;;
	esac
	return 1
}

join() {
	post "/v1/workers/$group?host=$(uname -n)&pid=$$&$parameters" '' || return
	worker=$(jq -r .worker "$work/reply") ttl=$(jq '.ttl_ms / 10 | floor' "$work/reply")
	RAFT_IF=$(jq -r '.["if"]' "$work/reply") outcome=''
	export RAFT_IF
}

# Send $outcome until a reply confirms it. Each take renews the lease, counted
# from when it was sent. Half a second of the lease is left for the watchdog.
take() { # PARAMETERS
	sent=$(now)
	post "/v1/take/$group?worker=$worker&$1" "$outcome" || return
	outcome=''
	echo $((sent + ttl - 50)) >"$work/new"
	mv "$work/new" "$work/deadline"
}

# If this fails, the lease expires.
leave() {
	[ -z "$worker" ] || take leave || true
	worker=''
}

# Say how the claim's job has ended, with the next take.
report() { # END [NUMBER]
	outcome="{\"claim\":$claim,\"index\":$first,\"end\":\"$1\",\"number\":${2:-0}}"
}

# Wait out the pause before another try. The last heartbeat shows that the lease
# is fresh, and that the job is still wanted, however long its reply has taken.
may_start() {
	due=$(($(now) + pause_ms / 10))
	while [ -z "$stop" ] && take most=0 &&
		says ".claim == $claim and .cancel == [] and (.paused | not)"; do
		[ "$(now)" -lt "$due" ] || return 0
		sleep 0.2
	done
	return 1
}

# This runs in a session of its own, beside a watchdog that kills that session
# before the lease ends, even if the worker is dead or stopped. Descriptor 9
# closes when the command has ended. Its status is noted, and whether it got SIGTERM.
# shellcheck disable=SC2016 # For that shell.
supervisor='work=$1 told=
shift
is_leased() {
	read -r seconds _ </proc/uptime && read -r deadline <"$work/deadline" &&
		[ "${seconds%.*}${seconds#*.}" -lt "$deadline" ]
}
trap "" TERM
(while is_leased; do sleep 0.1; done; kill -s KILL 0) 9>&- &
trap told=TERM TERM
if is_leased; then
	"$@" <"$work/data" 9>&-
	echo $? $told >"$work/status"
fi'

# Run the command, and send a heartbeat each second. A command that must end gets
# SIGTERM, and SIGKILL five seconds later. Without the lease, it is killed at once.
run() { # COMMAND [ARG...]
	: >"$work/status"
	setsid sh -c "$supervisor" worker.sh "$work" "$@" 9>"$work/running" &
	session=$! kill_at='' pause=1
	exec 8<"$work/running"
	until timeout "$pause" cat <&8; do
		is_wanted=true pause=1
		if ! take most=0; then
			pause=0.1
		elif ! says ".claim == $claim and .cancel == []"; then
			is_wanted=false
		fi
		if [ -z "$worker" ] || [ "$(now)" -ge "${kill_at:-$(($(now) + 500))}" ]; then
			signal KILL
		elif [ -z "$kill_at" ] && { [ -n "$stop" ] || ! $is_wanted; }; then
			signal TERM
			kill_at=$(($(now) + 500))
		fi
	done
	exec 8<&-
	signal KILL
	wait "$session" 2>/dev/null || true
	session=''
	read -r status told <"$work/status" || true
	# A command that is told to stop may exit 0 before its work is done.
	case $status:$told:$kill_at$stop in
	0::* | 0:*:) report 'done' ;;
	*:*:?*) report stopped ;;
	::) report lost && leave ;;
	*) report status "$status" ;;
	esac
}

# Do the job of the claim in the last reply. A cancelled job has no line.
handle() { # COMMAND [ARG...]
	mv "$work/reply" "$work/job"
	jq -rs '[(.[0] | .claim, .pause_ms, .ranges[0].index), .[1].index] | @sh' \
		"$work/job" >"$work/fields"
	read -r claim pause_ms first sent_job <"$work/fields"
	if [ "$sent_job" != "$first" ] || ! may_start; then
		report returned
		return
	fi
	jq -js '.[1] | .data_base64 // (.data | @base64)' "$work/job" >"$work/base64"
	base64 -d "$work/base64" >"$work/data"
	RAFT_INDEX=$first RAFT_KEY=$(jq -js '.[1].key // ""' "$work/job")
	export RAFT_INDEX RAFT_KEY
	run "$@"
}

worker=''
while [ -z "$stop" ]; do
	if [ -z "$worker" ]; then
		join || sleep 1
	elif take 'most=1&wait=1s' && says '.claim != 0'; then
		handle "$@"
	fi
done
leave
rm -r "$work"
trap - EXIT "$stop"
kill -s "$stop" $$
