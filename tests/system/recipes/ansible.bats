#!/usr/bin/env bats
# The Ansible tasks of raft-setup(1).

load hosts

# Print how many tasks have changed something, on all hosts together.
play() {
	LC_ALL=C.UTF-8 HOME=$PWD ANSIBLE_PIPELINING=1 ANSIBLE_SSH_EXECUTABLE=$PWD/ssh \
		ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3 \
		"$HOSTS/local/bin/ansible-playbook" -i inventory play.yml </dev/null >played 2>&1 || {
		cat played >&2
		return 1
	}
	awk -F 'changed=' '/ok=/ { sum += $2 } END { print sum }' played
}

@test "recipe: three Ansible tasks set up a cluster, and change nothing the second time" {
	needs_program ansible-playbook ansible-core
	hosts_boot
	cd "$BATS_TEST_TMPDIR"
	# Its last two arguments are the host and the command.
	install /dev/stdin ssh <<-end
		#!/bin/bash
		HOSTS=$HOSTS
		$(declare -f on)
		on "\${@: -2:1}" "export RAFT_TIMEOUT=$RAFT_TIMEOUT; \${!#}"
	end
	printf '%s\n' '[raft]' host{1,2,3} >inventory
	printf '%s\n' '- hosts: raft' '  gather_facts: false' '  tasks:' >play.yml
	sed -n '/^\.Ss Ansible/,/^\.Ed/s/^[- ]/  &/p' "$SOURCES/man/raft-setup.1" >>play.yml
	[ "$(play)" -eq 3 ]
	on host3 'raft-status --wait=healthy'
	wait_for on host3 'raft-status -v 2>&1 | grep "members 1, 2, 3 can sign"'
	[ "$(play)" -eq 0 ]
}
