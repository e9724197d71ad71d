#!/bin/sh
# unpack.sh - put Debian's Patroni and PostgreSQL into DIR, unless both are installed
#
# Installing them would create a database and start it. DIR also gets the packages
# that they need and this machine lacks.
set -eu

dir=$1
set -- /usr/lib/postgresql/*/bin/postgres
if [ -e "$dir" ] || { [ -e "$1" ] && [ -e /usr/bin/patroni ]; }; then
	exit 0
fi

server() {
	apt-cache depends postgresql 2>/dev/null |
		sed -n 's/^ *Depends: \(postgresql-[0-9]*\)$/\1/p' | grep -m 1 .
}

download() {
	server=$(server) || return
	# Not upgrades, which have the old version in brackets, nor the JIT's compiler.
	missing=$(apt-get install -s --no-install-recommends patroni "$server" |
		awk '$1 == "Inst" && $3 !~ /^\[/ && $2 !~ /llvm|z3|locales/ { print $2 }')
	# shellcheck disable=SC2086 # A list of packages.
	apt-get download -qq patroni "$server" "postgresql-client-${server#*-}" $missing
}

rm -rf "$dir.new"
mkdir -p "$dir.new"
(
	cd "$dir.new"
	download 2>/dev/null || {
		"$([ "$(id -u)" -eq 0 ] && echo env || echo sudo)" apt-get update -qq
		download
	}
	for package in *.deb; do
		dpkg -x "$package" .
		rm "$package"
	done
	# Without its compiler, large queries would fail instead of running without it.
	rm -f usr/lib/postgresql/*/lib/llvmjit.so
) >&2
mv "$dir.new" "$dir"
printf 'Unpacked in %s, not installed: patroni, postgresql\n' "$dir" >&2
