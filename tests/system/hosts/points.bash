# points.bash - what must hold on the sound hosts while the fault stays
#
# Each of these checks prints what is wrong, and nothing if all is well.
# shellcheck disable=SC2034 # cell.bats reads the times.

# Seconds after the fault.
RESUMED=$((15 * SCALE))
NOTICED=$((30 * SCALE))
CALM=$((60 * SCALE))

MOST_ELECTIONS=3
MOST_LINES_A_MINUTE=8

appends_go_on() {
	local wait late
	wait=$(longest_wait)
	late=$(late_failures "$RESUMED")
	[ "${wait//[>.]/}" -le $((RESUMED * 10)) ] || echo "an append has waited for $wait s"
	[ -z "$late" ] || echo "appends still fail after $RESUMED s"
	has_recent_ack "$RESUMED" || echo "nothing was appended in the last $RESUMED s"
}

locks_are_held() {
	local host
	for host in "${SOUND[@]}"; do
		kill -0 "${holders[host]}" 2>/dev/null ||
			echo "host $host has lost its lock: $(tail -n 1 "$host-lock.trace")"
	done
}

readers_go_on() {
	if append_news last 2>>writers.trace; then
		PATIENCE=$RESUMED wait_for prints_nothing readers_without last >/dev/null ||
			echo "no new entry for $(readers_without last | paste -sd ,)"
	else
		echo 'no new entry could be appended'
	fi
}

# Ask for some seconds: a member that restarts is up at times, and a sound one may be late.
verdict_is_right() {
	PATIENCE=$((6 * SCALE)) wait_for is_judged_right >/dev/null || cat misjudged
}

is_judged_right() {
	local host verdict problems
	problems=$(problems_in_metrics | paste -sd ,)
	echo "metrics: ${problems:-no problem}" >>verdicts.trace
	for host in "${SOUND[@]}"; do
		# shellcheck disable=SC2046 # An option, or nothing.
		verdict=$(on "$host" raft-status --check $(scaled --timeout 1000) 2>&1) || true
		echo "host $host: $verdict" >>verdicts.trace
		flaw_of "$verdict" "$problems" >misjudged
		flaw_of_page "$host" "$verdict" >>misjudged
		[ ! -s misjudged ] || return
	done
}

flaw_of() { # VERDICT PROBLEMS-IN-METRICS
	if ! has_recent_ack "$RESUMED" && [[ $1 != 'RAFT CRITICAL'* ]]; then
		echo "appends have stopped, but the verdict is: $1"
	elif has_recent_ack "$SCALE" && [[ $1 == 'RAFT CRITICAL'* ]]; then
		echo "appends succeed, but the verdict is: $1"
	elif [[ $1 == 'RAFT OK'* ]]; then
		[ "$TOLERANCE" != lost ] || echo "the tolerance is lost, but the verdict is: $1"
		[ "$TOLERANCE" != kept ] || [ -z "$2" ] || echo "all is well, but the metrics say: $2"
	elif [ "$TOLERANCE" = kept ]; then
		echo "the verdict does not return to OK: $1"
	elif [[ ! $1 =~ $CAUSE ]]; then
		echo "the verdict does not name the host and the cause: $1"
	elif [ -z "$2" ]; then
		echo "no metric shows what the verdict says: $1"
	fi
}

flaw_of_page() { # HOST VERDICT
	local page
	page=$(curl_on "$1" "https://10.9.0.$1:7400/") || return 0
	case ${2%% - *}:${page%%:*} in
	'RAFT CRITICAL:no-quorum') ;;
	'RAFT CRITICAL:'* | *:no-quorum) echo "the page says ${page%%:*}, but the verdict is: $2" ;;
	esac
}

# As a monitor on host 0 sees them.
problems_in_metrics() {
	local id
	for id in 1 2 3; do
		if curl_on 0 -m $((2 * SCALE)) "https://10.9.0.$id:7400/metrics" >metrics; then
			sed -n "s/^raftkit_problem{kind=\"\([^\"]*\)\".* 1$/member $id: \1/p" metrics
			sed -n "s/^raftkit_leader_id 0$/member $id: no leader/p" metrics
		else
			echo "member $id: unavailable"
		fi
	done
}

highest_term() {
	local host
	for host in "${SOUND[@]}"; do number_of "$host" term; done | sort -n | tail -n 1 | grep .
}

elections_are_few() { # COUNT
	[ "$1" -le "$MOST_ELECTIONS" ] || echo "there were $1 elections"
}

# Of the member, and of the clients that keep running.
trace_lines() { # HOST
	cat "$1.trace" "$1"-*.trace | wc -l
}

# Watch the traces for so long.
traces_are_calm() { # SECONDS
	local host lines before=()
	for host in "${SOUND[@]}"; do before[host]=$(trace_lines "$host"); done
	sleep "$1"
	for host in "${SOUND[@]}"; do
		lines=$(($(trace_lines "$host") - before[host]))
		((lines * 60 * SCALE <= MOST_LINES_A_MINUTE * $1)) ||
			echo "host $host has written $lines trace lines in $1 s"
	done
}

# If the cluster serves nobody, the lines must at least be on a disk.
nothing_is_lost() {
	local id lost
	on 2 raft-dump --raw >kept 2>/dev/null ||
		for id in 1 2 3; do raft-dump --raw "$id" || true; done >kept 2>/dev/null
	lost=$(cut -d ' ' -f 1 kept | sort -u | comm -13 - <(sort -u acked) | paste -sd ' ')
	[ -z "$lost" ] || echo "acknowledged lines are lost: $lost"
}
