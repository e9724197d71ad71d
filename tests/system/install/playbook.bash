# shellcheck disable=SC2016 # For the shell of a host.
# playbook.bash - steps for the tests of the example playbook; source it after setup.bash
#
# The hosts ash, birch and cedar are the members, and web is a client.

cp -r "$MADE/installed/usr/share/doc/raftkit/examples/ansible" site
mkdir site/packages
cp "$MADE"/builder/raftkit-*/build/{raftkit,libraftkit0}_*.deb site/packages
cp "$MADE"/released/{raftkit,libraftkit0}_*.deb mnt

take_inventory() { # ROOT
	sed 's/host1:/ash:/; s/host2:/birch:/; s/host3:/cedar:/; s/web1:/web:/; /web2:/d' \
		"$1/usr/share/doc/raftkit/examples/ansible/inventory.yml" >site/inventory.yml
}
take_inventory "$MADE/installed"

# Replace all variables of the inventory.
set_variables() { # [LINE...]
	sed -i '/^  vars:/q' site/inventory.yml
	printf '    %s\n' "$@" >>site/inventory.yml
}

# Ansible's ssh. Its last two arguments are the host and the command. -tt asks for a terminal.
install /dev/stdin ssh <<-end
	#!/bin/bash
	read -r pid <"$PWD/\${@: -2:1}.pid" || exit 255
	shell=(sh -c)
	[ "\${@: -3:1}" != -tt ] || shell=(TERM=xterm timeout 900 script -qe /dev/null -c)
	exec nsenter --target "\$pid" --all env -i HOME=/root PATH=/usr/sbin:/usr/bin "\${shell[@]}" "\${!#}"
end

# The hosts in UNREACHABLE run on, but Ansible cannot log in to them.
play() { # [OPTION...]
	local name status=0
	for name in "${!first[@]}"; do echo "${first[$name]}" >"$name.pid"; done
	for name in ${UNREACHABLE-}; do : >"$name.pid"; done
	LC_ALL=C.UTF-8 HOME=$PWD ANSIBLE_SSH_EXECUTABLE=$PWD/ssh ANSIBLE_SSH_TRANSFER_METHOD=piped \
		ANSIBLE_PIPELINING=1 ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3 ANSIBLE_TIMEOUT=120 \
		ansible-playbook -u root -i site/inventory.yml "$@" site/site.yml </dev/null >played 2>&1 ||
		status=$?
	cat played >>all-played
	[ $status -eq 0 ] || grep -E '^(fatal|failed|.?ERROR)|(msg|stderr)": | ok=' played | cut -c -1200
	return $status
}

play_fails() { # TEXT [OPTION...]
	! play "${@:2}" || return
	grep -F "$1" played
}

play_changes_nothing() { # [OPTION...]
	play "$@"
	[ "$(grep -c ' changed=0 ' played)" -eq 4 ]
}

# Run the command that the last run has advised for HOST.
follow_advice() { # HOST
	on "$1" "$(grep "^fatal: \[$1\]" played | grep -oP 'run here: \K[^\\"]*' | head -n 1)"
}

no_log_has_a_secret() {
	local name secret='sha256.*[, ][0-9a-f]{64}|PRIVATE KEY'
	on birch 'raft-setup invite' | grep -qE "$secret"
	for name in "${!first[@]}"; do on "$name" 'journalctl -a -o export'; done >journals
	grep -aq ansible journals
	! grep -aE "$secret" all-played journals || exit
}

install_release() { # HOST...
	local name
	for name; do on "$name" 'dpkg -i /mnt/*.deb >/dev/null'; done
}

has_version_of() { # DIR HOST...
	local name
	for name in "${@:2}"; do
		[ "$(on "$name" "dpkg-query -W -f '\${Version}' raftkit")" = "$(dpkg-deb -f "$1"/raftkit_*.deb Version)" ]
	done
}

await_end_of() { # HOST
	until [ ! -e "/proc/${first[$1]}" ]; do sleep 0.1; done
	until find "$GROUP/$1" -depth -type d -exec rmdir {} + 2>/dev/null; do sleep 0.1; done
}

# Install the host's system again. It keeps its name and address.
rebuild() { # HOST
	ip link delete "$1"
	destroy "$1"
	await_end_of "$1"
	umount "$1.new"
	rmdir "$1.new"
	host_open "$1"
}

reboot() { # HOST
	ip link delete "$1"
	kill -s RTMIN+4 "${first[$1]}" # systemd shuts down.
	await_end_of "$1"
	host_boot "$1"
}

# A run and the host's timer must both fail with TEXT.
both_fail() { # HOST TEXT [OPTION...]
	play_fails "$2" "${@:3}"
	fails 1 "$1" raftkit-watch >said
	grep -F "$2" said
}

voters_are() { # IDS
	on ash 'raft-status --wait=healthy'
	[ "$(on ash 'raft-member list' | awk '/voter/ { print $1 }' | xargs)" = "$1" ]
}

ships() { # HOST LINE
	on "$1" "echo $2 >>/var/log/dpkg.log"
	on birch "timeout 600 sh -c 'until raft-dump -k logs/$1/dpkg.log --raw | grep -x $2; do sleep 1; done'"
}
