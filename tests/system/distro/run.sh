#!/bin/sh
# run.sh - run COMMAND in this checkout on a fresh Debian of another SUITE
#
# It has git, make and a C compiler, as README asks for, so that a package which is
# missing in tests/tools/deps.txt is missed here. The system is made once for each
# user; what a run installs is gone after it. Needs root.
set -eu

suite=$1 here=$PWD
shift
system=${XDG_CACHE_HOME:-$HOME/.cache}/raftkit/$suite

if [ "$(id -u)" -ne 0 ] || ! unshare --mount true; then
	echo "No system can be made here: nothing was tested on $suite."
	exit 0
fi
[ -e "$system" ] || {
	rm -rf "$system.new"
	mkdir -p "${system%/*}"
	mmdebstrap --quiet --variant=apt --include=git,make,gcc,mount \
		--aptopt='Acquire::Languages "none"' \
		--dpkgopt=force-unsafe-io "$suite" "$system.new"
	echo '127.0.0.1 localhost' >"$system.new/etc/hosts"
	mv "$system.new" "$system"
}
work=$(mktemp -d)
trap 'rmdir "$work"' EXIT
# pivot_root, as a chroot forbids user namespaces.
# shellcheck disable=SC2016 # For that shell.
unshare --mount --pid --fork --kill-child sh -euc '
	system=$1 work=$2 here=$3
	shift 3
	mount -t tmpfs none "$work"
	cd "$work"
	mkdir changes scratch root
	mount -t overlay -o "lowerdir=$system,upperdir=changes,workdir=scratch" \
		none root
	cp -L /etc/resolv.conf root/etc/
	mkdir -p "root$here" root/old
	mount --bind "$here" "root$here"
	mount --rbind /dev root/dev
	mount --rbind /sys root/sys
	mount -t proc proc root/proc
	cd root
	pivot_root . old
	umount -l /old
	cd "$here"
	exec env -i HOME=/root LANG=C.UTF-8 CI="${CI-}" WERROR="${WERROR-}" \
		TEST_SECONDS="${TEST_SECONDS-3600}" \
		PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
		"$@"' - "$system" "$work" "$here" "$@"
