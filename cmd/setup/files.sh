# shellcheck shell=sh
# files.sh - settings, and files that are in the way

put() { # FILE LINE...
	put_file=$1
	shift
	(umask 022 && printf '%s\n' "$@" >"$put_file.new")
	sync "$put_file.new"
	mv -T "$put_file.new" "$put_file"
}

setting() { # FILE NAME
	sed -n "s/[[:space:]]*\(#.*\)\?\$//; s/^$2 *= *//p" "$1" | head -n 1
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

set_aside() { # FILE...
	for file; do
		[ -e "$file" ] || continue
		as_member mv -T "$file" "$file.old-$now"
		changed "$file is now $file.old-$now"
	done
}

# An earlier version may have left a directory that belongs to root.
discard() { # DIR
	as_member rm -rf "$1" 2>/dev/null || set_aside "$1"
}
