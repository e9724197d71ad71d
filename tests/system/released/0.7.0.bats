#!/usr/bin/env bats

# What 0.7.0 wrote. In 0.7.0.tar.xz:
#
#   alone      a sole voter with the lines that were shipped; it was killed. Its groups
#              `index', `time' and `now' began with --from, and have jobs left
#   logs, srv  files that were in /var/log and /srv
#   ship       their states, from one raft-ship --many:
#                syslog      has a rotated file
#                app.log     is outside /var/log
#                link.log    is a link beside its dated file
#                unsent.log  grew during an outage
#                late.log    appeared during the outage: it has a state, but no shipped line
#                before.log  was renamed to after.log
#                binary.log  is skipped
#                and a log with a blank and umlauts in its name
#   backups    two backups of `alone', from raft-backup -z
#   thinned    a sole voter whose history $RULE has thinned twice; it was killed
#   expected   what raft-snapshot extract printed of the newer backup, and raft-dump of
#              `thinned'
#
# The states are used byte for byte. The unpacked files have other inodes, so only the
# hashes of their content tell where they continue.

load sample

RULE='logs/*=forever,1MiB'

setup() {
	unpack 0.7.0
}

teardown() {
	kill_members
	! mountpoint -q small || umount -l small
}

# A state has the paths of its files, so raft-ship must find them where they were. The
# programs may lie below /srv themselves, so they are mounted elsewhere first.
ship() { # ARG...
	mkdir -p programs
	# shellcheck disable=SC2016 # For that shell.
	unshare --map-root-user --mount sh -c 'mount --rbind "${0%/*}/.." programs &&
		mount --bind logs /var/log && mount --bind srv /srv &&
		exec programs/bin/raft-ship --state=ship "$@"' "$(command -v raft-ship)" "$@"
}

ship_many() {
	ship --many -k logs/host1 /var/log/syslog '/var/log/web/*.log' '/srv/*/log/*.log'
}

@test "0.7.0: the states of raft-ship --many go on, with and without that option" {
	local name names=(srv/shop/log/app.log syslog web/{'grüß dich',late,link,new,unsent}.log)
	needs_namespaces
	serve_alone alone
	printf '5\n6\n' | tee -a srv/shop/log/app.log logs/web/{'grüß dich',link,unsent}.log
	echo 5 >>logs/syslog
	mv logs/syslog.1 logs/syslog.2
	mv logs/syslog logs/syslog.1
	gzip logs/syslog.2 logs/syslog.1
	echo 6 >logs/syslog
	# Only its state tells that this archive is not from before the first run.
	mv logs/web/late.log logs/web/late.log.1
	gzip logs/web/late.log.1
	printf '5\n6\n' >logs/web/late.log
	echo e >>logs/web/after.log
	seq 6 >logs/web/new.log
	run -0 ship_many
	[[ $output != *binary* ]]
	raft-dump -k 'logs/*' --format='%k\n' | sort -u >keys
	printf 'logs/host1/%s\n' "${names[@]}" web/before.log | sort | diff - keys
	for name in "${names[@]}"; do
		[ "$(lines_of "logs/host1/$name")" = 1,2,3,4,5,6 ]
	done
	[ "$(lines_of logs/host1/web/before.log)" = a,b,c,d,e ]

	echo 7 >>logs/web/unsent.log
	ship -k logs/host1/web/unsent.log /var/log/web/unsent.log
	echo 8 >>logs/web/unsent.log
	ship_many
	[ "$(lines_of logs/host1/web/unsent.log)" = 1,2,3,4,5,6,7,8 ]
}

jobs_of() { # GROUP [OPTION...]
	raft-each -q -k errors --newline --drain -g "$@" -- cat >inputs && paste -sd , inputs
}

@test "0.7.0: groups that began with --from go on, and new ones begin as they did" {
	serve_alone alone
	[ "$(jobs_of index)" = 3,4 ]
	[ "$(jobs_of time --from=1)" = 4 ]
	[ "$(jobs_of now --from=now)" = 4 ]
	[ "$(jobs_of a --from="$(raft-dump --latest -k errors --format=%i)")" = 4 ]
	[ "$(jobs_of b --from="$(raft-dump -k errors --format='%T\n' | sed -n 3p)")" = 3,4 ]
	prints_nothing jobs_of c --from=now
	raft-append -k errors 5
	[ "$(jobs_of c --from=now)" = 5 ]
}

@test "0.7.0: a compressed backup is verified, extracted and restored" {
	local backups=(backups/*)
	raft-snapshot inspect --verify "${backups[0]}"
	raft-snapshot extract - <"${backups[1]}" >extracted
	cmp expected/backup extracted
	raft-snapshot restore "${backups[1]}" -D restored --id=1 --members="1=$(address_of 1)"
	serve_alone restored
	[ "$(lines_of errors)" = 1,2,3,4 ]
}

@test "0.7.0: raft-backup removes compressed backups only with -z, and then counts both kinds" {
	local old=(backups/*) now
	serve_alone alone
	raft-backup -k 1 backups
	ls "${old[@]}"
	sleep 1.1 # The name of a backup has the time in seconds.
	raft-backup -z -k 3 backups
	now=(backups/*)
	[ "${#now[@]}" -eq 3 ]
	[[ ${now[0]} == "${old[1]}" && ${now[1]} == *Z.snap && ${now[2]} == *Z.snap.zst ]]
	zstd -t "${now[2]}"
}

has_what_the_rule_spares() {
	[ "$(lines_of audit -q)" = 1,2,3 ] &&
		[ "$(raft-dump --raw | grep -cx 'no key')" = 1 ] &&
		[ "$(lines_of logs/quiet --latest)" = newest ]
}

replies() { # STATUS PATH [CURL-OPTION...]
	[ "$(http_status "${@:2}")" = "$1" ]
}

@test "0.7.0: a history that a size has thinned is read, and is thinned again" {
	raft-dump -J --all -y data,noop,configuration,gone,delete thinned >dumped
	cmp expected/thinned dumped
	raft-dump --check thinned
	serve_alone thinned --keep="$RULE"
	curl -sS "$RAFT_ENDPOINTS/v1/status" | holds ".keep == [\"$RULE\"]"
	has_what_the_rule_spares
	run -3 raft-each -g late -k jobs --from=1 --drain --arg -- true
	[ "$(raft-each -q -g idle -k jobs --drain -- cat)" = 12 ]
	seq -f %01000.0f 2000 | raft-append -k logs/flood >indexes
	wait_for replies 410 "/v1/log/$(head -n 1 indexes)"
	has_what_the_rule_spares
}

# Mount a disk of 600 MiB with 200 MiB free, which is less than its margin of 256 MiB.
mount_small_disk() {
	mkdir small
	mount -t tmpfs -o size=600m small small || skip 'no file system can be mounted here'
	fallocate -l 400M small/filler
}

@test "0.7.0: a member at its margin refuses low priority and backups, and nothing else" {
	mount_small_disk
	serve_alone small/1
	wait_for replies 507 /v1/log -d x -H 'Raft-Priority: low'
	replies 507 '/v1/keys?key=k' -d x -H 'Raft-Priority: low'
	replies 200 /v1/log -d x
	run -7 raft-append --low-priority x
	echo line >file
	run -7 raft-ship --state=state file
	raft-lock l -- true
	curl -sS "$RAFT_ENDPOINTS/metrics" | grep '^raftkit_problem{kind="shippers-wait".* 1$'
	mkdir small/backups
	BACKUP_MARGIN_FOR=$PWD/small run -7 raft-backup small/backups
}
