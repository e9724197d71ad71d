#!/usr/bin/env bats
#
# The manual's pattern on a stock host, which is thrown away; after packages.bats

load ../../programs/helpers

PATTERN='/var/log/**/*.log'
export DEBIAN_FRONTEND=noninteractive

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	PATH=/usr/bin:/usr/sbin
	apt-get install -y -qq --no-install-recommends cron logrotate
	cluster_start 1
}

teardown() {
	kill "${follower-}" "${cron-}" || true
	cluster_stop
}

# The lines of a log, from its rotated files.
written() { # LOG
	find "${1%/*}" -maxdepth 1 -name "${1##*/}*" | sort -rV | xargs zcat -f
}

has_all_lines() { # KEY
	local log
	while read -r log; do
		raft-dump --raw -k "$1/${log#/var/log/}" | cmp - <(written "$log") || return
	done < <(find /var/log -name '*.log')
}

@test "logs: apt and logrotate lose no line and raise no alarm, with -f and from cron" {
	local job="raft-ship --many -e $RAFT_ENDPOINTS -k cron --state=$PWD/cron '$PATTERN' 2>>$PWD/said"
	local step
	raft-ship -f --many -k follow --state=follow "$PATTERN" 2>>said 3>&- &
	follower=$!
	sh -c "$job"
	wait_for has_all_lines follow
	for step in install remove rotate install rotate remove rotate install; do
		case $step in
		rotate) logrotate --force /etc/logrotate.conf ;;
		*) apt-get "$step" -y -qq --no-install-recommends ed ;;
		esac
		[ "$step" = remove ] || sh -c "$job"
	done
	apt-get remove -y -qq ed
	echo "* * * * * root $job; echo \$? >$PWD/status" >/etc/cron.d/ship
	cron -f 3>&- &
	cron=$!
	wait_for test -s status
	wait_for has_all_lines follow
	has_all_lines cron
	[ "$(<status)" = 0 ]
	ls /var/log/apt/{eipp.log.xz,history.log.2.gz} /var/log/dpkg.log.2.gz
	prints_nothing cat said
}
