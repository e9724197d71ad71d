#!/bin/sh
# raft-setup - make this host a member or a client of a cluster
#
# Each step first looks whether it is done, and is atomic. So each command may be
# repeated, also after an interruption. The build puts the files of setup/ in place of
# the lines that source them.
set -eu

program=raft-setup
usage="usage: raft-setup [OPTION]... COMMAND
Make this host a member or a client of a cluster. Each command may be repeated.

  new                      begin a cluster, and invite the next host
  join INVITATION          become a member; - reads the invitation
  client INVITATION        become a client; - reads the invitation
  invite [CLIENT]          print an invitation for a member, or for a client
  crontab FILE             give the users of a shared crontab access
  remove ID                remove a member, and revoke its certificate
  restore BACKUP           begin a cluster with the entries of a backup
  authority save|load|drop print the CA's key, read it, or give it up
  reset                    stop this host's member, and set its files aside

      --address=HOST[:PORT]  new, join, restore: where others reach this host
      --share-key            new, restore: data members get the CA's key
      --authority=FILE       restore: keep this CA, and its clients
      --witness              join: vote, but keep no history
      --replace              join: remove the member that had this address
      --for=DUR              new, restore: the lifetime of certificates (365d)
      --scope=SCOPE          invite: a client may read, append or admin (append)
      --keys=PATTERN,...     invite: allow a client only these keys
      --user=USER            client: as root, set up this user
  -q, --quiet                print no notes, and no invitation unasked
  -h, --help                 print this help
  -V, --version              print the version

examples:
  raft-setup new --share-key --address=host1.example.net
  raft-setup invite alice"

etc=/etc/raftkit
state=/var/lib/raftkit
tls=$state/tls
tab='	'
mark='# Written by raft-setup(1). You may add settings.'

note() { # MESSAGE
	[ "$quiet" ] || printf 'raft-setup: %s\n' "$1" >&2
}

changed() { # WHAT
	printf 'changed: %s\n' "$1"
	has_changed=yes
}

# A command's last word on what it did.
conclude() {
	[ "$has_changed" ] || echo 'nothing to do'
}

# Root changes no file in a directory that the member can write to.
as_member() { # COMMAND...
	setpriv --reuid=raftkit --regid=raftkit --clear-groups "$@"
}

. cmd/shared/script.sh
. cmd/setup/files.sh
. cmd/setup/invitations.sh
. cmd/setup/member.sh
. cmd/setup/authority.sh
. cmd/setup/new.sh
. cmd/setup/join.sh
. cmd/setup/leave.sh
. cmd/setup/crontab.sh

# ---- the command line ----

complete_words() { # WORD...
	first=$1 count=$#
	shift $(($# - 1))
	case $count:$first:$1 in
	*:*:-*) printf '%s\n' --address= --share-key --authority= --witness --replace --for= \
		--scope= --keys= --user= --quiet --help --version ;;
	1:*) printf '%s\n' new join client invite crontab remove restore authority reset ;;
	*:authority:*) printf '%s\n' save load drop ;;
	*:restore:* | *:crontab:*) echo FILE ;;
	esac
}

# Refuse an option that was given, unless it is for this command.
check_option() { # OPTION VALUE COMMANDS
	case " $3 " in
	*" $command "*) ;;
	*) [ -z "$2" ] || usage_error "$1 is for: $3" ;;
	esac
}

# The other programs are in the same directory as this script.
PATH=$(dirname "$(readlink -f "$0")"):$PATH:/usr/sbin:/sbin
export PATH
if [ "${1-}" = --complete ] && [ $# -gt 1 ]; then
	shift
	complete_words "$@"
	exit
fi

address='' shares='' authority='' witness='' replaces='' life='' scope='' keys='' user=''
quiet='' has_changed=''
for word; do
	shift
	case $word in
	--address=?*) address=${word#*=} ;;
	--share-key) shares=yes ;;
	--authority=?*) authority=${word#*=} ;;
	--witness) witness=yes ;;
	--replace) replaces=yes ;;
	--for=?*) life=${word#*=} ;;
	--scope=?*) scope=${word#*=} ;;
	--keys=?*) keys=$keys${keys:+,}${word#*=} ;;
	--user=?*) user=${word#*=} ;;
	-q | --quiet) quiet=yes ;;
	-h | --help | --help=all) print_help ;;
	-V | --version) print_version ;;
	--address | --authority | --for | --scope | --keys | --user | \
		--address= | --authority= | --for= | --scope= | --keys= | --user=)
		usage_error "option ${word%=} needs a value after ="
		;;
	-?*) unknown_option "$word" ;;
	*) set -- "$@" "$word" ;;
	esac
done
[ $# -gt 0 ] || usage_error 'a command is needed'
command=$1
shift
check_option --address "$address" 'new join restore'
check_option --share-key "$shares" 'new restore'
check_option --authority "$authority" restore
check_option --witness "$witness" join
check_option --replace "$replaces" join
check_option --for "$life" 'new restore'
check_option --scope "$scope" invite
check_option --keys "$keys" invite
check_option --user "$user" client

patience=${RAFT_TIMEOUT:-60s} now=$(date -u +%Y%m%dT%H%M%S.%N)
unset RAFT_ENDPOINTS RAFT_CLUSTER RAFT_TLS RAFT_TOKEN_FILE RAFT_TIMEOUT
export RAFT_CONFIG=''
case $command:$# in
new:0 | restore:1) do_new "$@" ;;
join:1 | client:1 | invite:[01] | crontab:1 | remove:1 | authority:1 | reset:0) "do_$command" "$@" ;;
new:* | restore:* | join:* | client:* | invite:* | crontab:* | remove:* | authority:* | reset:*)
	usage_error "$command: wrong number of arguments"
	;;
# It may be an invitation, so it is not repeated.
*) usage_error 'unknown command' ;;
esac
