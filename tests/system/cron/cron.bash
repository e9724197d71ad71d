# cron.bash - Debian's cron on the hosts of ../operations/hosts.bash, with a clock that a test moves
#
# Source it in the commands of on_hosts. A host's name is a word of $CRONS while its cron runs. Jobs
# add a line to mnt/runs; each mail is a file mnt/mail/HOST.*.
# shellcheck disable=SC2016 # Commands are for the hosts' shells.

CRONS='' MINUTE=0 ZONE=UTC OWN_CLOCK=''
declare -A AHEAD_S

# ---- the clock ----

# The hosts share one clock, so no job begins while the leader is still in the previous minute.
# Only the host $OWN_CLOCK has another one, which AHEAD_S may advance.
set_clocks() { # UNIX-TIME
	local name
	for name in shared $OWN_CLOCK; do
		ln -s "$(($1 + ${AHEAD_S[$name]-0} - EPOCHSECONDS))s" mnt/clock.new
		mv -T mnt/clock.new "mnt/clock.$name"
	done
}

await() { # COMMAND...
	local deadline=$((SECONDS + ${PATIENCE:-120}))
	until "$@"; do
		[ "$SECONDS" -lt "$deadline" ] || { echo "still not, at $(now): $*" && return 1; }
		sleep 0.02
	done
}

now() {
	TZ=$ZONE date -d "@$((MINUTE * 60))" +'%F %R %Z'
}

has_started() { # HOST
	[ "$(<"mnt/started.$1")" = "$MINUTE" ]
}

# Print the commands of the calls that are going on at a host.
calls_of() { # HOST
	local pid line children
	read -r pid <"mnt/cron.$1"
	read -ra children <"/proc/$pid/task/$pid/children" || true
	for pid in "${children[@]}"; do
		line=$(pgrep -a -P "$pid" | cut -d ' ' -f 2-)
		# While its command runs, a call hides it.
		[[ ! $line =~ -c\ *$ ]] ||
			line+=$(pgrep -a -P "$(pgrep -o -P "$pid" || echo "$pid")" | cut -d ' ' -f 2- | head -n 1)
		[ "$line" ] || ! grep -qs '^State:.[^Z]' "/proc/$pid/status" || line=cron
		[ -z "$line" ] || echo "$line"
	done
}

has_no_calls() { # HOST [EXCEPT]
	! calls_of "$1" | grep -qvE -- "${2:-^$}"
}

on_duty() {
	on host3 'raft-dump --latest -k @lock/shop/crontab --raw >/mnt/duty' >&2
	cut -d ' ' -f 1 mnt/duty
}

has_duty() {
	DUTY=$(on_duty) && [ "$DUTY" ]
}

# Begin the next minute, and wait until each cron has started its jobs.
tick() {
	local host
	for host in "${!AHEAD_S[@]}"; do
		set_clocks $((MINUTE * 60 + 61 - AHEAD_S[$host]))
		MINUTE=$((MINUTE + 1)) await has_started "$host"
	done
	set_clocks $((++MINUTE * 60 + 1))
	for host in $CRONS; do await has_started "$host"; done
}

# Go on for so many minutes. The --crontab line of a host that stands by would wait for a real
# minute, so it is ended. Calls that match $SLOW may go on.
pass() { # MINUTES
	local host count
	for ((count = 0; count < $1; count++)); do
		tick
		[ "${DUTY-}" ] || await has_duty
		for host in $CRONS; do
			if [ "$host" = "$DUTY" ]; then
				await has_no_calls "$host" "${SLOW-}"
			else
				await has_no_calls "$host" "--crontab${SLOW:+|$SLOW}"
				on "$host" 'pkill -f "raft-once -c raft-once --crontab" || true'
			fi
		done
	done
}

# Go on while the cluster is down. The --crontab lines give up after 50 s.
pass_in_outage() { # MINUTES
	local host count
	for ((count = 0; count < $1; count++)); do
		tick
		for host in $CRONS; do await is_keeper_called "$host"; done
		for host in $CRONS; do await at_second 51 has_keeper_ended "$host"; done
	done
}

# Keep the clock in this minute, however long the test takes.
at_second() { # SECOND COMMAND...
	set_clocks $((MINUTE * 60 + $1))
	"${@:2}"
}

is_keeper_called() { # HOST
	calls_of "$1" | grep -q -- --crontab
}

has_keeper_ended() { # HOST
	! calls_of "$1" | grep -qE -- '--crontab|^cron$|sendmail'
}

# ---- the hosts ----

# `note NAME' logs a run; so does each of the sample's programs.
make_programs() {
	local name
	mkdir -m 777 mnt/mail
	mkdir mnt/bin mnt/sbin
	install -m 666 /dev/null mnt/runs
	install /dev/stdin mnt/bin/note <<-'end'
		#!/bin/sh
		name=${0##*/} input=$(cat)
		echo "$(hostname) $(date +'%F %R %Z') $(id -un) $name $*" $input >>/mnt/runs
		[ "$name" != pg_dump ] || seq 50000
	end
	for name in pg_dump rsync php vacuumdb mail import-feed send-orders tell-warehouse stock-report \
		sitemap warm-cache match-payments close-month vat-return; do
		ln -s note "mnt/bin/$name"
	done
	install /dev/stdin mnt/sbin/sendmail <<-'end'
		#!/bin/sh
		cat >"$(mktemp "/mnt/mail/$(hostname).XXXXXX")"
	end
	cp "$RAFTKIT_TESTS"/{skewed,hurried}.so mnt
	cp "$(PATH=$SOURCES/build/debian/cron/usr/sbin:/usr/sbin command -v cron)" mnt/sbin/cron
}

furnish_host() { # HOST
	local clock=shared
	[ "$1" != "$OWN_CLOCK" ] || clock=$1
	on "$1" "set -e
		mount -t tmpfs none /var/spool; mount -t tmpfs -o mode=777 none /var/backups
		mkdir -p /var/spool/cron/crontabs /srv/sbin /srv/shop /etc/systemd/system/raftkit@${1#host}.service.d
		mkdir -m 1777 /run/lock /var/log/shop
		mount --rbind /usr/sbin /srv/sbin; mount -t tmpfs none /usr/sbin
		ln -s /srv/sbin/* /usr/sbin; ln -sf /mnt/sbin/* /usr/sbin; hash -r
		ln -s /mnt/bin /srv/shop/bin; ln -s /mnt/bin/{note,pg_dump,rsync,php,vacuumdb,mail} /usr/local/bin
		id postgres || echo postgres:x:61002:61002::/:/bin/false >>/etc/passwd
		rm -f /etc/cron.d/* /etc/crontab; ln -sf /usr/share/zoneinfo/$ZONE /etc/localtime
		printf '%s\n' '@include common-auth' 'account sufficient pam_permit.so' \
			'session required pam_env.so' >/etc/pam.d/cron
		printf '%s\n' LD_PRELOAD=/mnt/skewed.so SKEWED_DAYS=/mnt/clock.$clock TMPDIR=/run/lock >/etc/environment
		printf '%s\n' '[Service]' EnvironmentFile=/etc/environment >/etc/systemd/system/raftkit@${1#host}.service.d/clock.conf
		export \$(cat /etc/environment); unset RAFT_SOCKET_DIR; set +e"
}

# Set up three members, at a local time of $ZONE.
site_begin() { # TIME
	local host
	MINUTE=$(($(TZ=$ZONE date -d "$1" +%s) / 60))
	set_clocks $((MINUTE * 60 - 3600))
	make_programs
	for host in client host1 host2 host3; do furnish_host "$host"; done
	follow_setup DESCRIPTION
}

# The command of raft-once(1), on all members' hosts: for the installed crontab, or for one that
# has only these users.
admit() { # [USER...]
	# shellcheck disable=SC2034 # commands_of reads it.
	local PAGES=("$SOURCES/man/raft-once.1.md") command host
	command=$(commands_of 'Other users' | tr -d '\0')
	if [ $# -gt 0 ]; then
		crontab_with shop root "$@" >mnt/admitted
		command=${command/\/etc\/cron.d\/shop//mnt/admitted}
	fi
	for host in host1 host2 host3; do on "$host" "${command#host1# }"; done
}

# Print a crontab with a job for each USER.
crontab_with() { # NAME USER-OF-THE-DUTY USER...
	printf '%s\n' SHELL=/usr/local/bin/raft-once "RAFT_CRONTAB=/etc/cron.d/$1" \
		"* * * * * $2 raft-once --crontab $1"
	printf '* * * * * %s true\n' "${@:3}"
}

# Install a crontab with the three lines, and the jobs of standard input.
share() {
	printf '%s\n' PATH=/usr/local/bin:/usr/bin:/bin MAILTO=ops@example.com SHELL=/usr/local/bin/raft-once \
		RAFT_CRONTAB=/etc/cron.d/shop '* * * * * root raft-once --crontab shop' "$(cat)" >mnt/shop
	install_crontab
}

# Install mnt/shop; the client gets it without the three lines.
install_crontab() {
	local host
	for host in host1 host2 host3; do on "$host" 'install -m 644 /mnt/shop /etc/cron.d'; done
	on client 'grep -vE "^[^#]*(raft-once|RAFT_CRONTAB)" /mnt/shop >/etc/cron.d/shop'
}

start_cron() { # HOST...
	local host
	set_clocks $((MINUTE * 60 + 1))
	for host; do
		: >"mnt/started.$host"
		on "$host" "HURRIED_FILE=/mnt/started.$host LD_PRELOAD='/mnt/skewed.so /mnt/hurried.so' \
			cron -f $(echo {10..17}'>&-') &"
		await has_started "$host"
		pid_of_cron "$host" >"mnt/cron.$host"
		CRONS+=" $host"
	done
}

# As this shell sees it.
pid_of_cron() { # HOST
	local pid
	for pid in $(pgrep -x cron); do
		! grep -qsz "^HURRIED_FILE=/mnt/started.$1" "/proc/$pid/environ" || { echo "$pid" && return; }
	done
	return 1
}

# Pull the cable, and kill all processes.
crash_host() { # HOST
	on "$1" 'ip link set eth0 down; kill -9 -1'
	CRONS=${CRONS/ $1/}
}

# ---- what has happened ----

runs_of() { # HOSTS
	sed -En "s/^($1) //p" mnt/runs | sort
}

# The cluster has made the runs that plain cron has made, and all on one host; except those
# that match LOCAL, which every host makes.
runs_as_plain_cron() { # [LOCAL]
	[ "$(runs_of client)" ] || return
	diff <(runs_of client) <(runs_of "$DUTY") || return
	! grep -vE "^client|^$DUTY${1:+|$1}" mnt/runs
}

# Print the text of each mail, after its host.
mails() {
	local file
	for file in mnt/mail/*; do
		[ ! -e "$file" ] || echo "$(basename "${file%.*}"): $(sed '1,/^$/d' "$file" | xargs -d '\n')"
	done
}

# Each pattern of standard input matches one mail, and there are no other mails.
mails_are() {
	local pattern left
	left=$(mails)
	while read -r pattern; do
		grep -qE "$pattern" <<<"$left" || { printf 'no mail has %s:\n%s\n' "$pattern" "$(mails)" && return 1; }
		left=$(awk -v pattern="$pattern" 'found || !(found = $0 ~ pattern)' <<<"$left")
	done
	[ -z "$left" ] || { printf 'more mails:\n%s\n' "$left" && return 1; }
}
