#!/usr/bin/env bats
#
# The command line of raft-setup. What it does to a host is in operations-setup.bats.

load helpers

refuses() { # TEXT ARG...
	run -2 --separate-stderr raft-setup "${@:2}"
	[[ $stderr == *"$1"* ]]
}

@test "raft-setup: a wrong command line exits 2, and names what is wrong" {
	refuses 'a command is needed'
	refuses 'unknown option --adress' new --adress=host1
	refuses 'option --address needs a value' new --address
	refuses 'option --for needs a value' new --for=
	refuses 'unknown option --force' reset --force
	refuses '--witness is for: join' new --witness
	refuses '--replace is for: join' client --replace -
	refuses 'join: wrong number of arguments' join
	refuses 'crontab: wrong number of arguments' crontab
}

@test "raft-setup: an unknown command is not repeated, as it may be an invitation" {
	refuses 'unknown command' secret
	[[ $stderr != *secret* ]]
}
