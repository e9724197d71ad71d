# shellcheck shell=sh
# files.sh - settings, and files that are in the way

put() { # FILE LINE...
	put_file=$1
	shift
	(umask 022 && printf '%s\n' "$@" >"$put_file.new")
	sync "$put_file.new"
	mv -T "$put_file.new" "$put_file"
}

print_settings() {
	env -u RAFT_TLS raft-node serve --config="$conf" --print-config
}

# Refuse settings with which the member would not start.
check_settings() {
	said=$(print_settings 2>&1 >/dev/null) || fail 7 "${said#raft-node: }" 'nothing was changed'
}

# Print the member's setting as raft-node reads it; nothing if it has its default.
setting() { # NAME
	print_settings 2>/dev/null | sed -nE "/  # default\$/d; s/^$1 = (.*)  # .*/\\1/p" |
		sed -E 's/^"(.*)"$/\1/; s/""/"/g'
}

# Print `yes' if the member's switch is on.
switch() { # NAME
	setting "$1" | sed -nE 's/^(yes|true|on|1)$/yes/Ip'
}

lines_without() { # FILE NAME
	sed -E "/^[[:space:]]*(--)?$2[[:space:]]*=/d" "$1"
}

# Change one line of a file; the operator's lines stay.
set_line() { # FILE NAME VALUE
	! sed 's/[[:space:]]\+#.*//' "$1" | grep -qxF "$2 = $3" || return 0
	put "$1" "$(lines_without "$1" "$2")" "$2 = $3"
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
