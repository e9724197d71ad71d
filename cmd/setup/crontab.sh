# shellcheck shell=sh
# crontab.sh - certificates for the users of a shared crontab

# Set $needs to lines of USER, ACCESS and PATTERN, with tabs between them.
read_needs() { # FILE
	rows=$(env -u RAFT_CONFIG raft-once -q --explain -J -- "$1" 9<&-) ||
		fail 1 "cannot use $1"
	needs=$(printf '%s\n' "$rows" |
		sed -n 's/^{"user":"\([^\]*\)","keys":"\([^\,]*\)","access":"\(.*\)"}$/\1\t\3\t\2/p')
	# A comma would make two patterns of one.
	[ "$(printf %s "$rows" | grep -c .)" = "$(printf %s "$needs" | grep -c .)" ] ||
		fail 1 "cannot use $1: its name or a user's has a comma, a quote or a backslash"
}

users_without_access() {
	printf '%s\n' "$needs" | awk -F '\t' 'NF && $2 != "granted" && !seen[$1]++ { print $1 }'
}

needs_of_user() { # COLUMN
	printf '%s\n' "$needs" | awk -F '\t' -v user="$user" -v column="$1" '$1 == user { print $column }'
}

# Print the name in the certificate of $user, if it has one. The user can write that file,
# so the name decides only whether the file stays.
certificate_name() {
	setpriv --reuid="$(id -u -- "$user")" --regid="$(id -g -- "$user")" --clear-groups \
		timeout 10 raft-cert owner -J "$etc/users/$(id -u -- "$user")/tls" 9<&- 2>/dev/null |
		sed -n 's/^{"name":"\([^"]*\)".*/\1/p'
}

# Set $earlier to the unrevoked certificates that the CA has issued for $name.
find_earlier() {
	earlier=''
	[ "$id" ] && [ -e "$tls/ca-key.pem" ] || return 0
	earlier=$(raft-cert list -J "$tls")
	earlier=$(printf '%s\n' "$earlier" | grep -F "{\"name\":\"$name\"," |
		grep -v -e '"revoked":true' -e '"token":true') || true
}

earlier_patterns() {
	printf '%s\n' "$earlier" | sed -n 's/.*,"keys":\[\(.*\)\]}$/\1/p' | tr , '\n' |
		sed 's/^"//; s/"$//; s/\\\(.\)/\1/g'
}

leave_user() { # STATUS WHY
	quoted=$(printf '%s\n' "$keys" | sed "s/'/'\\\\''/g")
	error "$user is left as it is: $2
  to give it a new certificate, add any other patterns that it needs, and run
    on a member's host:  raft-setup invite --keys='$quoted' $name
    on this host:        raft-setup client --user=$user -"
	[ "$outcome" -eq 7 ] || outcome=$1
}

admit_user() { # FILE
	name=$user.$(uname -n) held=$(certificate_name)
	find_earlier
	keys=$({ needs_of_user 3 && earlier_patterns; } | LC_ALL=C sort -u | paste -sd ,)
	# The file decides who gets which keys.
	if needs_of_user 2 | grep -qx unchecked || [ "$(stat -Lc %u -- "$1")" != 0 ]; then
		leave_user 7 'a user other than root can write the crontab
  give the file to root with chown and chmod go-w, or check the patterns below yourself'
	elif printf '%s\n' "$name" | LC_ALL=C grep -qvxE '[A-Za-z0-9._-]{1,64}'; then
		why="$name cannot be the name of a certificate" name=NAME
		leave_user 7 "$why"
	elif [ "$held" ] && [ "$held" != "$name" ]; then
		leave_user 7 "its certificate has the name $held"
	elif [ -z "$id" ] && needs_of_user 2 | grep -qx unknown; then
		leave_user 3 'this host has no member, and no cluster answers; if it has a certificate, try again later'
	elif [ -z "$id" ]; then
		leave_user 3 'this host has no member'
	elif needs_of_user 2 | grep -qx unknown; then
		fail 4 "the cluster does not answer, so the access of $user is not known"
	elif [ "$held" ] && [ ! -e "$tls/ca-key.pem" ]; then
		leave_user 3 "only a host with the CA's key can list the patterns of $name"
	elif [ "$earlier" ] && printf '%s\n' "$earlier" | grep -qv '"scope":"append",.*,"keys":\['; then
		leave_user 7 "a certificate of $name has another scope, or all keys"
	else
		issue_certificate
	fi
}

issue_certificate() {
	# This host's own list must have the certificate when the next crontab is read.
	asker=ask
	[ ! -e "$tls/ca-key.pem" ] || asker=ask_own
	invitation=$(invite $asker "--keys=$keys" -- "$name")
	status=0
	echo "$invitation" | RAFT_TIMEOUT=$patience sh "$0" -q client "--user=$user" - 9<&- >/dev/null || status=$?
	case $status in
	0)
		changed "$user has the certificate of $name, for $keys"
		admitted=$admitted$newline$user
		;;
	7) leave_user 7 'it has settings of its own' ;;
	*) exit $status ;;
	esac
}

do_crontab() { # FILE
	[ "$(id -u)" -eq 0 ] || fail 8 'run this as root'
	id='' outcome=0 admitted=''
	# A host without a member may also lack systemd.
	! ls "$etc"/[0-9]*.conf >/dev/null 2>&1 || begin any
	read_needs "$1"
	[ "$needs" ] || fail 1 "$1 has no shared lines" 'see raft-once(1)'
	for user in $(users_without_access); do
		admit_user "$1"
	done
	[ -z "$admitted" ] || read_needs "$1"
	for user in $admitted; do
		! needs_of_user 2 | grep -qx refused ||
			fail 1 "$user still lacks access" "a variable in the crontab may select other settings; see: raft-once --explain $1"
	done
	[ "$outcome" -eq 0 ] || exit "$outcome"
	conclude
}
