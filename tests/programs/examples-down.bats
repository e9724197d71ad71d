#!/usr/bin/env bats
#
# The examples that write a file, save a position or change entries in a pipe, with the
# cluster down: each fails, and the last good files stay.

load helpers
load printed

contents() {
	find . -type f -exec cksum {} + | sort
}

stop_cluster() {
	raft-cluster kill all
	contents >../before
}

# The example on standard input fails, and changes no FILE, or without one, no file at all.
is_harmless() { # [FILE...]
	local status=0 file
	RAFT_TIMEOUT=100ms paste_in || status=$?
	echo "status $status"
	case $status in 0 | 2 | 99 | 126 | 127) return 1 ;; esac
	[ $# -gt 0 ] || contents | diff ../before -
	for file; do
		grep -xF "$(cksum "./$file")" ../before
	done
}

backups() {
	local example examples
	mkdir backups
	examples=(
		"$(command_with README 'save backup.snap')"
		"$(command_with raft-snapshot.1 'raft-snapshot save')"
		"$(command_with raft-forget.1 old.snap | sed s/500/2/)"
		"$(command_with raft-backup.1 '-k 1 backups')"
		"$(command_with raft-backup.1 '-z backups')"
		"$(help_command_with raft-snapshot 'raft-snapshot save')"
		"$(help_command_with raft-forget old.snap)"
	)
	raft-append precious
	for example in "${examples[@]}"; do paste_in <<<"$example"; done
	stop_cluster
	for example in "${examples[@]}"; do is_harmless <<<"$example"; done
}

@test "down: the last backup stays" {
	for_each_shell backups
}

exports() {
	echo good | tee app.conf web.conf head.txt export.ndjson saved.ndjson
	mkdir metrics
	command_with raft-status.1 --metrics=metrics | paste_in
	local report=(metrics/*)
	stop_cluster
	command_with raft-each.1 app.new | is_harmless
	command_with README 'tee web.conf' | is_harmless
	command_with raft-status.1 --metrics=metrics | is_harmless "${report[@]}"
	command_with raft-dump.1 'mv new app.conf' | is_harmless app.conf
	command_with raftkit-audit.7 --print-head | is_harmless head.txt
	command_with raftkit-audit.7 '--all -J' | is_harmless export.ndjson
	block_with raftkit-troubleshooting.7 saved.ndjson | sed "s|SOURCE|$RAFT_ENDPOINTS|" |
		is_harmless saved.ndjson
}

@test "down: the last configuration, head, export and metrics stay" {
	for_each_shell exports
}

positions() {
	local example examples
	ln -s "$(type -P true)" process
	echo line | tee orders app.log
	examples=(
		"$(command_with raft-append.1 orders.ck)"
		"$(command_with raft-ship.1 '--state=state app.log')"
		"PATH=.:\$PATH; $(block_with raft-dump.1 '>entries')"
	)
	for example in "${examples[@]}"; do paste_in <<<"$example"; done
	echo more | tee -a orders app.log
	stop_cluster
	for example in "${examples[@]}"; do is_harmless index cut cluster <<<"$example"; done
	restart_at_its_port 1
	for example in "${examples[@]}"; do paste_in <<<"$example"; done
	[ "$(raft-dump -k orders --raw | xargs)" = 'line more' ]
	[ "$(raft-dump -k app --raw | xargs)" = 'line more' ]
	[ "$(<index)" = "$(raft-dump -n 1 --format=%i)" ]
}

@test "down: a saved position stays, and the next run goes on from it" {
	for_each_shell positions
}

pipes() {
	touch good
	stop_cluster
	block_with raft-dump.1 '>entries' | is_harmless good
	[ ! -e index ]
	block_with raft-append.1 "'cache/*'" | is_harmless good
	block_with raft-forget.1 'xargs' | is_harmless good
	command_with raftkit-operations.7 7:506 | sed "s|/var/lib/raftkit|$PWD|; s|/srv/||g" |
		is_harmless good
	block_with raft-http.5 '/v1/keys/n"' | url=$RAFT_ENDPOINTS is_harmless good
}

@test "down: no pipe hides that the entries could not be read" {
	for_each_shell pipes
}

# The real raft-setup needs root, and fails like this on a host without the key.
authority() {
	printf '#!/bin/sh\nexit 3\n' | install /dev/stdin raft-setup
	echo key >authority.tar
	stop_cluster
	command_with raft-setup.1 'raft-setup authority save >' |
		PATH=$PWD:$PATH is_harmless authority.tar
	command_with raftkit-operations.7 'authority save' | sed 's|/srv/||g' |
		PATH=$PWD:$PATH is_harmless authority.tar
}

@test "down: the saved key of the CA stays if it cannot be saved again" {
	for_each_shell authority
}
