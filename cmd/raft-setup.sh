#!/bin/sh
# raft-setup - make this host a member or a client of a cluster
#
# Each step first looks whether it is done, and is atomic. So each command may be
# repeated, also after an interruption.
set -eu

usage="usage: raft-setup [OPTION]... COMMAND
Make this host a member or a client of a cluster. Each command may be repeated.

  new                      begin a cluster, and invite the next host
  join INVITATION          become a member; - reads the invitation
  client INVITATION        become a client; - reads the invitation
  invite [CLIENT]          print an invitation for a member, or for a client
  remove ID                remove a member, and revoke its certificate
  restore BACKUP           begin a cluster with the entries of a backup
  authority save|load|drop print the authority's key, read it, or give it up
  reset                    stop this host's member, and set its files aside

      --address=HOST[:PORT]  new, join, restore: where others reach this host
      --witness              join: vote, but keep no history
      --for=DUR              new, restore: the lifetime of certificates (365d)
      --scope=SCOPE          invite: a client may read, append or admin (append)
      --keys=PATTERN,...     invite: allow a client only these keys
  -q, --quiet                print no notes, and no invitation unasked
  -h, --help                 print this help
  -V, --version              print the version

examples:
  raft-setup new --address=host1.example.net
  raft-setup invite alice"

etc=/etc/raftkit
state=/var/lib/raftkit
tls=$state/tls
mark='# Written by raft-setup(1). You may add settings.'

note() { # MESSAGE
	[ "$quiet" ] || printf 'raft-setup: %s\n' "$1" >&2
}

fail() { # STATUS MESSAGE [HINT]
	printf 'raft-setup: %s\n' "$2" >&2
	[ $# -lt 3 ] || printf '  %s\n' "$3" >&2
	exit "$1"
}

usage_error() { # MESSAGE
	printf 'raft-setup: %s\n%s\n' "$1" "Try 'raft-setup --help'." >&2
	exit 2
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

# ---- files of settings ----

put() { # FILE LINE...
	put_file=$1
	shift
	(umask 022 && printf '%s\n' "$@" >"$put_file.new")
	sync "$put_file.new"
	mv -T "$put_file.new" "$put_file"
}

setting() { # FILE NAME
	sed -n "s/^$2 *= *//p" "$1" | head -n 1
}

# Change one line of a file; the operator's lines stay.
set_line() { # FILE NAME VALUE
	[ "$(setting "$1" "$2")" != "$3" ] || return 0
	put "$1" "$(sed "/^$2 *=/d" "$1")" "$2 = $3"
	changed "$1 has $2 = $3"
}

is_ours() { # FILE
	[ ! -e "$1" ] || grep -qxF "$mark" "$1"
}

# Programs keep the file `members' up to date.
write_client_conf() { # DIR FIRST-ENDPOINTS TLS-DIR
	[ -e "$1/client.conf" ] || put "$1/client.conf" "$mark"
	set_line "$1/client.conf" endpoints "${2}file:$1/members"
	set_line "$1/client.conf" tls "$3"
}

# ---- invitations ----

# Set $invitation and $inviter from an argument, or from standard input. A mail
# program may have wrapped and quoted the text.
read_invitation() { # TEXT | -
	pattern='http://[^,/]*,[0-9]*,sha256//.\{44\},[0-9a-f]\{64\}' text='' line=$1 more=''
	if [ "$1" = - ]; then
		[ ! -t 0 ] || note 'paste the invitation (Ctrl-D gives up):'
		line='' more=yes
	fi
	until text=$text$(printf %s "$line" | LC_ALL=C tr -cd '][A-Za-z0-9+/=:,._-') &&
		invitation=$(printf '%s\n' "$text" | grep -om 1 "$pattern"); do
		if [ -z "$more" ] || [ ${#text} -gt 65536 ]; then
			fail 2 'this is not an invitation, or only a part of one' \
				"\`raft-setup invite' prints one"
		fi
		read -r line || more=''
	done
	inviter=${invitation%%,*}
	inviter=${inviter#http://}
}

# Get a certificate in DIR, unless that has one for the same invitation and options.
redeem() { # RUNNER DIR [OPTION]
	sum=$(echo "$invitation ${3-}" | cksum)
	if [ "$($1 cat "$2/for" 2>/dev/null)" != "$sum" ]; then
		$1 rm -rf "$2"
		$1 mkdir -m 700 "$2"
		echo "$sum" | $1 tee "$2/for" >/dev/null
	fi
	[ -e "$2/cert.pem" ] ||
		echo "$invitation" | tr , ' ' | raft-cert -q join ${3:+"$3"} "$2"
}

# Print one word, which needs no quotes.
invite() { # ARG...
	text=$(ask raft-member welcome "$@") || return
	echo "$text" | tr ' ' ,
}

invite_next_host() {
	conclude
	[ -z "$quiet" ] && [ "$(count_members '"kind":"voter"')" -lt 3 ] || return 0
	note 'only three members survive the loss of a host. Within an hour, run on the next:'
	# The work is done, even if the member that can sign is down.
	! word=$(invite) || echo "raft-setup join $word"
}

# ---- this host's member ----

# Set $id and $conf; both are empty unless a member's setup has begun here.
begin() {
	[ "$(id -u)" -eq 0 ] || fail 8 'run this as root'
	if ! command -v systemctl >/dev/null || ! id raftkit >/dev/null 2>&1; then
		fail 1 'this needs systemd, and the user raftkit' \
			"after \`make install', run systemd-sysusers"
	fi
	[ -d $etc ] || mkdir -m 755 $etc
	[ -d $state ] || install -d -o raftkit -g raftkit -m 750 $state
	exec 9<$etc
	flock 9
	id='' conf=''
	for file in "$etc"/[0-9]*.conf; do
		[ -e "$file" ] || continue
		is_ours "$file" || fail 7 "$file was written by hand; nothing was changed" \
			'see raftkit-operations(7) for such a member'
		conf=$file id=$(basename "$file" .conf)
	done
}

need_member() {
	begin
	[ "$id" ] || fail 3 'this host has no member' 'run this on the host of a member'
}

need_authority() {
	need_member
	[ -e $tls/ca-key.pem ] || fail 3 "this host lacks the authority's key" \
		"\`raft-status -v' names the member that has it. If that is lost: raft-setup authority load"
}

refuse_member() { # WHY
	fail 7 "$1; nothing was changed" "\`raft-setup reset' sets that member aside"
}

set_aside() { # FILE...
	for file; do
		[ -e "$file" ] || continue
		as_member mv -T "$file" "$file.old-$now"
		changed "$file is now $file.old-$now"
	done
}

need_empty_host() {
	for file in $tls "$state"/[0-9] "$state"/[0-9][0-9]; do
		[ ! -e "$file" ] || refuse_member "$file belongs to an earlier member"
	done
}

# Not the host's name: others may not know it, and Debian resolves it to 127.0.1.1.
choose_address() { # [OTHER-HOST:PORT]
	if [ -z "$address" ] && [ "$id" ]; then
		address=$(setting "$conf" advertise)
	elif [ -z "$address" ] && [ $# -eq 1 ]; then
		other=$(getent ahosts "$(host_of "$1")" | awk '{ print $1; exit }')
		[ "$other" ] || fail 4 "cannot find $(host_of "$1"), which has issued the invitation"
		address=$(ip route get "$other" | sed -n 's/.* src \([^ ]*\).*/\1/p')
	elif [ -z "$address" ]; then
		address=$(ip -o -4 address show scope global up | awk -F '[ /]+' '{ print $4 }')
	fi
	[ "$(echo "$address" | wc -w)" -eq 1 ] || fail 2 'how do the others reach this host?' \
		"add --address=HOST. Its addresses: $(echo "${address:-none}" | paste -sd ' ')"
	case $address in
	*[!]A-Za-z0-9.:_[-]* | -*) usage_error "--address: '$address' is not HOST or HOST:PORT" ;;
	*]) address=$address:7400 ;;
	*]:*) ;;
	*:*:*) address=[$address]:7400 ;;
	*:*) ;;
	*) address=$address:7400 ;;
	esac
	case ${address##*:} in
	'' | 0* | *[!0-9]*) usage_error "--address: '$address' has no valid port" ;;
	esac
}

host_of() { # HOST:PORT
	echo "${1%:*}" | tr -d '[]'
}

# On all interfaces: the address may be that of a router.
listen_address() {
	case $(getent ahosts "$(host_of "$address")" | awk '{ print $1 }') in
	'' | *.*) echo "0.0.0.0:${address##*:}" ;;
	*) echo "[::]:${address##*:}" ;;
	esac
}

write_member_conf() { # LINE...
	conf=$etc/$id.conf
	put "$conf" "$mark" "listen = $(listen_address)" "advertise = $address" \
		"tls = $tls" 'require-tls = yes' 'authors = yes' 'sign-head = 1d' "$@"
	changed "$conf is written"
}

own_endpoint() {
	setting "$conf" listen | sed 's/^0\.0\.0\.0/127.0.0.1/; s/^\[::\]/[::1]/'
}

# Run a client as this host's member.
ask() { # PROGRAM ARG...
	program=$1
	shift
	"$program" --tls=$tls -e "$(own_endpoint),file:$etc/members" "$@"
}

member_ids() {
	list=$(ask raft-member list -J) || return
	echo "$list" | sed -n 's/^{"id":\([0-9]*\),.*/\1/p'
}

count_members() { # PATTERN
	ask raft-member list -J | grep -c "$1" || true
}

signer_ids() {
	ask raft-status -J | sed -n 's/^{"id":\([0-9]*\),.*"can_sign":true.*/\1/p'
}

start_member() {
	if systemctl -q is-enabled "raftkit@$id" && systemctl -q is-active "raftkit@$id"; then
		return
	fi
	if ! systemctl -q enable --now "raftkit@$id" 2>/dev/null; then
		systemctl stop "raftkit@$id"
		journalctl -q -o cat -n 3 "_SYSTEMD_UNIT=raftkit@$id.service" >&2
		fail 1 "member $id did not start" 'correct that, and repeat this command'
	fi
	changed "member $id runs at $address"
}

# The member invites itself, to get a certificate for the other address.
move_member() {
	[ "$address" != "$(setting "$conf" advertise)" ] || return 0
	if ! { [ -e $tls.new/cert.pem ] && grep -qsxF "$address" $tls.new/address; }; then
		invitation=$(ask raft-member invite "$id" "$address")
		# If it is the signer, its old address may be gone.
		[ ! -e $tls/ca-key.pem ] || invitation="http://$(own_endpoint) ${invitation#* }"
		redeem as_member $tls.new
		echo "$address" | as_member tee $tls.new/address >/dev/null
	fi
	systemctl stop "raftkit@$id"
	as_member cp $tls.new/key.pem $tls.new/cert.pem $tls
	as_member sync $tls/key.pem $tls/cert.pem
	set_line "$conf" listen "$(listen_address)"
	set_line "$conf" advertise "$address"
	as_member rm -r $tls.new
}

# The leader sends a member entries only if it reaches that member's address.
is_reached() {
	for _ in $(seq 50); do
		[ "$(count_members "^{\"id\":$id,.*\"stream\":\"line-rate\"")" -eq 0 ] || return 0
		sleep 0.2
	done
	return 1
}

# The voters try one another within seconds. Older versions do not.
warn_if_apart() {
	for _ in $(seq 40); do
		list=$(ask raft-status -J 2>/dev/null | grep '^{"id":.*"voter":true.*"reaches":') || true
		apart=$(echo "$list" |
			sed -n 's/^{"id":\([0-9]*\),.*"error":"\(cannot reach [^"]*\)".*/member \1 \2/p')
		if [ "$apart" ]; then
			echo "$apart" | sed 's/^/raft-setup: /' >&2
			echo '  the loss of one host can stop the cluster; open the port between all hosts' >&2
			return
		fi
		# Each line has a voter, and those that it reaches.
		echo "$list" | sed -n 's/^{"id":\([0-9]*\),.*"reaches":\[\([^]]*\).*/\1,\2/p' |
			awk -F , '{ for (i = 1; i <= NF && $i; i++) { up[$i]; has[$1, $i] } }
			END { for (a in up) for (b in up) if (!((a, b) in has)) exit 0; exit 1 }' || return 0
		sleep 0.2
	done
}

# A witness gets its vote only when two other members have one.
wait_for_vote() {
	if [ "$(setting "$conf" witness)" ] && ask raft-status --wait=leader -t "$patience" &&
		[ "$(count_members '"kind":"voter"')" -eq 1 ]; then
		is_reached && note "member $id gets its vote when another member has joined" && return
	else
		ask raft-status --wait="voter=$id" -t "$patience" && return
	fi
	fail 5 "member $id has no vote yet, and goes on trying" \
		"if the others cannot reach $address, open that port, or repeat this with
  --address=HOST. If this member was removed, or is a clone: raft-setup reset"
}

run_member() {
	[ -e $etc/members ] || put $etc/members "$address"
	move_member
	start_member
	wait_for_vote
	if is_ours $etc/client.conf; then
		write_client_conf $etc "unix:/run/raftkit/,$address," $tls
	else
		note "$etc/client.conf was written by hand, and is unchanged"
	fi
}

# ---- the commands ----

# Also for `restore'.
do_new() { # [BACKUP]
	begin
	origin='# It began empty.'
	if [ -d "${1-}" ]; then
		as_member raft-snapshot inspect -- "$1" >/dev/null
		origin="# It began with the directory $(realpath "$1" | cksum)."
	elif [ $# -eq 1 ]; then
		raft-snapshot inspect --verify -- "$1" >/dev/null
		origin="# It began with the backup $(cksum <"$1")."
	elif [ "$address" ] && [ -e $state/1/log ] && [ "$id" ] && grep -q '^# It began with' "$conf"; then
		origin=$(grep '^# It began with' "$conf") # A restored member moves.
	fi
	choose_address
	[ -z "$id" ] || grep -qxF "$origin" "$conf" ||
		refuse_member "this host is member $id of a cluster that began otherwise"
	[ -z "$id" ] || [ -z "$life" ] || grep -qxF "# Certificates last $life." "$conf" ||
		refuse_member 'the certificates of this cluster have another lifetime'
	[ "$id" ] || need_empty_host
	# A member that has never run is set up again, as its address may be wrong.
	if [ -z "$id" ] || { [ -z "$(setting "$conf" join)" ] && [ ! -e $state/1/log ]; }; then
		as_member rm -rf $tls.new
		raft-cert -q new ${life:+"--for=$life"} $tls.new "$(host_of "$address")"
		[ -z "$id" ] || systemctl stop raftkit@1
		id=1
		# The name makes the cluster's id random.
		write_member_conf "$origin" "# Certificates last ${life:-365d}." \
			"cluster-name = $(od -An -N8 -tx8 /dev/urandom | tr -d ' ')"
		put $etc/members "$address"
		set_aside $tls $state/1
		as_member mv -T $tls.new $tls
	fi
	[ -e $tls ] || refuse_member "member $id has lost $tls"
	[ $# -eq 0 ] || [ -e $state/1 ] || [ "$(setting "$conf" join)" ] || restore_log "$1"
	run_member
	# With this line, an empty directory never begins a second cluster.
	if [ -z "$(setting "$conf" join)" ]; then
		set_line "$conf" join "$address"
		note "keep a copy of the authority's key: raft-setup authority save >FILE"
	fi
	invite_next_host
}

restore_log() { # BACKUP
	source=$1 input=/dev/null
	# Only root may be able to read a file.
	[ -d "$1" ] || source=- input=$1
	as_member rm -rf $state/1.new
	as_member raft-snapshot -q restore -D $state/1.new --id=1 \
		--members="1=$(setting "$conf" advertise)" \
		--cluster-name="$(setting "$conf" cluster-name)" -- "$source" <"$input" >/dev/null
	as_member mv -T $state/1.new $state/1
	changed "the entries of $1 are restored"
}

do_join() { # INVITATION
	read_invitation "$1"
	begin
	choose_address "$inviter"
	origin="# It has joined by the invitation $(echo "$invitation" | cksum)."
	if [ -z "$id" ]; then
		need_empty_host
		redeem as_member $tls.new "--address=$address"
		owner=$(raft-cert owner $tls.new)
		id=$(echo "$owner" | awk '{ print $2 }')
		put $etc/members "$inviter"
		write_member_conf "$origin" "join = $inviter" ${witness:+'witness = yes'}
	fi
	if [ ! -e $tls ]; then
		[ -e $tls.new/cert.pem ] || refuse_member "member $id has lost $tls"
		as_member mv -T $tls.new $tls
	fi
	# An address is no proof: the cluster there may have been restored.
	grep -qxF "$origin" "$conf" ||
		raft-status -q --tls=$tls -e "only=$inviter" --wait=members=1 ||
		refuse_member "this host is member $id, and $inviter is not known to be of its cluster"
	[ "$witness" = "$(setting "$conf" witness)" ] || refuse_member "member $id has the other role"
	run_member
	warn_if_apart
	invite_next_host
}

do_client() { # INVITATION
	read_invitation "$1"
	dir=${XDG_CONFIG_HOME:-$HOME/.config}/raftkit
	[ "$(id -u)" -ne 0 ] || dir=$etc
	case $dir in
	*[,#]* | [!/]*) fail 2 "$dir cannot be named in a list of endpoints" 'set XDG_CONFIG_HOME' ;;
	esac
	(umask 022 && mkdir -p "$dir")
	exec 9<"$dir"
	flock 9
	is_ours "$dir/client.conf" ||
		fail 7 "$dir/client.conf was written by hand; nothing was changed"
	for file in "$dir"/[0-9]*.conf; do
		[ ! -e "$file" ] || fail 7 'root on the host of a member needs no invitation'
	done
	if [ "$(cat "$dir/tls/for" 2>/dev/null)" != "$(echo "$invitation " | cksum)" ]; then
		redeem env "$dir/tls.new"
		put "$dir/members" "$inviter"
		[ ! -e "$dir/tls" ] || mv -T "$dir/tls" "$dir/tls.old-$now"
		mv -T "$dir/tls.new" "$dir/tls"
		changed "$dir/tls has the certificate of $(raft-cert owner "$dir/tls" | cut -d ' ' -f 1)"
	fi
	write_client_conf "$dir" '' "$dir/tls"
	# This also finds the other members.
	RAFT_CONFIG=$dir/client.conf raft-dump -n 1 >/dev/null
	conclude
}

do_invite() { # [CLIENT]
	need_member
	[ ! -f /dev/stdout ] || [ -s /dev/stdout ] || chmod 600 /dev/stdout
	invite ${scope:+"--scope=$scope"} ${keys:+"--keys=$keys"} -- "$@"
}

# Whether the saved authority has each issued certificate, unchanged.
is_saved_issued() {
	differing=$(as_member env -C $tls/issued find . -type f \
		! -exec cmp -s {} "$saved/issued/{}" ';' -print) && [ -z "$differing" ]
}

is_listed() { # PATTERN
	raft-cert list $tls | grep -q "$1"
}

do_remove() { # ID
	case $1 in
	'' | 0* | *[!0-9]*) usage_error "remove: '$1' is not the id of a member" ;;
	esac
	need_authority
	[ "$1" != "$id" ] || fail 7 "this host is member $id" \
		"move the authority's key to another host, and run this there"
	ask raft-status --wait=leader -t "$patience"
	ids=$(member_ids)
	if echo "$ids" | grep -qx "$1"; then
		# An old copy of the authority revokes only names that it knows.
		is_listed "^member $1 " || raft-cert member $tls "$1" localhost >/dev/null
		as_member rm -rf "$tls/member-$1"
		ask raft-member remove "$1" >/dev/null
		changed "member $1 is removed"
	fi
	is_listed "^member $1 " || fail 3 "there is no member $1"
	if is_listed "^member $1 .*[0-9]\$"; then
		RAFT_ENDPOINTS=$(own_endpoint) raft-cert -q revoke $tls "member $1"
		changed "member $1 is revoked"
	else
		RAFT_ENDPOINTS=$(own_endpoint) raft-cert -q send $tls
	fi
	invite_next_host
}

# Unpack a saved authority from standard input to $saved.
read_authority() {
	[ ! -t 0 ] || usage_error "authority: redirect the output of \`authority save' to this"
	saved=$state/authority.new
	as_member rm -rf $saved
	as_member mkdir -m 700 $saved
	trap 'as_member rm -rf $saved' EXIT
	as_member tar -x -C $saved ca.pem ca-key.pem issued ||
		fail 2 "this is not the output of \`raft-setup authority save'"
	as_member cmp -s $saved/ca.pem $tls/ca.pem ||
		fail 8 'this is the authority of another cluster; nothing was changed'
}

# Let the member look at its key now, and wait until it says that it can sign, or cannot.
await_signing() { # yes | no
	systemctl reload "raftkit@$id"
	for _ in $(seq 100); do
		can=yes
		signer_ids | grep -qx "$id" || can=no
		[ $can != "$1" ] || return 0
		sleep 0.2
	done
	fail 1 "member $id has not taken up the change" "see: raft-status; journalctl -u raftkit@$id"
}

do_authority() { # save | load | drop
	case $1 in
	save)
		need_authority
		[ ! -t 1 ] || usage_error 'authority save: this is a secret; redirect it'
		[ ! -f /dev/stdout ] || chmod 600 /dev/stdout
		as_member tar -c -C $tls ca.pem ca-key.pem issued
		return
		;;
	load)
		need_member
		read_authority
		as_member cp -RTn $saved/issued $tls/issued
		if ! as_member cmp -s $saved/ca-key.pem $tls/ca-key.pem; then
			! signer_ids | grep -qx "$id" ||
				fail 7 'the saved key differs from the one that works here, which stays'
			[ ! -e $tls/ca-key.pem ] ||
				as_member mv -T $tls/ca-key.pem "$tls/ca-key.old-$now"
			as_member sync $saved/ca-key.pem
			as_member mv -T $saved/ca-key.pem $tls/ca-key.pem
			changed "member $id has the authority's key"
		fi
		await_signing yes
		;;
	drop)
		need_member
		read_authority
		if [ -e $tls/ca-key.pem ]; then
			# Two other copies are proven: the input, and that of a member.
			as_member cmp -s $saved/ca-key.pem $tls/ca-key.pem ||
				fail 7 'the saved key differs from this one; nothing was changed'
			is_saved_issued ||
				fail 7 'the copy lacks newer certificates; nothing was changed' \
					'save the authority again, and load that on the other host'
			signer_ids | grep -qvx "$id" ||
				fail 7 'no other member can sign; nothing was changed' \
					"first run \`raft-setup authority load' on another host"
			as_member rm $tls/ca-key.pem
			changed "member $id no longer has the authority's key"
		fi
		await_signing no
		;;
	*) usage_error "authority: '$1' is none of: save, load, drop" ;;
	esac
	conclude
}

# Nothing is deleted. The settings go last, as they name the member.
do_reset() {
	begin
	[ -z "$id" ] || systemctl -q disable --now "raftkit@$id"
	set_aside "$state"/[0-9] "$state"/[0-9][0-9] ${id:+"$state/$id"} $tls
	[ ! -e "$tls.old-$now/ca-key.pem" ] ||
		note "this member had the authority's key. For \`authority load' on another host:
  tar -c -C $tls.old-$now ca.pem ca-key.pem issued"
	for file in ${id:+$etc/client.conf "$conf"}; do
		if [ -e "$file" ] && is_ours "$file"; then
			mv -T "$file" "$file.old-$now"
			changed "$file is now $file.old-$now"
		fi
	done
	conclude
}

# ---- the command line ----

complete_words() { # WORD...
	first=$1 count=$#
	shift $(($# - 1))
	case $count:$first:$1 in
	*:*:-*) printf '%s\n' --address= --witness --for= --scope= --keys= --quiet --help --version ;;
	1:*) printf '%s\n' new join client invite remove restore authority reset ;;
	*:authority:*) printf '%s\n' save load drop ;;
	*:restore:*) echo FILE ;;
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
if [ "${1-}" = --complete ] && [ $# -gt 1 ]; then
	shift
	complete_words "$@"
	exit
fi

address='' witness='' life='' scope='' keys='' quiet='' has_changed=''
for word; do
	shift
	case $word in
	--address=?*) address=${word#*=} ;;
	--witness) witness=yes ;;
	--for=?*) life=${word#*=} ;;
	--scope=?*) scope=${word#*=} ;;
	--keys=?*) keys=$keys${keys:+,}${word#*=} ;;
	-q | --quiet) quiet=yes ;;
	-h | --help)
		printf '%s\n' "$usage"
		exit
		;;
	-V | --version)
		version=$(raft-cert --version)
		printf 'raft-setup %s\n' "${version#* }"
		exit
		;;
	--address* | --for* | --scope* | --keys*) usage_error "option ${word%=} needs a value after =" ;;
	-?*) usage_error "unknown option ${word%%=*}" ;;
	*) set -- "$@" "$word" ;;
	esac
done
[ $# -gt 0 ] || usage_error 'a command is needed'
command=$1
shift
check_option --address "$address" 'new join restore'
check_option --witness "$witness" join
check_option --for "$life" 'new restore'
check_option --scope "$scope" invite
check_option --keys "$keys" invite

patience=${RAFT_TIMEOUT:-60s} now=$(date -u +%Y%m%dT%H%M%S.%N)
unset RAFT_ENDPOINTS RAFT_CLUSTER RAFT_TLS RAFT_TOKEN_FILE RAFT_TIMEOUT
export RAFT_CONFIG=''
case $command:$# in
new:0 | restore:1) do_new "$@" ;;
join:1 | client:1 | invite:[01] | remove:1 | authority:1 | reset:0) "do_$command" "$@" ;;
new:* | restore:* | join:* | client:* | invite:* | remove:* | authority:* | reset:*)
	usage_error "$command: wrong number of arguments"
	;;
# It may be an invitation, so it is not repeated.
*) usage_error 'unknown command' ;;
esac
