# hosts.bash - run the text of raftkit-recipes(7) on hosts in namespaces
#
# A test file has `load hosts', and sets RECIPE to the title of its subsection, or of its
# README among the examples. It also gets tests/programs/helpers.bash, for `wait_for'.
#
#   needs_program NAME [PACKAGE]  before hosts_start: give the hosts this program, from
#                                 PATH, build/debian, or PACKAGE of conda-forge; or skip
#   hosts_start [COUNT]           boot host1 to hostCOUNT (3, at most 5). raft-setup makes
#                                 the first three members 1 to 3, and the others clients
#   hosts_boot [COUNT]            the same without raft-setup
#   on HOST COMMAND               run it in a new bash -e there; output and status are its
#   block TEXT                    print the first block of the recipe that contains TEXT
#   follow TEXT [HOST]            run that block's commands where their prompts say
#                                 (host1#, member#, all#), or all of them on HOST
#   put_file PATH HOST...         run the README's command that installs PATH; for a recipe
#                                 of the page, install the block after the mention of PATH
#   cron_runs HOST FILE [TEXT]    run the (first) job of a file in /etc/cron.d that
#                                 contains TEXT, as cron does
#   renewal_job_works HOST DIR    install the page's renewal job, and run it
#   client_user HOST NAME         make NAME a client there, as a user other than root
#   as_user HOST NAME COMMAND     run it as that user
#   hold HOST PROGRAM [after]     make PROGRAM wait there, before or after its work, and
#                                 create $MNT/HOST.held; until `release HOST PROGRAM'
#   host_kill HOST                cut its power: no packet tells the others
#   host_boot HOST                boot it with its disk, and start its enabled units
#   host_is_down HOST             as after `systemctl reboot' there; then boot it
#   host_cut HOST, host_join HOST pull its network cable, and plug it in
#   is_private PATH               whether only the owner has access to it, and below it
#   name_of HOST                  print its real name
#   address_of HOST               print its IP address
#   host_named NAME               print the HOST that has this real name
#
# HOST is host1, host2, ..., as on the page. The real names are different, and replace
# these words in the recipes. hostN has 192.0.2.N/24 on eth0, and no other route.
# It has its own /etc, /run, /srv, /usr/local and /var/{backups,cache,lib,log,spool};
# the test sees them, except /run, below $HOSTS/hostN. All share /mnt, which is $MNT.
# Units are run by systemctl.py, which says what it knows; their output is in
# /var/log/UNIT.log.

RECIPES_DIR=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
SOURCES=${RECIPES_DIR%/tests/*}
: "${RAFTKIT_BIN:=$SOURCES/build/plain/bin}"
load "$SOURCES/tests/programs/helpers"

HOSTS=$BATS_TEST_TMPDIR/hosts MNT=$BATS_TEST_TMPDIR/mnt
NAMES=(- oak elm-b fir.example.net ash7 yew)
FOLDERS=share/doc/raftkit/examples

name_of() { # HOST
	printf '%s\n' "${NAMES[${1#host}]}"
}

address_of() { # HOST
	printf '192.0.2.%s\n' "${1#host}"
}

host_named() { # NAME
	local n
	for n in 1 2 3 4 5; do
		[ "${NAMES[n]}" != "$1" ] || printf 'host%d\n' "$n"
	done | grep .
}

is_private() { # PATH
	[ -e "$1" ] && ! find "$1" -perm /077 | grep .
}

needs_program() { # NAME [PACKAGE]
	local dir=$SOURCES/build/conda/${2:-$1} path program
	printf -v path ':%s' /usr/sbin "$SOURCES"/build/debian/*/usr/{,s}bin "$dir/bin"
	needs_namespaces
	if ! program=$(PATH=$PATH$path command -v "$1"); then
		[ -n "${2:-}" ] || skip "there is no $1 here"
		command -v micromamba >/dev/null || skip "there is no $1 here, nor micromamba"
		printf '# installing %s from conda-forge in %s\n' "$2" "$dir" >&3
		micromamba create -y -p "$dir" -c conda-forge "$2" >&2 ||
			skip "there is no $1 here, and micromamba cannot install $2"
		program=$dir/bin/$1
	fi
	mkdir -p "$HOSTS/local/bin"
	program=$(realpath "$program")
	case $program in
	/usr/local/*) cp "$program" "$HOSTS/local/bin/$1" ;; # The hosts have their own.
	*) ln -s "$program" "$HOSTS/local/bin/$1" ;;
	esac
}

# The hosts

hosts_start() { # [COUNT]
	hosts_boot "$@"
	cluster_set_up
}

hosts_boot() { # [COUNT]
	local n
	needs_namespaces
	mkdir -p "$MNT" "$HOSTS"/local/{bin,sbin}
	ln -s "$RAFTKIT_BIN"/* "$HOSTS/local/bin"
	ln -s "$RECIPES_DIR/systemctl.py" "$HOSTS/local/bin/systemctl"
	cp -r "$SOURCES"/cmd/files/{lib,share} "$HOSTS/local"
	find "$HOSTS/local/$FOLDERS" -type f -exec sed -i \
		"$(for n in 1 2 3 4 5; do echo "s/host$n/${NAMES[n]}/g"; done)" {} +
	# The user raftkit is root here, and nobody may drop groups.
	printf '%s\n' '#!/bin/sh' 'shift 3' 'exec "$@"' |
		install /dev/stdin "$HOSTS/local/bin/setpriv"

	mkfifo "$HOSTS/ready"
	# shellcheck disable=SC2016 # For that shell.
	unshare --map-root-user --net sh -c 'ip link add br0 up type bridge
		echo $? >"$0"; exec sleep infinity' "$HOSTS/ready" 3>&- &
	echo $! >"$HOSTS/switch"
	disown
	[ "$(<"$HOSTS/ready")" = 0 ]

	ALL=()
	for ((n = 1; n <= ${1:-3}; n++)); do
		ALL+=("host$n")
		host_install "$n"
		host_boot "host$n"
	done
}

host_install() { # N
	local disk=$HOSTS/host$1 n user
	mkdir -p "$disk"/{srv,usr,var/{backups,cache,lib/raftkit,lib/root,log,spool}}
	cp -a "$HOSTS/local" "$disk/usr"
	cp -dR /etc "$disk" 2>/dev/null || true # Not what only root can read.
	rm -rf "$disk"/etc/{cron.d,hostname,hosts,raftkit,resolv.conf,systemd/system}
	mkdir -p "$disk"/etc/{cron.d,raftkit,systemd/system}
	name_of "host$1" >"$disk/etc/hostname"
	{
		echo '127.0.0.1 localhost'
		for n in 1 2 3 4 5; do echo "192.0.2.$n ${NAMES[n]}"; done
	} >"$disk/etc/hosts"
	# These namespaces have only one user, so the others are names for root.
	for user in raftkit prometheus www-data; do
		sed -i "/^$user:/d" "$disk"/etc/{passwd,group}
		echo "$user:x:0:0::/:/bin/false" >>"$disk/etc/passwd"
		echo "$user:x:0:" >>"$disk/etc/group"
	done
}

# The commands of README. Each member's last line of output is the next one's command.
cluster_set_up() {
	local host said='raft-setup new --share-key' patience="export RAFT_TIMEOUT=$RAFT_TIMEOUT"
	for host in "${ALL[@]::3}"; do
		said=$(on "$host" "$patience; ${said##*$'\n'}")
	done
	for host in "${ALL[@]:3}"; do
		said=$(on host1 "raft-setup invite $host")
		on "$host" 'raft-setup client -' <<<"$said" >/dev/null
	done
	for host in "${ALL[@]}"; do
		echo "timeout = $RAFT_TIMEOUT" >>"$HOSTS/$host/etc/raftkit/client.conf"
	done
}

at_switch() { # COMMAND [ARG...]
	nsenter --preserve-credentials -U -n -t "$(<"$HOSTS/switch")" "$@"
}

host_boot() { # HOST
	local n=${1#host} pid
	nsenter --preserve-credentials -U -t "$(<"$HOSTS/switch")" \
		unshare --net --uts --ipc --mount --pid --fork --kill-child --mount-proc \
		bash "$RECIPES_DIR/init.sh" "$HOSTS/$1" "$MNT" "$HOSTS/ready" \
		>>"$HOSTS/$1/var/log/boot.log" 2>&1 3>&- &
	pid=$!
	disown
	[ "$(<"$HOSTS/ready")" = 0 ]
	pgrep -P "$pid" >"$HOSTS/$1/pid"
	# After a reboot the old device may still be there.
	at_switch ip link delete "$1" 2>/dev/null || true
	at_switch ip link add "$1" up master br0 type veth \
		peer name eth0 address "02:00:00:00:00:0$n" netns "$pid"
	on "$1" "ip address add 192.0.2.$n/24 dev eth0; ip link set eth0 up
		[ ! -e /var/lib/enabled ] || systemctl boot"
}

host_cut() { # HOST
	at_switch ip link set "$1" nomaster
}

host_join() { # HOST
	at_switch ip link set "$1" master br0
}

host_kill() { # HOST
	host_cut "$1"
	kill -KILL "$(<"$HOSTS/$1/pid")"
	wait_for host_is_down "$1"
}

host_is_down() { # HOST
	[ ! -e "$HOSTS/$1/pid" ] || [ ! -e "/proc/$(<"$HOSTS/$1/pid")" ] || return
	rm -f "$HOSTS/$1/pid"
}

on() { # HOST COMMAND
	local pid
	read -r pid <"$HOSTS/$1/pid" || return
	nsenter --preserve-credentials -U -n -u -i -m -p -t "$pid" \
		env -i -C /var/lib/root HOME=/var/lib/root USER=root LOGNAME=root \
		PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
		bash --norc -ec "$2" 3>&-
}

as_user() { # HOST NAME COMMAND
	on "$1" "mkdir -p /srv/$2; cd /srv/$2
		HOME=/srv/$2 exec unshare --map-user=1000 --map-group=1000 bash --norc -ec ${3@Q}"
}

client_user() { # HOST NAME
	on "$1" "raft-setup invite $2" | as_user "$1" "$2" "raft-setup client - >/dev/null
		echo timeout = $RAFT_TIMEOUT >>.config/raftkit/client.conf"
}

hold() { # HOST PROGRAM [after]
	local work="PATH=/usr/bin:/bin $2 \"\$@\" || exit" first='' last=''
	if [ "${3:-}" = after ]; then first=$work; else last=$work; fi
	on "$1" "install /dev/stdin /usr/local/bin/$2" <<-end
		#!/bin/sh
		$first
		touch /mnt/$1.held
		while [ -e \$0 ]; do sleep 0.3; done
		$last
	end
}

release() { # HOST PROGRAM
	rm "$HOSTS/$1/usr/local/bin/$2"
}

# Switch everything off; if the test has failed, show what the units said.
teardown() {
	local host
	for host in "${ALL[@]}"; do
		host_is_down "$host" || kill -KILL "$(<"$HOSTS/$host/pid")" || true
	done
	for host in "${ALL[@]}"; do wait_for host_is_down "$host"; done
	[ ! -e "$HOSTS/switch" ] || kill "$(<"$HOSTS/switch")"
	[ -n "$BATS_TEST_COMPLETED" ] ||
		find "$HOSTS"/host*/var/log -name '*.service.log' -size +0 \
			-exec tail -v -n 8 {} + || true
}

# The page and the folders

# Print the path of the recipe's README. Fail if the recipe is in the page.
recipe_readme() {
	grep -lxF "# $RECIPE" "$SOURCES/cmd/files/$FOLDERS"/*/README.md
}

# Print a block as the reader of the installed page would type it.
page_block() { # TEXT PATH
	local file
	file=$(recipe_readme) || file=$SOURCES/man/raftkit-recipes.7.md
	TEXT=$1 awk -v section="$RECIPE" -v path="$2" -v names="${NAMES[*]:1}" '
		BEGIN { split(names, name) }
		!in_block && sub(/^#+ /, "") { in_section = $0 == section || FILENAME ~ /README.md$/ }
		/^```/ { in_block = !in_block }
		!in_section { next }
		!in_block && !/^```/ {
			for (rest = $0; match(rest, /`\/[^` ]*`/); rest = substr(rest, RSTART + RLENGTH))
				last_path = substr(rest, RSTART + 1, RLENGTH - 2)
		}
		/^```/ && in_block { text = ""; next }
		/^```/ {
			found = path ? path == last_path : index(text, ENVIRON["TEXT"])
			if (found) exit
			last_path = ""
		}
		in_block {
			gsub("/usr/share", "/usr/local/share")
			prompt = match($0, /^host[1-5]# /) ? substr($0, 1, RLENGTH) : ""
			$0 = substr($0, length(prompt) + 1)
			for (n in name) gsub("host" n, name[n])
			text = text prompt $0 "\n"
		}
		END { if (found) printf "%s", text; exit !found }
	' "$file" || {
		printf '%s: no block for %s\n' "$RECIPE" "$1$2" >&2
		return 1
	}
}

block() { # TEXT
	page_block "$1" ''
}

put_file() { # PATH HOST...
	if recipe_readme >/dev/null; then put_from_folder "$@"; else put_from_page "$@"; fi
}

put_from_folder() { # PATH HOST...
	local readme command host
	readme=$(recipe_readme)
	command=$(sed -E 's/^[a-z0-9]+# //' "$readme" |
		awk -v path="$1" '$1 == "install" && $NF == path' | grep .) || {
		printf '%s: no command installs %s\n' "$RECIPE" "$1" >&2
		return 1
	}
	for host in "${@:2}"; do
		on "$host" "cd /usr/local/$FOLDERS/$(basename "${readme%/*}"); $command" || return
	done
}

put_from_page() { # PATH HOST...
	local text host mode=644
	text=$(page_block '' "$1") || return
	[[ $text != '#!'* ]] || mode=755
	for host in "${@:2}"; do
		on "$host" "install -D -m $mode /dev/stdin '$1'" <<<"$text" || return
	done
}

# Commands that follow each other with the same prompt share a shell.
follow() { # TEXT [HOST]
	local text line prompt='' commands=''
	text=$(block "$1") || return
	while IFS= read -r line; do
		if [[ $line =~ ^(all|member|host[1-5])#\ (.*) ]]; then
			line=${BASH_REMATCH[2]}
			set -- "$1" "${2:-}" "${2:-${BASH_REMATCH[1]}}"
			if [ "$3" != "${prompt:=$3}" ]; then
				at_prompt "$prompt" "$commands" || return
				prompt=$3 commands=''
			fi
		fi
		commands+=$line$'\n'
	done <<<"$text"
	at_prompt "${prompt:-$2}" "$commands"
}

at_prompt() { # PROMPT COMMANDS
	local host
	for host in "${ALL[@]}"; do
		case $1:$host in
		all:* | member:host[1-3] | "$host:$host") on "$host" "$2" </dev/null || return ;;
		esac
	done
}

cron_runs() { # HOST FILE [TEXT]
	local variables job
	variables=$(sed -En "s/^[A-Z_]+=.*/'&'/p" "$HOSTS/$1$2" | tr '\n' ' ')
	job=$(sed -En 's/^(@[a-z]+ +|([0-9*][^ ]* +)([^ ]+ +){4})root +//p' "$HOSTS/$1$2" |
		grep -F -m 1 -- "${3:-}") || return
	[[ $job != *[^\\]%* ]] || {
		printf 'cron ends the command at %%: %s\n' "$job" >&2
		return 1
	}
	job=${job//\\%/%}
	on "$1" "exec env -i HOME=\$HOME LOGNAME=root SHELL=/bin/sh PATH=/usr/bin:/bin \
		$variables sh -c ${job@Q}" </dev/null
}

# Cron would mail any output.
renewal_job_works() { # HOST DIR
	local job
	job=$(RECIPE=DESCRIPTION block OWNER) || return
	job=${job/OWNER/root}
	echo "${job/DIR/$2}" >"$HOSTS/$1/etc/cron.d/renewal"
	job=$(cron_runs "$1" /etc/cron.d/renewal 2>&1) && [ -z "$job" ] && return
	printf 'the renewal job has failed, or said: %s\n' "$job" >&2
	return 1
}
