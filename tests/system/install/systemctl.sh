#!/bin/sh
# systemctl.sh - where systemd cannot run: members, by the ExecStart of their unit
#
# As the unit's user, in its directories; without its limits.
set -eu

lib=/usr/lib/systemd/system/raftkit@.service
setting() { # NAME
	sed -n "s/^$1=//p" "$lib" | sed "s|%i|$id|g; s|%S|/var/lib|g"
}
start() {
	user=$(setting User)
	for dir in $(setting StateDirectory); do
		install -d -o "$user" -g "$user" "/var/lib/$dir"
	done
	install -d -o "$user" -g "$user" "/run/$(setting RuntimeDirectory)"
	# shellcheck disable=SC2046 # Words of a command.
	setpriv --reuid="$user" --regid="$user" --clear-groups \
		$(setting ExecStart) 2>>"/run/raftkit-$id.trace" >&2 &
	echo $! >"/run/raftkit-$id.pid"
}
stop() {
	pid=$(cat "/run/raftkit-$id.pid")
	kill "$pid"
	while [ -e "/proc/$pid" ]; do sleep 0.1; done
}

verb=$1
shift
for unit; do
	case $unit in raftkit@*) ;; *) continue ;; esac
	id=${unit#*@}
	id=${id%.service}
	case $verb in
	enable | start) start ;;
	restart)
		stop
		start
		;;
	stop | disable) stop ;;
	esac
done
