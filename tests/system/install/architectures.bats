#!/usr/bin/env bats
#
# Which packages the example playbook copies to which host. All hosts are this machine, and
# the playbook ends after that task.

load ../../programs/helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cp -r "$BATS_TEST_DIRNAME/../../../cmd/files/share/doc/raftkit/examples/ansible" site
	sed -i "/# Any member may be down/Q; s|/var/cache/raftkit|$PWD/{{ inventory_hostname }}|" \
		site/site.yml
	mkdir site/packages
	printf '[raftkit_clients]\n[raftkit_members]\n' >hosts
}

host() { # NAME ARCHITECTURE [FOREIGN]
	mkdir "$1.bin"
	install /dev/stdin "$1.bin/dpkg" <<-end
		#!/bin/sh
		if [ "\$1" = --print-architecture ]; then echo $2; else printf %s '${3-}'; fi
	end
	echo "$1 ansible_python_interpreter='env PATH=$PWD/$1.bin:$PATH python3'" >>hosts
}

play_with() { # PACKAGE...
	(cd site/packages && touch "$@")
	LC_ALL=C.UTF-8 HOME=$PWD ANSIBLE_PIPELINING=1 ANSIBLE_REMOTE_TEMP=$PWD/tmp \
		ansible-playbook -c local -e ansible_become=false -i hosts site/site.yml </dev/null 2>&1 |
		tee played
	return "${PIPESTATUS[0]}"
}

has() { # HOST PACKAGE...
	[ "$(cd "$1" && echo *)" = "${*:2}" ]
}

@test "architectures: each host gets its own packages, and those for all" {
	host server amd64
	host pi arm64 armhf
	# The version of a changed tree ends with the time of its build.
	play_with python3-raftkit_1_all.deb raftkit_1.20270101.120000_amd64.deb \
		raftkit_1.20270101.120500_arm64.deb raftkit_1.20270101.121000_armhf.deb
	has server python3-raftkit_1_all.deb raftkit_1.20270101.120000_amd64.deb
	has pi python3-raftkit_1_all.deb raftkit_1.20270101.120500_arm64.deb
}

@test "architectures: a missing package is named, and stops all hosts" {
	host server amd64
	host pi arm64
	run ! play_with {raftkit,libraftkit0}_1_amd64.deb raftkit_1_arm64.deb
	grep '^fatal: .pi.*Missing for arm64: libraftkit0_1"' played
	[ ! -e server ]
}

@test "architectures: one of them cannot stay at an old version" {
	host pi arm64
	run ! play_with raftkit_2_amd64.deb raftkit_1_arm64.deb
	grep '^fatal: .pi.*of one version.*Missing for arm64: raftkit_2"' played
}

@test "architectures: renamed files, and those of dpkg's foreign architecture, are copied" {
	host pi arm64 armhf
	play_with libraftkit0_1_armhf.deb raftkit.deb raftkit-dbgsym_1_site.deb
	has pi libraftkit0_1_armhf.deb raftkit-dbgsym_1_site.deb raftkit.deb
}
