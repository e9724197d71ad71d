# helpers.bash - what every bats file needs: programs, clusters, patience
#
# `load helpers` first. Everything is below $BATS_TEST_TMPDIR, so that tests
# run beside each other; what a test starts, teardown ends by its own pid.

# To tell where a test has failed, bats notes the stack before each command, which takes
# longer than most commands do. Have it do that once, after the failure.
if declare -F bats_{capture_stack_trace,check_status_from_trap} >/dev/null; then
	bats_debug_trap() {
		trap - DEBUG
	}
	# Nor need it start date(1) for a time that it does not print.
	[ -n "${BATS_ENABLE_TIMING-}" ] || get_mills_since_epoch() { :; }
	bats_error_trap() {
		bats_check_status_from_trap
		[ -n "${BATS_DEBUG_LAST_STACK_TRACE_IS_VALID-}" ] || bats_capture_stack_trace
		BATS_DEBUG_LAST_STACK_TRACE_IS_VALID=1
	}
fi

bats_require_minimum_version 1.5.0

. "${BASH_SOURCE[0]%/*}/assert.bash"
. "${BASH_SOURCE[0]%/*}/repeat.bash"
. "${BASH_SOURCE[0]%/*}/signals.bash"
. "${BASH_SOURCE[0]%/*}/watchdog.bash"

PATH=${RAFTKIT_BIN:-${BASH_SOURCE[0]%/*}/../../build/plain/bin}:$PATH
export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/cluster
# Not the settings of this machine, nor its sockets.
export RAFT_CONFIG=/dev/null RAFT_SOCKET_DIR=
# What must succeed may take long on a busy machine; what must fail has a -t.
export RAFT_TIMEOUT=${PATIENCE:-120}s

# With these options of cluster_start, who leads goes on to lead, however busy the
# machine is.
export STEADY='--election-timeout-min=5s --election-timeout-max=6s'

# gojq starts in a tenth of the time of jq 1.6. It sorts the fields of objects, so use
# `command jq' where their order matters.
[ -z "${SAMPLE-}" ] || jq() { gojq "$@"; }

# Start a cluster of COUNT members, raft-node's OPTIONS added, and set
# RAFT_ENDPOINTS. Member 2 has its data in $RAFT_CLUSTER_DIR/2. With SAFE=1 in the
# environment all that they say is encrypted; with WITNESSED=1 the last member is a
# witness.
cluster_start() { # COUNT [OPTION...]
	local exports
	exports=$(raft-cluster up ${SAFE:+-s} ${WITNESSED:+-w} -n "$1" -o "${*:2}") || return
	eval "$exports"
}

# End it at once; if the test fails, show what its members said.
cluster_stop() {
	local file pid trace
	[ -e "$RAFT_CLUSTER_DIR/members" ] || return 0
	# After a test that has passed, nothing has to wait for their end.
	if [ -n "$BATS_TEST_COMPLETED" ]; then
		for file in "$RAFT_CLUSTER_DIR"/*.pid; do
			{ read -r pid <"$file" && kill -9 "$pid"; } 2>/dev/null || true
		done
		return 0
	fi
	raft-cluster kill all
	for trace in "$RAFT_CLUSTER_DIR"/*.trace; do
		printf '%s:\n' "${trace##*/}"
		tail -n 15 "$trace"
	done
}

teardown() {
	cluster_stop
}

# Print all lines of standard input; in a run with the seed $SAMPLE only COUNT of them,
# in their order. This is for long lists of cases that do not depend on one another.
sample() { # COUNT
	awk -v left="$1" -v seed="${SAMPLE-}" '{ line[NR] = $0 } END {
		srand(seed)
		for (i = 1; i <= NR; i++)
			if (seed == "" || rand() * (NR - i + 1) < left) {
				print line[i]
				left--
			}
	}'
}

# How often to repeat something random: ALL times, or FEW in a run with $SAMPLE.
rounds() { # ALL FEW
	if [ -n "${SAMPLE-}" ]; then echo "$2"; else echo "$1"; fi
}

# Try COMMAND until it succeeds; fail after two minutes, which no test takes that
# goes well, on however busy a machine; or after $PATIENCE. The pauses grow, as each
# try takes time from what it waits for. A crash fails at once. COMMAND must only
# observe; repeat_after is for a change.
wait_for() { # COMMAND [ARG...]
	local deadline=$((SECONDS + ${PATIENCE:-120})) tenths=1
	until "$@" >/dev/null 2>&1; do
		case $? in
		132 | 134 | 135 | 136 | 139) # SIGILL, SIGABRT, SIGBUS, SIGFPE, SIGSEGV
			printf 'crashed with exit status %d: %s\n' $? "$*"
			return 1
			;;
		esac
		[ "$SECONDS" -lt "$deadline" ] || {
			printf 'still not: %s\n' "$*"
			return 1
		}
		sleep "0.$((tenths < 9 ? ++tenths : 9))"
	done
}

# Leave the key GROUP/failed/INDEX behind, without its group. Print its entry's index.
leave_failed_key() { # GROUP INDEX DATA
	raft-each -q -g "$1" -k "$1/none" --drain --no-newline -- true &&
		raft-append -k "$1/failed/$2" "$3" &&
		raft-each -q -g "$1" --remove
}

# From now on, start members that let the test write those keys of a group that only the leader
# writes. So a test can set up what an older release or a crash has left.
lift_guard() {
	PATH=$RAFTKIT_TESTS/unguarded:$PATH
}

# Run COMMAND with a wall clock that is wrong by DAYS.
skewed() { # DAYS COMMAND [ARG...]
	[ -e "$RAFTKIT_TESTS/skewed.so" ] || return
	SKEWED_DAYS=$1 LD_PRELOAD=$RAFTKIT_TESTS/skewed.so \
		ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 "${@:2}"
}

# Skip the test where nobody may make namespaces, as in most containers.
needs_namespaces() {
	unshare --map-root-user --net --pid --fork --mount-proc true 2>/dev/null ||
		skip 'this system allows no namespaces of its own'
}

needs_strace() {
	strace -qq -o /dev/null true 2>/dev/null || skip 'ptrace is not permitted here'
}

killed_at_rename() { # NUMBER COMMAND [ARG...]
	strace -qq -o /dev/null -e "inject=/^rename:signal=KILL:when=$1" "${@:2}"
}

# Run COMMAND, which changes nothing until its -t is over and then has to exit
# with STATUS. On a busy machine a member may have the request at that moment: so
# the outcome is unknown, which is exit status 6, and it is tried again; but not
# often, as that must be rare.
run_in_vain() { # STATUS COMMAND [ARG...]
	local wanted=$1
	shift
	for _ in {1..3}; do
		run --separate-stderr "$@"
		[ "$status" -eq 6 ] || break
	done
	[ "$status" -eq "$wanted" ] || {
		printf 'exit status %d, not %d: %s\n%s\n' "$status" "$wanted" \
			"$*" "$stderr"
		return 1
	}
}

# Run COMMAND, which asks the members for their status and has to exit with STATUS.
# Without -t they get only a second: so ask again while one was too slow.
run_census() { # STATUS COMMAND [ARG...]
	wait_for is_answered "${@:2}" || return
	[ "$status" -eq "$1" ] || {
		printf 'exit status %d, not %d: %s\n' "$status" "$1" "${*:2}"
		return 1
	}
}

is_answered() { # COMMAND [ARG...]
	run --separate-stderr "$@"
	[[ ! $output$stderr =~ 'no answer in time'|'timed out while connecting'|'from here' ]]
}

# The URL of member ID.
url_of() { # ID
	local id url
	while read -r id url; do
		[ "$id" != "$1" ] || printf '%s\n' "$url"
	done <"$RAFT_CLUSTER_DIR/members"
}

# The status of a member, which is an id or a URL. That is asked often, and curl and jq
# take longer to start than all the rest.
status_at() { # MEMBER
	local url=$1 answer
	[[ $url == *:* ]] || url=$(url_of "$1")
	[[ $url =~ ^http://([0-9.]+):([0-9]+)$ ]] || {
		curl -sS "$url/v1/status"
		return
	}
	{
		printf '%s\r\n' 'GET /v1/status HTTP/1.1' "Host: ${url#*//}" \
			'Connection: close' '' >&0
		read -rN 1000000 answer || [ -n "$answer" ]
	} <>"/dev/tcp/${BASH_REMATCH[1]}/${BASH_REMATCH[2]}" || return
	printf '%s\n' "${answer#*$'\r\n\r\n'}"
}

# The first field of that name in it, as JSON has it, but without the quotes.
field_of() { # MEMBER FIELD
	[[ $(status_at "$1") =~ \"$2\":(\"(([^\"\\]|\\.)*)\"|[^\",}]*) ]] || return
	printf '%s\n' "${BASH_REMATCH[2]:-${BASH_REMATCH[1]}}"
}

# Wait until the metric, the status, the page and raft-status all show that problem of a
# member, which is an id or a URL. A warning needs its FIELD.
reports_problem() { # MEMBER KIND [FIELD]
	wait_for shows_problem "$@"
}

shows_problem() { # MEMBER KIND [FIELD]
	local url=$1 field=${3:-error} text get=(curl -sS)
	[[ $url == *:* ]] || url=$(url_of "$1")
	if [ "${RAFT_TLS-}" ]; then
		url=https://${url#*://}
		get+=(--cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/cert.pem" --key "$RAFT_TLS/key.pem")
	fi
	[[ $("${get[@]}" "$url/metrics") == *"raftkit_problem{kind=\"$2\",level=\"${field#*_}\"} 1"* ]] || return
	# Only the beginning: raft-status cuts the text, and the page escapes it.
	[[ $("${get[@]}" "$url/v1/status") =~ \"$field\":\"([[:alnum:]\ :,./-]{8,30}) ]] || return
	text=${BASH_REMATCH[1]}
	[[ $("${get[@]}" -H 'Accept: text/html' "$url/") == *"$text"* && $(raft-status) == *"$text"* ]]
}

# Whether an append has that outcome, and the check and the page of a member agree. If
# promtool is there, so must the alert rules, given that the metrics stay as they are.
verdict_is_true() { # works|stopped [ID]
	local truth=stopped check=works page=works url
	url=$(url_of "${2:-1}")
	raft-append -t 3s --print=none probe && truth=works || [[ $? == [4567] ]] || return
	[[ $(raft-status --check) != 'RAFT CRITICAL'* ]] || check=stopped
	[[ $(curl -sS -H 'Accept: text/html' "$url/") != *'<strong>stopped'* ]] || page=stopped
	echo "the append: $truth; the check: $check; the page: $page"
	[ "$truth $check $page" = "$1 $1 $1" ] || return "$NOT_YET"
	! command -v promtool >/dev/null || alerts_say "$1" || return "$NOT_YET"
}

alerts_say() { # works|stopped
	local id url count=0
	[ "$1" = works ] || count=1
	{
		echo "rule_files: [$(realpath "${BASH_SOURCE[0]%/*}/../../cmd/files/share/raftkit/alerts.yml")]"
		printf '%s\n' tests: '- interval: 1m' '  promql_expr_test:' '  - eval_time: 10m' \
			'    expr: group(ALERTS{severity="critical", alertstate="firing"}) or vector(0)' \
			"    exp_samples: [{value: $count}]" '  input_series:'
		while read -r id url; do
			curl -s "$url/metrics" | sed -E "/^#|_bucket/d; /\{/! s/ /{} /
				s/\{/{instance=\"$id\",/; s/(.*) (.*)/  - {series: '\1', values: \2x10}/"
		done <"$RAFT_CLUSTER_DIR/members"
	} >"$BATS_TEST_TMPDIR/alerts.yml"
	promtool test rules "$BATS_TEST_TMPDIR/alerts.yml"
}

# Whether FILTER holds for the reply to a GET of URL.
reply_holds() { # URL FILTER
	curl -sS "$1" | holds "$2"
}

# Whether member ID's log no longer has the entry INDEX. That may take a moment:
# snapshots wait while entries keep coming.
compacted_by() { # ID INDEX
	[ "$(field_of "$1" first)" -gt "$2" ]
}

applied_by() { # ID INDEX
	[ "$(field_of "$1" applied)" -ge "$2" ]
}

# Whether PATH is there, and takes less disk space than that.
takes_less_than() { # MEGABYTES PATH
	[ -e "$2" ] && [ "$(du -sk "$2" | cut -f 1)" -lt $(($1 * 1024)) ]
}

# Whether the list of members ends with TEXT, as "2 of 3, 3 up".
quorum_is() { # TEXT
	[[ $(raft-member list) == *$'\n'"quorum $1" ]]
}

# Whether the first endpoint knows that COUNT voters are committed. The list of members
# shows them earlier, while the change still needs a majority of the old voters, too.
voters_are_committed() { # COUNT
	[ "$(curl -sS "${RAFT_ENDPOINTS%%,*}/v1/members" |
		jq '.committed and (.voters_old | not) and (.voters | length) == '"$1")" = true ]
}

# A field of member ID in the list of members; nothing if it is not there.
listed() { # ID FIELD
	local list
	list=$(raft-member list -J) || return
	[[ $list =~ \{\"id\":$1(,[^}]*)?,\"$2\":\"([^\"]*) ]] || return 0
	printf '%s\n' "${BASH_REMATCH[2]}"
}

kind_of() { # ID
	listed "$1" kind
}

is_kind() { # ID KIND
	[ "$(kind_of "$1")" = "$2" ]
}

# A port of 127.0.0.1 on which nobody listens, and nobody will: this test has not got it
# before, it belongs to no member that is down, and raft-cluster draws from another range.
free_port() {
	local port first=10000 count=10000 given=$BATS_FILE_TMPDIR/ports${BATS_TEST_NUMBER-}
	# See tests/tools/ports/shuf.
	[ -z "${TEST_PORTS-}" ] || first=$((TEST_PORTS + 200)) count=100
	# shellcheck disable=SC2094 # The lock is on the file that is read.
	{
		flock 8 || return
		while port=$((first + RANDOM % count)); do
			! grep -qsw "$port" "$given" "$RAFT_CLUSTER_DIR/members" ||
				continue
			[ -n "$(ss -Hltn "sport = :$port")" ] || break
		done
		printf '%s\n' "$port" >&8
	} 8>>"$given"
	printf '%s\n' "$port"
}

# For members at the addresses that their log names: only one such cluster can run
# in a network. The processes that the test starts hold the lock, too.
lock_ports() {
	exec 9</proc/self/ns/net
	flock -w 800 9
}

# Start such a member once no other socket has its port.
restart_at_its_port() { # ID
	repeat_after "$NOT_YET" gets_its_port "$1"
}

gets_its_port() { # ID
	! raft-cluster restart "$1" || return 0
	grep -qi 'address already in use' "$RAFT_CLUSTER_DIR/$1.trace" || return
	return "$NOT_YET"
}

# The id of the member that leads.
leader_id() {
	local leader id url
	leader=$(raft-status --leader) || return
	while read -r id url; do
		[ "${url#*://}" != "${leader#*://}" ] || printf '%s\n' "$id"
	done <"$RAFT_CLUSTER_DIR/members"
}

# The id of a member that does not lead.
follower_id() {
	local leader
	leader=$(leader_id) || return
	printf '%d\n' $((leader == 1 ? 2 : 1))
}

# Make member ID the leader. A transfer is refused until the leader has heard that
# member, and given up if it is slow (7). If the election that it begins is slow, the
# outcome is unknown (6).
lead_by() { # ID
	repeat_after 6,7 takes_over "$1"
}

takes_over() { # ID
	local said
	said=$(raft-member transfer "$1") || return
	[[ $said == *" -> $1" ]] || {
		printf '%s\n' "$said" >&2
		return 1
	}
}

# Fail if one of these traces takes a member for half alive.
raises_no_alarm() { # TRACE...
	prints_nothing sed -nE '/a majority fail|do not arrive|reached from here|is a clone|votes for nobody/p' "$@"
}

# Whether every member has applied exactly the lines of FILE, in its order.
members_hold() { # FILE
	local id
	while read -r id _; do
		raft-dump --raw "$RAFT_CLUSTER_DIR/$id" | cmp - "$1" || return
	done <"$RAFT_CLUSTER_DIR/members"
}

# End the cluster when every member has exactly the lines of FILE, and look again
# at what is on their disks. A healthy follower may lag by a moment.
down_with() { # FILE
	wait_for members_hold "$1"
	raft-cluster down
	members_hold "$1"
}

# Erase the data of the newest entry of KEY.
erase_key() { # KEY
	local index
	index=$(raft-dump --latest -k "$1" --format=%i) || return
	raft-forget --yes --erase "$index"
	wait_for is_erased_key "$1"
}

is_erased_key() { # KEY
	[ "$(raft-dump --latest --all -k "$1" --format=%y)" = gone ]
}
