#!/bin/sh
# raft-cluster - start, break and stop a cluster on this machine
#
# Tests of users start many clusters, and a process costs more than all that this
# script computes. So it prefers what the shell has built in.
# shellcheck disable=SC2046,SC2086 # Ids and options are words.
set -euf
usage="usage: raft-cluster up [-s] [-n N] [-d DIR] [-o OPTIONS] [-- PROGRAM [ARG...]]
       raft-cluster down|env|status [-d DIR]
       raft-cluster kill|pause|resume|restart [-d DIR] WHO
       raft-cluster run [-s] [-n N] [-d DIR] [-o OPTIONS] -- COMMAND [ARG...]
WHO is the id of a member, leader, follower (the first that runs) or all.
examples:
  eval \"\$(raft-cluster up)\" && seq 9 | raft-append && raft-cluster status
  raft-cluster run -n 5 -o --sync=off -- sh -c 'seq 9 | raft-append'"
newline='
'

die() { # STATUS MESSAGE
	printf 'raft-cluster: %s\n' "$2" >&2
	exit "$1"
}

quote() { # TEXT, for a shell
	case $1 in
	*\'*) printf '%s\n' "$1" | sed "s/'/'\\\\''/g; 1s/^/'/; \$s/\$/'/" ;;
	*) printf "'%s'\n" "$1" ;;
	esac
}

has_only_own_files() {
	set +f
	set -- "$dir" "$dir"/*
	set -f
	[ "$2" != "$dir/*" ] || [ ! -r "$dir" ] || set -- "$dir"
	for file; do
		# shellcheck disable=SC3067 # Every sh of Linux has it.
		[ -O "$file" ] && [ ! -L "$file" ] || return
	done
}

# The files there say what to run and what to print for eval. So they must be this
# user's own, and so must be what a link leads to.
check_owner() {
	! has_only_own_files || return 0
	me=$(id -u)
	for links in -P -L; do
		other=$(find "$links" "$dir" -maxdepth 1 ! -user "$me" \
			-printf '%p belongs to %u: run this as %u, as with sudo -u %u' -quit) ||
			die 2 "$dir: cannot tell whose files are there"
		[ -z "$other" ] || die 2 "$other, or name another directory with -d"
	done
}

make_directory() {
	[ -d "$dir" ] || (umask 077 && mkdir "$dir") || exit 2
	check_owner
}

read_members() {
	ids='' urls='' cluster=''
	while read -r member url; do
		ids="$ids $member"
		urls=${urls:+$urls,}$url
		cluster=${cluster:+$cluster,}$member=$url
	done <"$dir/members"
}

# A member holds a lock as long as it lives: so no pid that has become another
# process' can deceive, and one can wait for a member's end.
gone() { # SECONDS ID
	[ ! -e "$dir/$2.lock" ] || flock -w "$1" 9 9<"$dir/$2.lock"
}

signal() { # SIGNAL ID...
	name=$1
	shift
	for id; do
		gone 0 "$id" ||
			{ read -r pid <"$dir/$id.pid" && kill -s "$name" "$pid"; } 2>/dev/null ||
			gone 1 "$id"
	done
}

end() { # SIGNAL ID...
	signal "$@" || :
	shift
	[ "$name" = KILL ] || signal CONT "$@" || :
	for id; do
		gone 2 "$id" || wait_for_end "$id" || {
			signal KILL "$id"
			gone 9 "$id"
		}
	done
}

wait_for_end() { # ID
	[ ! -t 2 ] || printf 'waiting for member %s to end\n' "$1" >&2
	gone 18 "$1"
}

start() { # ID... If that takes long, a terminal shows it.
	shown='' rc=0
	if [ -t 2 ]; then
		raft-status -t 0 --wait=members=99 >/dev/null &
		shown=$!
	fi
	start_each "$@" || rc=$?
	[ -z "$shown" ] || { kill "$shown" && wait "$shown"; } 2>/dev/null || :
	return "$rc"
}

start_each() { # ID...
	from=$(cat "$dir/from" 2>/dev/null || pwd)
	# xargs knows the quotes in the options, and prints a word a line.
	words=$(xargs -r printf '%s\n' <"$dir/options")
	for id; do
		gone 0 "$id" || continue
		[ -p "$dir/$id.ready" ] || mkfifo "$dir/$id.ready"
		serve "$id" 3>"$dir/$id.ready" </dev/null >"$dir/$id.trace" 2>&1 &
		printf '%s\n' "$!" >"$dir/$id.pid"
		read -r _ <"$dir/$id.ready" || return
	done
}

serve() { # ID
	address=,$cluster
	address=${address#*,"$1"=http://}
	IFS=$newline
	cd "$from" || exit
	exec flock -F "$dir/$1.lock" raft-node serve -D "$dir/$1" --id="$1" \
		-l "${address%%,*}" --cluster="$cluster" \
		--tls="${RAFT_TLS:+$RAFT_TLS/member-$1}" --ready-fd=3 $words
}

failed() {
	tail -n 3 "$dir/$id.trace" >&2
	[ "$verb$keep" = run ] || die 1 "member $id did not start; see $dir/$id.trace"
	die 1 "member $id did not start"
}

choose_ports() { # Below those that the kernel gives out by itself.
	port=$(shuf -n 1 -i 20000-32000) member=0
	while [ $((member += 1)) -le "$count" ]; do
		printf '%d http://127.0.0.1:%d\n' "$member" $((port + member))
	done >"$dir/members"
	read_members
}

create() {
	[ -z "$(ls -A "$dir")" ] || die 2 "$dir: must be new or empty, or a cluster's"
	printf '%s\n' "$options$program" >"$dir/options"
	pwd >"$dir/from"
	choose_ports
	[ "$safe" ] || return 0
	raft-cert new -q "$dir/tls"
	for id in $ids; do
		raft-cert member "$dir/tls" "$id" 127.0.0.1 >/dev/null
	done
}

up() {
	make_directory
	tries=1 # A cluster that exists cannot move to other ports.
	if [ ! -e "$dir/members" ]; then
		create
		tries=5
	fi
	case ${program:+$(cat "$dir/options")} in
	*"$program") ;;
	*) die 2 "$dir: this cluster does not serve that program; name another directory with -d" ;;
	esac
	enter
	until start $ids; do
		tries=$((tries - 1))
		[ "$tries" -gt 0 ] || failed
		grep -q 'in use' "$dir/$id.trace" || failed
		end KILL $ids
		for id in $ids; do rm -rf "${dir:?}/$id"; done
		choose_ports
		enter
	done
	raft-status -t 30s --wait=leader >/dev/null
}

enter() {
	[ -e "$dir/members" ] || die 3 "$dir: no cluster there"
	check_owner
	RAFT_CLUSTER_DIR=$dir
	read_members
	RAFT_ENDPOINTS=$urls
	RAFT_TLS=
	[ ! -e "$dir/tls" ] || RAFT_TLS=$dir/tls
	export RAFT_CLUSTER_DIR RAFT_ENDPOINTS RAFT_TLS
}

print_exports() {
	exports="export RAFT_CLUSTER_DIR=$(quote "$dir") RAFT_ENDPOINTS=$(quote "$RAFT_ENDPOINTS")"
	if [ "$RAFT_TLS" ]; then
		exports="$exports${newline}export RAFT_TLS=\"\$RAFT_CLUSTER_DIR/tls\""
	elif [ "$other_tls" ]; then
		exports="$exports${newline}export RAFT_TLS="
	fi
	printf '%s\n' "$exports" ||
		die 6 'the cluster is there, not all its addresses were printed'
}

pick() { # WHO; sets $who.
	who='' leader=''
	case $1 in
	leader | follower) leader=$(raft-status --leader) ;;
	esac
	while read -r id url; do
		case $1:${url#*://} in
		all:* | "$id":* | leader:"${leader#*://}") who="$who $id" ;;
		follower:"${leader#*://}") ;;
		follower:*)
			gone 0 "$id" || {
				who=$id
				break
			}
			;;
		esac
	done <"$dir/members"
	[ "$who" ] || die 3 "$1: no such member"
}

# The last of these words is to be completed.
complete_words() { # WORD...
	if [ $# -eq 1 ]; then
		printf '%s\n' "$usage" |
			sed -n '1,4s/.*raft-cluster \([^ ]*\).*/\1/p' | tr '|' '\n'
		return
	fi
	who=$1
	while [ $# -gt 2 ]; do
		shift
		[ "$1" != -d ] || dir=$2
	done
	case $1:$2:$who in
	-d:*) echo DIR ;;
	*:-*:*) printf '%s\n' "${usage%%WHO is*}" | grep -wFe "$who" | grep -oe '-[a-z]\>' ;;
	*:kill | *:pause | *:resume | *:restart)
		printf '%s\n' leader follower all
		[ ! -e "$dir/members" ] || check_owner
		cut -d ' ' -f 1 "$dir/members"
		;;
	esac
}

run() { # COMMAND [ARG...]
	make_directory # Before anything there is believed, also at the end.
	trap 'ids=""
		[ ! -e "$dir/members" ] || read_members
		if [ "$keep" ]; then
			end TERM $ids
		else
			end KILL $ids
			rm -r "$dir"
		fi' EXIT
	trap '${command:+wait $command} || :; exit 130' INT
	trap '${command:+kill $command} || :; ${command:+wait $command} || :; exit 143' TERM HUP
	up
	{ env --default-signal=INT,QUIT "$@" <&4 4<&- & } 4<&0
	command=$!
	wait "$command" # Which a signal can end.
}

bin=$(readlink -f "$0")
bin=${bin%/*} # With the other programs.
case :$PATH: in
*":$bin:"*) ;;
*) PATH=$bin:$PATH ;;
esac
verb=${1-} count=3 options='' program='' safe='' keep='' command='' OPTIND=2
other_tls=${RAFT_TLS-}
dir=${RAFT_CLUSTER_DIR:-$PWD/raft-cluster}
[ "$verb" != run ] || dir=$(mktemp -du)
while getopts sn:d:o:hV-: option; do
	case $option in
	s) safe=1 ;;
	n) count=$OPTARG ;;
	d) dir=$(realpath -ms "$OPTARG") keep=1 ;;
	o) options=$OPTARG ;;
	h | V | -) verb=-$option${OPTARG-} ;;
	*) exit 2 ;;
	esac
done
case $count in
[1-9] | 1[0-6]) ;;
*) die 2 "-n $count: not 1 to 16" ;;
esac
if [ $# -gt 0 ]; then
	shift $((OPTIND - 2))
	before=$1
	shift
fi
if [ "$verb:${before-}" = up:-- ]; then
	program=" -- $(for word; do quote "$word"; done)"
	set --
fi
[ -z "$options$program" ] || printf '%s\n' "$options$program" | xargs true ||
	die 2 'a quote in the options is open, or a word has a newline: use a script'

case $verb:$# in
--complete:*) complete_words "$@" ;;
-h:* | --help:*) printf '%s\n' "$usage" ;;
-V:* | --version:*) exec raft-node --version ;;
up:0)
	up
	print_exports
	;;
env:0)
	enter
	print_exports
	;;
run:[!0]*) run "$@" ;;
down:0)
	enter
	end TERM $ids
	;;
status:0)
	enter
	raft-status
	;;
kill:1 | pause:1 | resume:1 | restart:1)
	enter
	pick "$1"
	case $verb in
	kill) end KILL $who ;;
	pause) signal STOP $who ;;
	resume) signal CONT $who ;;
	restart)
		end TERM $who
		start $who || failed
		;;
	esac
	;;
*)
	printf '%s\n' "$usage" >&2
	exit 2
	;;
esac
