#!/usr/bin/env bats

# What `make install' gives a C programmer.

load ../helpers

# Run make for the tree under test, without building anything in it. The file for
# pkg-config depends on the directories, so it is made in a copy.
make_here() { # ARG...
	env -u MAKEFLAGS -u MAKELEVEL -u DESTDIR -u PREFIX \
		make -s -C "$ROOT" -o all B="$BATS_FILE_TMPDIR/tree" \
		"$BATS_FILE_TMPDIR/tree/raftkit.pc" "$@"
}

# Install for several architectures, and move the result.
setup_file() {
	export ROOT=$BATS_TEST_DIRNAME/../../.. MOVED=$BATS_FILE_TMPDIR/moved
	export LIB=$MOVED/lib/some-linux-gnu
	export PKG_CONFIG_PATH=$LIB/pkgconfig
	cd "$BATS_FILE_TMPDIR" || return
	mkdir tree
	ln -s "$RAFTKIT_BIN" tree/bin
	ln -s "$RAFTKIT_BIN/../lib" tree/lib
	make_here install DESTDIR="$PWD/stage" PREFIX=/opt/rk \
		LIBDIR=/opt/rk/lib/some-linux-gnu LDCONFIG="touch $PWD/cache"
	mv stage/opt/rk "$MOVED"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cp "$BATS_TEST_DIRNAME/linked.c" .
}

# shellcheck disable=SC2046,SC2086 # Words.
@test "install: programs link with a tree that was moved, shared or static" {
	${RAFTKIT_CC:-cc} -o shared linked.c $(pkg-config --cflags --libs raftkit)
	${RAFTKIT_CC:-cc} -o static linked.c -l:libraftkit.a -Wl,--as-needed \
		$(pkg-config --static --cflags --libs raftkit)
	cluster_start 1
	version=$(raft-node --version)
	run -0 env LD_LIBRARY_PATH="$LIB" ./shared
	[ "raft-node $output" = "$version" ]
	run -0 ./static
	[ "raft-node $output" = "$version" ]
	[ "$(raft-dump --raw)" = $'linked\nlinked' ]

	# It has no server, and needs no shared raftkit.
	readelf -d static >needed
	run -1 grep raftkit needed
	nm static >names
	grep -q ' rk__client_call$' names
	run -1 grep -E ' rk_(serve|_(core|node|server|inbound|api|log|machine)_)' names
}

@test "install: the libraries define only names that begin with rk_" {
	nm -gP --defined-only "$LIB/libraftkit.a" >names
	nm -DP --defined-only "$LIB/libraftkit.so" >>names
	[ "$(grep -c '^rk_serve ' names)" -eq 2 ]
	# Names with _ first are the compiler's.
	run -1 grep -vE '^(rk_|_)|:$' names
}

@test "install: libraries and programs are stripped" {
	readelf -SW "$LIB/libraftkit.so.0" "$MOVED/bin/raft-node" >sections
	run -1 grep -E '\.(debug_|symtab)' sections
	readelf -SW "$LIB/libraftkit.a" >sections
	run -1 grep -F .debug_ sections
}

@test "install: each exported function has a page that declares it" {
	nm -DP --defined-only "$LIB/libraftkit.so" | grep -o '^rk_[a-z_]*' >names
	grep -qx rk_client_append names
	while read -r name; do
		page=$MOVED/share/man/man3/$name.3
		grep -qi "^\.TH $(basename "$(realpath "$page")" .3) 3 " "$page"
		grep -q "^ *$name(" "$page"
	done <names
	grep -q '^\.TH RAFTKIT 3 ' "$MOVED/share/man/man3/raftkit.3"
}

@test "install: without lowdown, all but the manual is installed, with a warning" {
	LOWDOWN=absent make_here install DESTDIR="$PWD/stage" 2>said
	grep -q 'warning: the manual pages need lowdown' said
	[ -x stage/usr/local/bin/raft-node ]
	[ ! -e stage/usr/local/share/man ]
	LOWDOWN=false run -2 make_here install DESTDIR="$PWD/stage"
}

@test "install: with DESTDIR, ldconfig does not run" {
	[ ! -e "$BATS_FILE_TMPDIR/cache" ]
}

@test "install: below /usr/local a program starts at once; uninstall leaves nothing" {
	needs_namespaces
	export -f make_here
	# shellcheck disable=SC2016 # For that shell.
	unshare --map-root-user --mount bash -euxc '
		mkdir etc
		cp -RP /etc/{alternatives,ld.so.cache,ld.so.conf*} etc
		mount --bind -o ro /usr /usr
		mount --bind etc /etc
		ROOT=$(realpath "$ROOT")
		mount --rbind -o X-mount.mkdir "$ROOT" sources
		mount -t tmpfs none /usr/local
		mount -t tmpfs none /var/cache
		# The checkout may be in /usr/local/src.
		mount --rbind -o X-mount.mkdir sources "$ROOT"
		unset PKG_CONFIG_PATH LDCONFIG

		make_here install
		${RAFTKIT_CC:-cc} -o linked linked.c $(pkg-config --cflags --libs raftkit)
		RAFT_ENDPOINTS=, ./linked 2>&1 | grep "^linked: .*endpoint"

		make_here uninstall
		[ -z "$(find /usr/local -xdev ! -type d)" ]
		[ "$(grep -c /usr/local/lib/libraftkit /etc/ld.so.cache)" -eq 0 ]'
}
