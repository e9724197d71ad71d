# setup.bash - steps for the tests of raft-setup; source it after hosts.bash

# Let the hosts forget one another's names.
for name in "${!first[@]}"; do
	on "$name" 'sed -i "/^10\./d" /etc/hosts'
done
trap 'echo "failed: $BASH_COMMAND"' ERR

address_of() { # HOST
	sed -n "s/ $1\$//p" hosts
}

cluster_of() { # HOST
	on "$1" 'raft-status -J' | grep -om 1 '"cluster":"[0-9a-f]*"'
}

# The first run must change something, and the second nothing.
twice() { # HOST COMMAND [INPUT]
	on "$1" "$2" <"${3:-/dev/null}" >said
	grep '^changed: ' said
	on "$1" "$2" <"${3:-/dev/null}" >said
	[ "$(grep -v '^raft-setup join ' said)" = 'nothing to do' ]
}

fails() { # STATUS HOST COMMAND
	local status=0
	on "$2" "$3" || status=$?
	[ "$status" -eq "$1" ]
}

# The line for the next host, which the last command has printed.
next_line() {
	grep '^raft-setup join ' said
}

three() { # HOST HOST HOST [OPTION]
	on "$1" "raft-setup new ${4-}" >said
	for name in "$2" "$3"; do
		line=$(next_line)
		on "$name" "$line" >said
	done
}

destroy() { # HOST
	kill -9 "${first[$1]}"
}
