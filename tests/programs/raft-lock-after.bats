#!/usr/bin/env bats
# raft-lock --after: the cleanup runs once, after the command and before the next holder.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load lock

# It says whether a process of the command is left.
CLEANUP='for pid in $(cat pids); do
		grep -qs "^State:.[^ZX]" /proc/$pid/status && echo left >>order
	done; echo "cleaned ${RAFT_IF%=*}" >>order'
COMMAND='setsid sleep 1000 & echo $$ $! >pids; touch runs; read _ <go'

# The next holder must find that the cleanup has run once.
passes_on_clean() { # NAME
	raft-lock "$1" -- sh -c 'echo next >>order'
	[ "$(cat order)" = "cleaned @lock/$1"$'\nnext' ]
	rm order
}

@test "raft-lock --after: it runs after an exit, a signal, and the death of either process" {
	local how expected
	cluster_start 1
	mkfifo go
	while read -r expected how; do
		lock_begin --ttl=1h --after="$CLEANUP" a -- sh -c "$COMMAND"
		run -124 raft-lock --no-wait --after='touch never' a true
		eval "$how"
		lock_ends_with "$expected"
		passes_on_clean a
	done <<-'END'
		0 echo >go
		143 kill $lock
		137 kill -9 $lock
		123 kill -9 $guard
	END
	[ ! -e never ]
	run -127 raft-lock --after='echo cleaned' a ./nosuch
	[ "${lines[0]}" = cleaned ]
}

@test "raft-lock --after: a cleanup goes on, once, if the guard dies meanwhile" {
	cluster_start 1
	mkfifo go
	lock_begin --ttl=1h a --after='touch runs; read _ <go; echo cleaned @lock/a >>order' true
	kill -9 "$guard"
	wait_for test ! -e "/proc/$guard"
	run -124 raft-lock --no-wait a true
	echo >go
	lock_ends_with 123
	passes_on_clean a
}

@test "raft-lock --after: it runs when the lease runs out, whichever process is stopped" {
	local name locks=() stopped
	cluster_start 1
	for name in nobody lock guard; do
		mkdir "$name"
		cd "$name" || return
		mkfifo go
		lock_begin --ttl=10s --after="$CLEANUP" "$name" -- sh -c "trap '' TERM; $COMMAND"
		[ "$name" = nobody ] || kill -STOP "${!name}"
		[ "$name" != lock ] || stopped=$lock
		locks+=("$lock")
		cd "$BATS_TEST_TMPDIR" || return
	done
	raft-cluster pause all
	for name in nobody lock guard; do wait_for grep -qs cleaned "$name/order"; done
	raft-cluster resume all
	kill -CONT "$stopped"
	for lock in "${locks[@]}"; do lock_ends_with 123; done
	for name in nobody lock guard; do (cd "$name" && passes_on_clean "$name"); done
}

@test "raft-lock --after: a process of another user, as under sudo, does not prevent it" {
	local other='setpriv --reuid=65534' user='setpriv --bounding-set=-kill' was_late=''
	$user setpriv --reuid=65534 true || skip 'only root can start a process of another user'
	cluster_start 1
	$user raft-lock --after='touch cleaned' a -- \
		sh -c "$other sh -c 'echo \$\$; exec sleep 1000' >pid & wait" 2>err 3>&- &
	lock=$!
	wait_for test -s pid
	raft-cluster pause all
	wait_for test -e cleaned || was_late=1
	kill "$(<pid)"
	[ -z "$was_late" ]
	raft-cluster resume all
	lock_ends_with 123
}

@test "raft-lock --after: a cleanup that fails or hangs does not release the lock" {
	cluster_start 1
	run -122 raft-lock --ttl=1h --after='exit 3' a true
	[[ $output == *'--after failed: exit status 3'*'was not released'* ]]
	run -124 raft-lock --no-wait a true

	lock_begin --ttl=1h --after=false b -- sh -c 'touch runs; exec sleep 1000'
	kill -9 "$lock"
	wait_for has_ended "$guard"
	run -124 raft-lock --no-wait b true

	run -122 raft-lock --ttl=5s --after='setsid sleep 1000 & echo $$ $! >pids; wait' c true
	[[ $output == *'did not end in time'* ]]
	# shellcheck disable=SC2046 # Several.
	has_ended $(cat pids)
}
