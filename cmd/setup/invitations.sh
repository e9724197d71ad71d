# shellcheck shell=sh
# invitations.sh - printing, reading and redeeming invitations

# Print the invitation in TEXT, as one word. That of raft-member has blanks in place of
# the commas, and a mail program may have wrapped and quoted either. raft-cert finds it,
# too, but only to redeem it; raft-setup needs its address and checksum before that.
find_invitation() { # TEXT
	echo "$1" | sed 's/\([0-9]\)  *\([0-9][0-9]* *sha256\)/\1,\2/; s/ //g' |
		sed -n 's|.*\(http://[^,/]*,[0-9]*\),\?\(sha256//.\{44\}\),\?\([0-9a-f]\{64\}\).*|\1,\2,\3|p' |
		grep .
}

# Set $invitation and $inviter from an argument, or from standard input.
read_invitation() { # TEXT | -
	text='' line=$1 more=''
	if [ "$1" = - ]; then
		[ ! -t 0 ] || note 'paste the invitation (Ctrl-D gives up):'
		line='' more=yes
	fi
	until text="$text $(printf %s "$line" | LC_ALL=C tr -cs '][A-Za-z0-9+/=:,._-' ' ')" &&
		invitation=$(find_invitation "$text"); do
		if [ -z "$more" ] || [ ${#text} -gt 65536 ]; then
			fail 2 'this is not an invitation, or only a part of one' \
				"\`raft-setup invite' prints one"
		fi
		read -r line || more=''
	done
	inviter=${invitation%%,*}
	inviter=${inviter#http://}
}

# Get a certificate in DIR, unless that has one for the same invitation and PURPOSE.
redeem() { # RUNNER DIR PURPOSE [OPTION...]
	runner=$1 target=$2 sum=$(echo "$invitation $3" | cksum)
	shift 3
	if [ "$($runner cat "$target/for" 2>/dev/null)" != "$sum" ]; then
		if [ "$runner" = as_member ]; then discard "$target"; else rm -rf "$target"; fi
		$runner mkdir -m 700 "$target"
		echo "$sum" | $runner tee "$target/for" >/dev/null
	fi
	[ -e "$target/cert.pem" ] || echo "$invitation" | raft-cert -q join "$@" "$target"
}

# Print one word, which needs no quotes.
invite() { # ASKER ARG...
	asker=$1
	shift
	text=$($asker raft-member welcome "$@") || return
	echo "$text" | tr ' ' ,
}

# Only an invitation that a signer has asked of itself carries the CA's key.
invite_member() {
	if [ ! -e "$tls/share-key" ]; then
		invite ask
	elif [ -e "$tls/ca-key.pem" ]; then
		invite ask_own
	else
		fail 3 "this host lacks the CA's key, which the next one is to get" \
			"run \`raft-setup invite' on a host that has it; \`raft-status -v' names them"
	fi
}

invite_next_host() {
	conclude
	[ -z "$quiet" ] && [ "$(count_voters)" -lt 3 ] || return 0
	if [ -e "$tls/share-key" ] && [ ! -e "$tls/ca-key.pem" ]; then
		note "a cluster needs three members to survive the loss of a host. For the next,
  run \`raft-setup invite' on a host that has the CA's key"
		return
	fi
	note 'a cluster needs three members to survive the loss of a host.
  Within an hour, run on the next host:'
	# The work is done, even if the member that can sign is down.
	! word=$(invite_member) || echo "raft-setup join $word"
}

do_invite() { # [CLIENT]
	need_member
	[ ! -f /dev/stdout ] || [ -s /dev/stdout ] || chmod 600 /dev/stdout
	if [ $# -eq 0 ] && [ -z "$scope$keys" ]; then
		invite_member
	else
		invite ask ${scope:+"--scope=$scope"} ${keys:+"--keys=$keys"} -- "$@"
	fi
}
