#!/usr/bin/env bats
# The queue of conversions of raftkit-recipes(7).

load hosts
export RECIPE='A queue of conversions'

FILES=(page{1..8} 'with space' -n 'Köln' $'two\nlines' "it's \$(id)")

are_converted() { # NAME...
	local name
	for name; do [ -e "$MNT/out/$name.xz" ] || return; done
	for name; do [ "$(xz -dc "$MNT/out/$name.xz")" = "text of $name" ] || return; done
}

has_failed() { # PATTERN
	follow --failed | grep "$1"
}

@test "conversions: a dead host's jobs are done, and a failed job can be retried" {
	local name host
	hosts_start
	put_file /usr/local/bin/convert-file host{1,2,3}
	put_file /etc/systemd/system/convert.service host{1,2,3}
	mkdir "$MNT/in"
	for name in "${FILES[@]}"; do gzip <<<"text of $name" >"$MNT/in/$name.gz"; done
	echo 'plain text' >"$MNT/in/broken.gz"

	# No job ends until host1 has two, and has written half of their results.
	cat >"$MNT/xz" <<-'end'
		#!/bin/sh
		echo half
		touch /mnt/running.$RAFT_INDEX
		exec sleep infinity
	end
	on host1 'install /mnt/xz /usr/local/bin'
	for host in host2 host3; do hold $host gzip; done
	follow 'systemctl enable'
	wait_for on host1 "[ \$(ls /mnt/running.* | wc -l) -ge 2 ]"
	prints_nothing ls "$MNT/out"
	host_kill host1
	for host in host2 host3; do release $host gzip; done

	wait_for are_converted "${FILES[@]}"
	wait_for has_failed 'broken.gz.*not in gzip format'
	[ ! -e "$MNT/out/broken.xz" ]
	is_private "$MNT/out"
	[ "$(on host2 'raft-each -g convert --failed -J' | jq -r .data)" = broken.gz ]

	# Only the host that was dead is left to do it.
	for host in host2 host3; do on $host 'systemctl stop convert'; done
	gzip <<<'text of broken' >"$MNT/in/broken.gz"
	follow --retry
	release host1 xz
	host_boot host1
	wait_for are_converted broken
	run -1 has_failed broken
}
