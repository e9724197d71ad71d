# ship.bash - what the tests of raft-ship share

load "${BASH_SOURCE[0]%/*}/helpers"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
}

ship() { # [OPTION...]
	raft-ship -k app --state=state "$@" "${LOG:-app.log}"
}

has_shipped() { # TEXT
	[ "$(raft-dump -k app --raw | xargs)" = "$1" ]
}

# Rotate as logrotate does with `create'. Times of files differ only after some milliseconds.
rotate() {
	local n
	for n in 3 2 1; do
		[ ! -e "app.log.$n" ] || mv "app.log.$n" "app.log.$((n + 1))"
	done
	mv app.log app.log.1
	sleep 0.02
	: >app.log
}

teardown() {
	[ -z "${follower-}" ] || { kill -9 "$follower" && wait "$follower"; } 2>/dev/null || true
	cluster_stop
}

# Start raft-ship -f as $follower. Its messages go to the file `said'.
follow() { # [OPTION...]
	raft-ship -f -k app --state=state "$@" "${LOG:-app.log}" 2>>said 3>&- &
	follower=$!
}

stop_following() {
	kill "$follower" && wait "$follower"
}

ship_silently() {
	run -0 ship && [ -z "$output" ]
}

copytruncate() { # [COPY]
	cp app.log "${1:-app.log.1}"
	: >app.log
}

# Replace FILE by FILE.lzma, whose format raft-ship does not read.
pack_unreadably() { # FILE
	xz --format=lzma "$1"
}

many() { # [ARG...]
	raft-ship --many -k host --state=state "$@"
}

follow_many() { # [ARG...]
	raft-ship -f --many -k host --state=state "$@" 2>>said 3>&- &
	follower=$!
}

# Start raft-ship -f as $follower. What it tells the service manager goes to the file `told'.
follow_as_service() { # ARG...
	"$RAFTKIT_TESTS/notified" "@ship-$BASHPID" setpriv --pdeathsig KILL raft-ship -f "$@" >told 2>>said 3>&- &
	follower=$!
}

cannot_ship() { # COUNT
	[ "$(tail -n 1 told)" = "STATUS=Logs that cannot be shipped: $1" ]
}

log_has() { # PATH TEXT
	[ "$(raft-dump -k "host$PWD/$1" --raw | xargs)" = "$2" ]
}

entry_count() {
	raft-dump --format='%i\n' | wc -l
}

# The times of files advance in steps. Wait until they are later than all so far.
next_moment() {
	local now
	now=$(date +%s.%N)
	wait_for sh -c "touch clock && find clock -newermt @$now | grep ."
}
