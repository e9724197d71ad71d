#!/usr/bin/env bats
# The archive $ARCHIVE in a copy of $BARE_ROOT. The tests share one cluster.
# shellcheck disable=SC2016 # The shell in that root expands the commands.

load ../../programs/helpers

ROOT=$BATS_FILE_TMPDIR/root
WORK='/tmp/my files'
TLS=/var/lib/raftkit/tls
USER_ID=61100

# Become a shell in the root, as a user who is not in its /etc/passwd.
enter() { # COMMANDS [VARIABLE=VALUE...]
	exec unshare --mount sh -ec 'mount --rbind /dev "$0/dev"
		mount -t proc proc "$0/proc"
		exec "$@"' "$ROOT" chroot --userspec=$USER_ID:$USER_ID "$ROOT" \
		env -i PATH=/usr/bin:/bin RAFT_TIMEOUT="$RAFT_TIMEOUT" "${@:2}" \
		sh -ec "cd '$WORK'; $1" 3>&-
}

# Run COMMANDS there, with the archive's programs and an admin's certificate.
client() { # COMMANDS
	(enter "$1" PATH="$TREE/bin:/usr/bin:/bin" RAFT_TLS=$TLS RAFT_ENDPOINTS=host1,host2,host3)
}

# Run COMMAND there until the last test has ended.
start() { # COMMAND
	enter "exec $1" PATH="$TREE/bin:/usr/bin:/bin" >>"$ROOT/trace" 2>&1 &
	echo $! >>"$ROOT/pids"
}

# Print the block of a manual page that contains TEXT, without its prompts.
printed() { # PAGE TEXT
	awk -v RS='```' -v text="$2" 'NR % 2 == 0 && index($0, text)' "man/$1.7.md" |
		sed 's/^host1# //' | grep .
}

setup_file() {
	local id
	TREE=$WORK/$(basename "$ARCHIVE" .tar.gz)
	export TREE
	cp -a "$BARE_ROOT" "$ROOT"
	printf '127.0.0.%d host%d\n' 1 1 2 2 3 3 >"$ROOT/etc/hosts"
	install -d -o $USER_ID "$ROOT$WORK" "$ROOT${TLS%/*}" "$ROOT/run/raftkit"
	echo 'root:x:0:0::/:/bin/sh' >"$ROOT/etc/passwd"
	echo 'passwd: compat' >"$ROOT/etc/nsswitch.conf"
	install -m 644 "$ARCHIVE" "$ROOT$WORK"
	(enter "$(printed raftkit-portable PATH=)")

	client "raft-cert new $TLS host1"
	for id in 1 2 3; do
		client "raft-cert member $TLS $id host$id"
		start "raft-node serve --id=$id -D data$id -l 127.0.0.$id:7400 --tls=$TLS/member-$id \
			--require-tls --authors=yes --members=1=host1:7400,2=host2:7400,3=host3:7400"
	done
	wait_for client 'raft-status --check'
}

teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 30 "$ROOT/trace"
}

teardown_file() {
	xargs kill -9 <"$ROOT/pids"
}

@test "portable: the archive has one top directory, and every program starts" {
	[ "$(tar -tf "$ARCHIVE" | cut -d / -f 1 | uniq)" = "${TREE##*/}" ]
	for program in "$RAFTKIT_BIN"/*; do
		run -0 client "${program##*/} --version"
		[ "$output" = "$("$program" --version)" ]
	done
}

@test "portable: each bundled library has its licence and its source version" {
	doc=$ROOT$TREE/share/doc/raftkit/bundled
	for library in "$ROOT$TREE"/lib/raftkit/*.so*; do
		[[ $library != */libraftkit.so.0 ]] || continue
		read -r _ package source < <(grep "^${library##*/} " "$doc/sources")
		[ -s "$doc/$package.copyright" ]
		[[ $source == ?*=[0-9]* ]]
	done
	[ -s "$doc/common-licenses/LGPL-2.1" ]
}

@test "portable: a member has its own name, and only the archive's libraries" {
	read -r pid <"$ROOT/pids"
	[ "$(<"/proc/$pid/comm")" = raft-node ]
	run -0 grep -F .so "/proc/$pid/maps"
	[[ $output == *libcurl* ]]
	run -1 grep -vF "$TREE/lib/raftkit/" <<<"$output"
}

@test "portable: clients append, ship and read with a certificate" {
	client 'raft-append -k lines one; echo two >log; raft-ship --state=state -k lines log'
	sleep 0.02 # The times of files advance in steps.
	echo three | xz >"$ROOT$WORK/log.2.xz"
	echo four | bzip2 >"$ROOT$WORK/log.1.bz2"
	client 'raft-ship --state=state -k lines log'
	run -0 client 'raft-dump --raw -k lines'
	[ "$output" = $'one\ntwo\nthree\nfour' ]
}

@test "portable: the commands of raft-lock, raft-once and raft-each see nothing of the libraries" {
	variables='env A-B=1 LD_LIBRARY_PATH=/lib'
	expected=$(client "$variables env" | grep -v ^RAFT_)
	client 'raft-append -k jobs job'
	# Each shell's pid names a new job, and a new group, which gets the entry again.
	for starter in 'raft-lock probe' 'raft-once once$$' 'raft-each -k jobs -g $$ --drain --no-newline'; do
		run -0 client "$variables $starter -- env"
		[ "$(grep -v ^RAFT_ <<<"$output")" = "$expected" ]
		run -0 client "$starter -- cat /proc/self/maps"
		[[ $output == *'[stack]'* && $output != *raftkit* ]]
	done
}

@test "portable: a preloaded library of an older system uses the archive's glibc" {
	[[ $BARE_ROOT != */musl ]] || skip 'musl has no such library'
	# It needs libdl and libpthread, which must be of the same version as libc.
	run -0 client 'LD_PRELOAD=libselinux.so.1 raft-lock preloaded -- printenv LD_PRELOAD'
	[ "$output" = libselinux.so.1 ]
}

@test "portable: a member finds local users if nsswitch.conf says compat" {
	unshare --mount-proc="$ROOT/proc" chroot "$ROOT" \
		"$TREE/bin/raft-append" -e unix:/run/raftkit/1.sock -k author line
	run -0 client 'raft-dump -J -k author'
	[[ $output == *'"by":"root@'* ]]
}

@test "portable: the manual's commands install it for root, and upgrade it beside a member" {
	local usr=$BATS_TEST_TMPDIR/local commands
	mkdir -p "$usr/share" "$usr/man"
	install -d -m 2775 "$usr/bin"
	ln -s ../man "$usr/share/man" # As on Arch Linux.
	commands=$(printed raftkit-portable '-C /usr/local' | grep -v ^system |
		sed "s|/usr/local|$usr|g")
	cd "$ROOT$WORK"
	sh -ec "$commands"
	[ "$(stat -c %a "$usr/bin")" = 2775 ]
	[ -s "$usr/man/man1/raft-lock.1" ]
	prints_nothing find "$usr" ! -user root

	# This cluster's member runs from those files, and nothing would restart it.
	"$usr/bin/raft-cluster" run -n 1 -- sh -ec "$commands; raft-append upgraded" 3>&-
}

@test "portable: the command line of a lock's guard does not name raft-lock" {
	run -0 client "raft-lock guarded -- sh -c 'xargs -0 </proc/\$PPID/cmdline'"
	[[ $output == *'(guard)'* && $output != *raft-lock* ]]
}

@test "portable: a link to a program works, and a copy says what to do" {
	client "ln -s '$TREE/bin/raft-lock' link; ./link linked -- true"
	run -127 client "cp '$TREE/bin/raft-lock' .; ./raft-lock --version"
	[[ $output == *'link to it with ln -s' ]]
}

@test "portable: a program says that it needs /proc" {
	run -127 chroot "$ROOT" "$TREE/bin/raft-lock" --version
	[[ $output == *'mount /proc'* ]]
}

@test "portable: the recipe's CI job deploys under the lock, until its token is revoked" {
	install build/roots/musl/bin/busybox "$ROOT/httpd"
	start '/httpd -f -p 127.0.0.1:8080'
	url=http://127.0.0.1:8080/${ARCHIVE##*/}
	wait_for curl -fI "$url"
	secrets=$(client "$(printed raftkit-recipes --keys=deploy)")
	job=("$(printed raftkit-recipes ARCHIVE_URL)"
	LOCK_TOKEN="${secrets%%$'\n'*}" LOCK_CA="${secrets#*$'\n'}"
	ARCHIVE_URL="$url" ARCHIVE_SHA256="$(sha256sum "$ARCHIVE" | cut -c -64)")
	install /dev/stdin "$ROOT$WORK/deploy.sh" <<-end
		#!/bin/sh
		env -i '$TREE/bin/raft-lock' -e host1 --tls=$TLS -t $RAFT_TIMEOUT -n deploy -- true
		echo "a second holder: \$?"
		exit 42
	end

	run -42 enter "${job[@]}"
	[ "${lines[-1]}" = 'a second holder: 124' ]
	client 'raft-lock -n deploy -- true'

	run -1 enter "${job[@]}" ARCHIVE_SHA256="$(printf %064d 0)"
	client "$(printed raftkit-recipes "revoke $TLS ci")"
	run -125 enter "${job[@]}"
}
