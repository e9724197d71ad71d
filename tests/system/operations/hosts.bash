# hosts.bash - hosts on one network, and the commands of the manual on them
#
# Source it in network, mount and process namespaces of your own, in an empty
# directory, with HERE, the directory of this file, and SOURCES set.

declare -A to from # Descriptors of each host.

hosts_open() { # NAME...
	local name n=0
	ip link set lo up
	ip link add br0 type bridge
	ip link set br0 up
	mkdir mnt
	printf '127.0.0.1 localhost\n' >hosts
	for name; do printf '10.9.0.%d %s\n' $((++n)) "$name"; done >>hosts
	for name; do host_open "$name"; done
}

host_open() { # NAME
	local in out answer
	mkfifo "$1.in" "$1.answer"
	unshare --net --uts --mount --pid --fork --kill-child --mount-proc \
		bash "$HERE/host.sh" "$1" <"$1.in" >"$1.answer" 2>"$1.err" &
	exec {in}>"$1.in" {out}<"$1.answer"
	to[$1]=$in from[$1]=$out
	read -r -t 60 answer <&"$out"
	[ "$answer" = up ]
	ip link add "$1" type veth peer name eth0 netns $!
	ip link set "$1" master br0 up
	on "$1" "ip address add $(sed -n "s/ $1\$//p" hosts)/24 dev eth0
		ip link set eth0 up"
}

# `make install' runs once for all tests of a file. No host reads the pages.
hosts_install() { # NAME...
	local name archive=$BATS_FILE_TMPDIR/installed.tar
	if [ ! -e "$archive" ]; then
		on "$1" "make -s install &&
			tar -C /usr/local --exclude=./{share/man,bin/systemctl} -cf '$PWD/installed.tar' ."
		mv installed.tar "$archive"
		shift
	fi
	for name; do on "$name" "tar -C /usr/local -xf '$archive'"; done
}

# Run COMMAND there; fail as it does, and show what it said.
on() { # NAME COMMAND
	local status
	printf '%s\0' "$2" >&"${to[$1]}"
	read -r -t $((${PATIENCE:-120} * 5 / 2)) status <&"${from[$1]}" ||
		status='none in time'
	[ "$status" != 0 ] || return 0
	printf '%s# %s\nexit status: %s\n' "$1" "$2" "$status"
	tail -n 30 "$1.err"
	# shellcheck disable=SC2016 # For the shell there.
	printf '%s\0' 'tail -n 20 /var/log/*.log >$shared/units' >&"${to[$1]}"
	[ "$status" != 'none in time' ] || return 1
	read -r _ <&"${from[$1]}"
	cat units
	return 1
}

# Kill the member, and first its supervisor, which would start it again.
crash() { # NAME
	# shellcheck disable=SC2016 # For the shell there.
	on "$1" 'unit=$(echo /run/units/raftkit@*.service)
		for pid in $(<"$unit") $(<"$unit.main"); do
			kill -9 "$pid"
			while [ -e "/proc/$pid" ]; do sleep 0.05; done
		done
		rm "$unit"'
}

lose_disk() { # NAME
	crash "$1"
	on "$1" "rm -r /var/lib/raftkit/${1#host}"
}

# A machine that is lost, with its disk; a new one has its name.
lose() { # NAME
	crash "$1"
	on "$1" 'rm -rf /var/lib/raftkit/* /var/lib/enabled /etc/raftkit/*'
}

# Sections with the same heading count as one, in this order. So the first block of DESCRIPTION
# is that of raft-setup(1), and Uninstall begins with the playbook's steps.
PAGES=(
	"$SOURCES/man/raft-setup.1.md"
	"$SOURCES/cmd/files/share/doc/raftkit/examples/ansible/README.md"
	"$SOURCES"/man/raftkit-{operations,witness}.7.md
	"$SOURCES/tests/system/operations/by-hand.md"
)

# The commands of one section of these pages, or of its Nth block, each with its prompt,
# ended by NUL. It names the files in SHARE, as the installed page does.
commands_of() { # SECTION [N]
	awk -v section="$1" -v wanted="${2:-0}" -v share="${SHARE:-/usr/local/share}" '
		/^```/ { in_block = !in_block; block += in_block && in_section; next }
		!in_block && sub(/^#+ /, "") { in_section = $0 == section }
		!in_section || !in_block { next }
		wanted && block != wanted { next }
		/^[a-z0-9]+# / && n++ { printf "%c", 0 }
		{ gsub("/usr/share", share); print }
		END { if (n) printf "%c", 0 }' "${PAGES[@]}"
}

# Do what a section says, or its Nth block, as printed; `all` are host1 to host3.
# With INSTEAD, what is for host1 is done there.
follow() { # SECTION [INSTEAD [N]]
	commands_of "$1" "${3:-}" >commands
	[ -s commands ] || return
	run_commands "${2:-host1}"
}

# Let raft-setup run there. These namespaces have only one user.
allow_setup() { # NAME...
	local name
	cat >mnt/setpriv <<-'end'
		#!/bin/sh
		shift 3
		exec "$@"
	end
	for name; do on "$name" 'install /mnt/setpriv /usr/local/bin'; done
}

# Let INVITATION be what the command before has printed.
pass_invitations() {
	# shellcheck disable=SC2016 # For the shell there.
	sed -z 's|INVITATION|"$(tail -n 1 /mnt/said)"|
		/# raft-setup [^>]*$/s|\n$| >/srv/said \&\& cp /srv/said /mnt|'
}

# The first block of a section, whose commands are those of raft-setup(1).
commands_of_setup() { # SECTION
	commands_of "$1" 1 | pass_invitations
}

follow_setup() { # SECTION
	commands_of_setup "$1" >commands
	[ -s commands ] || return
	run_commands host1
}

# README's three commands. raft-setup may also run on these other hosts, and the client.
set_up() { # [NAME...]
	allow_setup client host1 host2 host3 "$@"
	follow_setup DESCRIPTION
}

join() { # NAME
	on host1 'raft-setup invite >/mnt/invitation'
	on "$1" 'raft-setup -q join - </mnt/invitation'
}

# Set up by hand, with member 3 as a witness, and these lines in all settings.
set_up_with_witness() { # [SETTING...]
	commands_of 'Set up by hand' >setup
	{
		grep -z '^all#' setup
		[ $# -eq 0 ] || printf "all# echo '%s' >>/etc/raftkit/\$ID.conf\0" "$@"
		commands_of 'Set up a witness'
		grep -zv '^all#' setup
	} >commands
	run_commands host1
	on host1 'until raft-status | grep "^3 *witness"; do sleep 0.1; done'
}

# Prepare a new machine that has the name of a lost one.
furnish() { # NAME ID
	on host1 "raft-member invite $2 $1:7400 >/mnt/invitation"
	on "$1" "raft-cert join /var/lib/raftkit/tls </mnt/invitation"
	commands_of 'Set up by hand' | sed -zn "s/^all#/$1#/p" >commands
	run_commands host1
}

run_commands() { # HOST1
	local command name
	while IFS= read -r -d '' command <&7; do
		case $command in
		all#*) for name in host1 host2 host3; do
			on "$name" "${command#*# }"
		done ;;
		host1#*) on "$1" "${command#*# }" ;;
		*) on "${command%%#*}" "${command#*# }" ;;
		esac
	done 7<commands
}

# Run the job of a file in /etc/cron.d as cron does: with its variables, and no others.
cron_runs() { # HOST FILE
	on "$1" "env -i -S \"HOME=/root LOGNAME=root SHELL=/bin/sh PATH=/usr/bin:/bin \
		\$(sed -En 's/^[A-Z_]+=.*/\"&\"/p' $2)\" \
		sh -c \"\$(sed -En 's/^([^ ]+ +){5}root +//p' $2)\" >&2"
}

# Append 1, 2, 3, ... from a host of its own, until load_end.
load_begin() {
	on host1 'raft-cert client /var/lib/raftkit/tls load &&
		cp -r /var/lib/raftkit/tls/load /mnt'
	on client 'export RAFT_TLS=/mnt/load'
	open_load_begin
}

# The same in clear text.
open_load_begin() {
	local pause=0.02
	[ -z "${SAMPLE-}" ] || pause=0.1
	on client "pause=$pause"
	on client "export RAFT_ENDPOINTS=$(printf '%s,' host{1,2,3,4}:7400 \
		host{1,2,3}:7500)"
	# shellcheck disable=SC2016 # For the shell there.
	on client 'i=0; while [ ! -e /mnt/enough ]; do
			printf "%d\n" $((++i)) $((++i)) $((++i)) $((++i)); sleep $pause
		done | tee /srv/lines | raft-append --print=none &
		load=$!'
}

# End it; all that it appended must be in the log, once and in order, beside lines
# with OTHER in them.
load_end() { # [OTHER]
	touch mnt/enough
	# shellcheck disable=SC2016 # For the shell there.
	on client 'wait $load'
	on client "raft-dump --raw | grep -v '${1:-none}' | cmp - /srv/lines &&
		[ -s /srv/lines ] && cp /srv/lines /mnt/"
}

# Start the programs of services.bash there. HOLDER has the locks that they wait for.
services_begin() { # NAME HOLDER [TIMEOUT]
	on "$2" '. tests/system/operations/services.bash && hold_locks'
	on "$1" ". tests/system/operations/services.bash && ${3:+RAFT_TIMEOUT=$3} start_services"
}

# Give each of them work. An outcome is `works', or an exit status.
services_end() { # NAME WORKER LATEST WAITER SHIPPER
	on "$1" "check_services '${*:2}'"
}
