#!/usr/bin/env bats
# Files with secrets or data are closed to other users, and planted links lead nowhere.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	umask 000
}

# Give a link or a pipe to another user.
give_away() { # FILE...
	chown -h 12345 "$@" 2>/dev/null || skip 'only root can make files of another user'
}

@test "private files: nothing that the programs write is open, whatever the umask" {
	mkdir -p out/backups cluster
	# shellcheck disable=SC2016 # For that shell.
	raft-cluster run -s -n 1 -d cluster -o "--record=$PWD/out/record" -- sh -ec '
		cd out
		seq 3 | raft-append --resume=resume >/dev/null
		cp "$RAFT_TLS/ca-key.pem" "$RAFT_TLS/member-1"
		raft-cluster restart 1
		raft-member invite 2 127.0.0.1:7402 >invitation
		raft-cert token -q "$RAFT_TLS" bot >token
		raft-cert client "$RAFT_TLS" alice
		raft-snapshot save -o saved
		raft-snapshot save -o - >redirected
		raft-snapshot save -o /dev/stdout >named
		raft-snapshot extract saved >extracted
		raft-snapshot restore saved -D restored --id=1 --members=1=127.0.0.1:7401
		raft-backup backups'
	for file in out/{record,resume,invitation,token,saved,redirected,named,extracted} \
		out/backups/*; do
		[ -s "$file" ]
	done
	run -0 find out cluster/tls cluster/1 -type f -perm /077
	[ -z "$output" ]
	[ "$(stat -c %a cluster out/restored | xargs)" = '700 700' ]
}

@test "private files: root's token file is closed, also if another user has the authority" {
	raft-cert new -q tls 127.0.0.1
	give_away -R tls
	raft-cert token -q tls bot >secret
	[ -s secret ]
	[ "$(stat -c %a secret)" = 600 ]
}

@test "private files: --resume and raft-backup write through no link" {
	cluster_start 1
	echo precious >victim
	ln -s victim soft.new
	run -1 raft-append --resume=soft one
	[[ $output == *'soft.new: it is a symbolic link'* ]]
	ln victim hard.new
	raft-append --resume=hard one
	[ "$(stat -c %a.%h hard)" = 600.1 ]

	mkdir backups metrics elsewhere
	name=metrics/raftkit-$(field_of 1 cluster)
	ln -s ../victim "$name.new"
	ln -s ../elsewhere "$name.prom"
	raft-backup -q --metrics=metrics backups
	grep -q raftkit_backup_timestamp_seconds "$name.prom"
	prints_nothing ls elsewhere
	[ "$(<victim)" = precious ]
}

@test "private files: another user's link or pipe gets no snapshot and no record" {
	mkfifo own pipe
	ln -s own to-pipe
	echo precious >victim
	ln -s victim to-file
	give_away pipe to-pipe to-file
	run -2 raft-node serve -D data --id=1 -l 127.0.0.1:0 --new-cluster --record=to-file
	[[ $output == *'to-file is a symbolic link of another user'* ]]
	cluster_start 1
	for file in pipe to-pipe; do
		run -1 raft-snapshot save -o "$file"
		[[ $output == *"$file is a link or a pipe of another user"* ]]
	done
	raft-snapshot save -o to-file
	[ ! -L to-file ]
	[ "$(<victim)" = precious ]
}
