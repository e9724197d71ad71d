# shellcheck shell=sh
# authority.sh - the CA's key, and saved copies of the CA

need_authority() {
	need_member
	[ -e "$tls/ca-key.pem" ] || fail 3 "this host lacks the CA's key" \
		"\`raft-status -v' names the members that have it. If none is left: raft-setup authority load"
}

signer_ids() {
	members_with status.can_sign true
}

# Make DIR/member-$id with the CA in DIR.
sign_own() { # DIR
	as_member rm -rf "$1/member-$id"
	# shellcheck disable=SC2046 # Names without blanks.
	raft-cert member ${life:+"--for=$life"} "$1" "$id" "$(host_of "$address")" $(own_names) >/dev/null
}

share_key() {
	[ ! -e "$tls/share-key" ] || return 0
	as_member touch "$tls/share-key"
	changed "data members that join get the authority's key"
}

# cert.pem comes last, and shows that the lists were saved if there are any. Earlier versions
# left all out, and tar does not notice an archive that ends between two files.
save_authority() {
	as_member mkdir -p -m 700 "$tls/issued"
	set -- ca.pem ca-key.pem issued
	for file in revoked.pem tokens share-key; do
		[ ! -e "$tls/$file" ] || set -- "$@" $file
	done
	# Status 1 means that a certificate was issued meanwhile.
	as_member tar -c -h -C "$tls" --warning=no-file-changed --warning=no-file-removed "$@" cert.pem ||
		[ $? -eq 1 ]
}

# A member that is down, cut off, or cannot write to $tls, may lack the newest lists there.
# The key is worth saving all the same.
warn_if_outdated() {
	members status.can_sign,error,status.leader 2>/dev/null | grep -q "^$id${tab}true$tab-${tab}[1-9]" ||
		note "member $id is down, cut off or has a problem, so this copy may lack the newest revocations"
}

# Give the members the revocations and tokens of $saved. raft-cert warns of those that
# it misses, such as the member that is to be replaced; they get the lists later.
send_saved_lists() {
	[ -e "$saved/revoked.pem" ] || [ -e "$saved/tokens" ] || return 0
	as_member cp "$tls/ca-key.pem" "$tls/cert.pem" "$tls/key.pem" "$saved"
	RAFT_ENDPOINTS=$(endpoints) raft-cert -q send "$saved" || [ $? -eq 6 ]
}

# Unpack a saved CA from standard input to $saved.
unpack_authority() {
	saved=$state/authority.new
	discard $saved
	as_member mkdir -m 700 $saved
	trap 'as_member rm -rf $saved' EXIT
	if ! as_member tar -x -C $saved || ! ls $saved/ca.pem $saved/ca-key.pem $saved/issued >/dev/null; then
		fail 2 "this is not the output of \`raft-setup authority save'"
	fi
}

read_authority() {
	[ ! -t 0 ] || usage_error "authority: redirect the output of \`authority save' to this"
	unpack_authority
	as_member cmp -s $saved/ca.pem "$tls/ca.pem" ||
		fail 8 'this is the CA of another cluster; nothing was changed'
}

# Add the saved certificates that this host lacks. What cp -n does differs between systems.
load_issued() {
	as_member tar -c -f "$saved/issued.tar" -C "$saved/issued" .
	as_member mkdir -p -m 700 "$tls/issued"
	as_member tar -x -f "$saved/issued.tar" -C "$tls/issued" --touch --skip-old-files
}

# Whether the saved CA has each issued certificate, unchanged.
is_saved_issued() {
	differing=$(as_member env -C "$tls/issued" find . -type f \
		! -exec cmp -s {} "$saved/issued/{}" ';' -print) && [ -z "$differing" ]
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
		save_authority
		warn_if_outdated
		return
		;;
	load)
		need_member
		read_authority
		load_issued
		if ! as_member cmp -s $saved/ca-key.pem "$tls/ca-key.pem"; then
			! signer_ids | grep -qx "$id" ||
				fail 7 'the saved key differs from the one that works here, which stays'
			[ ! -e "$tls/ca-key.pem" ] ||
				as_member mv -T "$tls/ca-key.pem" "$tls/ca-key.old-$now"
			as_member sync $saved/ca-key.pem
			as_member mv -T $saved/ca-key.pem "$tls/ca-key.pem"
			changed "member $id has the authority's key"
		fi
		[ ! -e $saved/share-key ] || share_key
		await_signing yes
		send_saved_lists
		;;
	drop)
		need_member
		read_authority
		if [ -e "$tls/ca-key.pem" ]; then
			# Two other copies are proven: the input, and that of a member.
			as_member cmp -s $saved/ca-key.pem "$tls/ca-key.pem" ||
				fail 7 'the saved key differs from this one; nothing was changed'
			is_saved_issued ||
				fail 7 'the copy lacks newer certificates; nothing was changed' \
					'save the CA again, and load that on the other host'
			signer_ids | grep -qvx "$id" ||
				fail 7 'no other member can sign; nothing was changed' \
					"first run \`raft-setup authority load' on another host"
			as_member rm "$tls/ca-key.pem"
			changed "member $id no longer has the authority's key"
		fi
		await_signing no
		;;
	*) usage_error "authority: '$1' is none of: save, load, drop" ;;
	esac
	conclude
}
