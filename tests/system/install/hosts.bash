# hosts.bash - installed hosts, and the commands of the manual on them
#
# Source it in network, mount and process namespaces of your own, in an empty
# directory, with HERE (this one), SOURCES, INSTALLED (a root with the packages) and
# SYSTEM (systemd or none) set. What is not here is in tests/system/operations/hosts.bash.

. "$HERE/../operations/hosts.bash"

declare -A first # The first process of each host.

host_open() { # NAME
	mkdir "$1.new"
	mount -t tmpfs -o mode=755 none "$1.new"
	host_boot "$1"
}

host_boot() { # NAME
	own_group "$1" unshare --net --uts --mount --ipc --cgroup --pid --fork \
		--kill-child bash "$HERE/host.sh" "$1" "$SYSTEM" >"$1.boot" 2>&1 &
	until started "$1" $! 2>/dev/null; do
		kill -0 $! || { cat "$1.boot" && return 1; }
		sleep 0.1
	done
	ip link add "$1" type veth peer name eth0 netns "${first[$1]}"
	ip link set "$1" master br0 up
	nsenter --target "${first[$1]}" --net ip link set eth0 up
	nsenter --target "${first[$1]}" --net \
		ip address add "$(sed -n "s/ $1\$//p" hosts)/24" dev eth0
}

# Run COMMAND in a control group that is all that systemd sees there.
own_group() { # NAME COMMAND...
	if [ "$SYSTEM" = systemd ]; then
		mkdir "$GROUP/$1"
		echo "$BASHPID" >"$GROUP/$1/cgroup.procs"
	fi
	exec "${@:2}"
}

# Whether the host that PID has made has left the old root, and is up.
started() { # NAME PID
	first[$1]=$(pgrep -P "$2") && on "$1" 'rmdir /run/old' || return
	[ "$SYSTEM" != systemd ] || on "$1" 'until [ -e /run/systemd/private ]
		do sleep 0.1; done; systemctl is-system-running --wait' >/dev/null
}

# Run COMMAND there; fail as it does. What it exports stays for the next ones.
on() { # NAME COMMAND
	[[ "$2" != export* ]] || printf '%s\n' "$2" >>"$1.exports"
	nsenter --target "${first[$1]}" --all env -i HOSTNAME="$1" ID="${1#host}" HOME=/root \
		RAFT_TIMEOUT="${PATIENCE:-120}s" \
		PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
		bash -c "$(cat "$1.exports" 2>/dev/null)
			$2"
}
