# cron.bash - call raft-once as cron does, on hosts web1, web2, ... that share a clock
#
# The clock begins on Monday, 2027-02-01, and runs on from each time that a test sets.

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	ONCE=$(command -v raft-once)
	export TZ=UTC TMPDIR=$PWD
	at '01 12:00'
}

teardown() {
	local pid
	[ ! -e waiting ] || while read -r pid; do kill "$pid" 2>/dev/null || true; done <waiting
	cluster_stop
}

# Set the clock, or that in the link FILE, to a time such as `01 12:00' or `01 12:00:30'.
at() { # TIME [FILE]
	ln -s "$(($(date -ud "2027-02-$1" +%s) + 1 - EPOCHSECONDS))s" clock.new
	mv -T clock.new "${2-clock}"
}

# Run a command or a function on a host. Its clock is HOST.clock, if that exists.
on() { # HOST COMMAND...
	local clock=$PWD/$1.clock
	[ -L "$clock" ] || clock=$PWD/clock
	RENAMED_HOST=$1 SKEWED_DAYS=$clock LD_PRELOAD="$RAFTKIT_TESTS/skewed.so $RAFTKIT_TESTS/renamed.so" \
		ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 "${@:2}"
}

start() { # [COUNT]
	on member cluster_start "${1-1}"
}

# Write the crontab of these hosts, with the jobs of standard input.
crontab_of() { # HOST...
	local host jobs
	jobs=$(cat)
	for host; do
		printf '%s\n' "SHELL=$ONCE" "RAFT_CRONTAB=$PWD/$host.cron" \
			"* * * * * ${AS-root} $(duty_line)" "$jobs" >"$host.cron"
	done
}

# Make this user that of all lines, as --run-now cannot pretend to be root.
as_myself() {
	AS=$(id -un)
}

duty_line() {
	echo "raft-once --crontab shop --zone=${ZONE-UTC}${OPTIONS:+ $OPTIONS}"
}

# Call a line, as the user $AS or root. A subshell must do this: it becomes the call.
become_call() { # HOST COMMAND
	SHELL=$ONCE RAFT_CRONTAB=$PWD/${FILE-$1.cron} LOGNAME=${AS-root} on "$1" exec "$ONCE" -c "$2"
}

call() ( # HOST COMMAND
	become_call "$@"
)

# Call the --crontab line of a host that has the duty, or can take it.
keep() { # HOST
	call "$1" "$(duty_line)"
}

# Like call, in the background; $! is its process. Its output is added to the file `mail'.
begin_call() { # HOST COMMAND
	(become_call "$@") >>mail 2>&1 3>&- &
	echo $! >>waiting
}

# How mails name the job a, in the first line of crontab_of.
label_of() { # HOST
	echo "shop/${AS-root}/a (line 4 of $PWD/$1.cron)"
}

record() { # JOB
	curl -fsS "$(url_of 1)/v1/keys/@once/$1"
}

record_has() { # JOB PATTERN
	# shellcheck disable=SC2053 # It is a pattern.
	[[ $(record "$1") == $2 ]]
}

put_record() { # JOB WORD...
	curl -fsS -o /dev/null -X PUT --data-binary "${*:2}" "$(url_of 1)/v1/keys/@once/$1?reserved=1"
}

# End a lease, as its time would.
expire() { # KEY
	curl -fsS -o /dev/null -X DELETE "$(url_of 1)/v1/keys/$1?reserved=1"
}

# How many requests for keys and entries member 1 has answered.
requests() {
	curl -fsS "$(url_of 1)/metrics" |
		awk '/^raftkit_http_requests_total/ && !/"\/metrics"/ { sum += $NF } END { print sum + 0 }'
}

# A command that notes its host; and one that also waits while the file `hold' exists.
# shellcheck disable=SC2016,SC2034 # The tests give it to the job's shell.
NOTE='echo $RENAMED_HOST >>runs # job: a'
# shellcheck disable=SC2016,SC2034
HELD='echo $RENAMED_HOST >>runs; while [ -e hold ]; do sleep 0.1; done; . ./rest # job: a'

runs_are() { # HOST...
	[ "$(xargs <runs)" = "$*" ]
}

is_on_duty() { # HOST
	[[ $(curl -fsS "$(url_of 1)/v1/keys/@lock/shop/crontab") == "$1 crontab "* ]]
}

# Have web1 on duty for the jobs of standard input.
share() {
	crontab_of web1 web2
	: >runs
	: >mail
	: >rest
	start 1
	prints_nothing keep web1
}

# The --crontab line of a host that stands by, which waits until second 49. The call must get
# its replies by then.
stand_by() { # HOST TIME
	at "$2:38"
	keep "$1"
}
