#!/usr/bin/env bats
#
# The arm64 packages in the root of install.sh, and the archive $ARCHIVE, beside members
# of this machine. Run this with emulate.sh.
# shellcheck disable=SC2016 # dpkg-query expands its fields.

load ../../programs/helpers

ROOT=$PWD/build/arm64/installed
TREE=$BATS_FILE_TMPDIR/archive

setup_file() {
	mkdir "$TREE"
	tar -xf "$ARCHIVE" -C "$TREE" --strip-components=1
}

# raft-cluster runs the raft-node beside it, which starts a witness in that root. Under
# qemu-user, that witness cannot ask who connects over loopback.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p bin "$ROOT$PWD"
	install /dev/stdin bin/installed <<-END
		#!/bin/sh
		exec unshare --mount sh -ec 'for dir in /dev /proc "$PWD"; do
				mount --rbind "\$dir" "$ROOT\$dir"
			done
			exec chroot "$ROOT" "\$@"' - "\$@"
	END
	install /dev/stdin bin/raft-node <<-END
		#!/bin/sh
		case " \$* " in
		*' --witness '*) exec '$PWD/bin/installed' /usr/bin/raft-node "\$@" --require-tls ;;
		esac
		exec '$RAFTKIT_BIN/raft-node' "\$@"
	END
	cp "$RAFTKIT_BIN/raft-cluster" bin/
	PATH=$PWD/bin:$PATH
}

@test "arm64 packages: their member is the witness of two members here, with certificates" {
	[ "$(installed dpkg-query --show -f '${Architecture} ${db:Status-Status}' raftkit)" = \
		'arm64 installed' ]
	installed id raftkit
	SAFE=1 WITNESSED=1 cluster_start 3
	grep -F "$ROOT/usr/lib/aarch64-linux-gnu/libgnutls" "/proc/$(<"$RAFT_CLUSTER_DIR/3.pid")/maps"
	seq 100 | raft-append --print=none
	raft-cluster kill 2
	seq 101 200 | installed /usr/bin/raft-append --print=none
	# Only the witness has the newest entries, and only on its disk.
	raft-cluster kill all
	raft-cluster restart 2
	raft-cluster restart 3
	seq 201 300 | raft-append --print=none
	raft-dump --raw | cmp - <(seq 300)
}

@test "arm64 archive: every program starts" {
	readelf -h "$TREE/bin/raft-node" | grep AArch64
	for program in "$RAFTKIT_BIN"/*; do
		[ "$("$TREE/bin/${program##*/}" --version)" = "$("$program" --version)" ]
	done
}

@test "arm64 archive: it ships logs that xz and bzip2 have compressed, with a certificate" {
	SAFE=1 cluster_start 1
	echo one >log
	"$TREE/bin/raft-ship" --state=state -k lines log
	sleep 0.02 # The times of files advance in steps.
	echo two | xz >log.2.xz
	echo three | bzip2 >log.1.bz2
	"$TREE/bin/raft-ship" --state=state -k lines log
	run -0 "$TREE/bin/raft-dump" --raw -k lines
	[ "$output" = $'one\ntwo\nthree' ]
}

@test "arm64 archive: its libraries are those of a Debian with security updates" {
	sources=$TREE/share/doc/raftkit/bundled/sources
	grep '^libgnutls' "$sources"
	while read -r library package source; do
		[ "$(dpkg-query --admindir="$ROOT/var/lib/dpkg" --show \
			-f '${source:Package}=${source:Version}' "$package")" = "$source" ]
		cmp "$TREE/lib/raftkit/$library" "$ROOT/usr/lib/aarch64-linux-gnu/$library"
	done <"$sources"
}
