#!/bin/sh
# systemctl.sh - what raft-setup needs of systemctl, for the one member on a host of setup.bats
#
# The member holds a lock while it runs. Its pid is in the host's own /run, so no other
# PID namespace sees it.
set -eu

is_active() {
	! flock -n /run/member.lock true
}

start() {
	# This also closes the descriptor of raft-setup's own lock.
	exec 9>/run/member.lock
	flock -n 9 || return 0
	raft-node serve --id="$id" -D "/var/lib/raftkit/$id" --config="/etc/raftkit/$id.conf" \
		--ready-fd=4 >>"$HOME/member.trace" 2>&1 4>/run/member.ready &
	echo "$!" >/run/member.pid
	read -r _ </run/member.ready
}

stop() {
	is_active || return 0
	kill "$(cat /run/member.pid)"
	flock /run/member.lock true
}

for unit; do id=${unit#*@}; done
[ -p /run/member.ready ] || mkfifo /run/member.ready
[ "$1" != -q ] || shift
case $1 in
is-active | is-enabled) is_active ;;
start | enable) start ;;
stop | disable) stop ;;
reload) kill -HUP "$(cat /run/member.pid)" ;;
*)
	printf 'systemctl.sh: unknown command %s\n' "$1" >&2
	exit 2
	;;
esac
