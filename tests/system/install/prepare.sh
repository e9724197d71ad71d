#!/bin/sh
# prepare.sh - packages from a tarball, and a fresh Debian 12 that has them
#
# What needs the network, below build/install. A Debian that has no more than README
# asks for builds and installs the packages, with README's commands; the tarball knows no
# git. Another one gets only systemd, the packages and what they depend on. Where no system
# can be made, as without root, the tests are skipped.
set -eu

here=$PWD/build/install
mkdir -p "$here"

# Make NAME a copy of a fresh system that has PACKAGES, which is made once.
fresh() { # NAME PACKAGES
	[ -e "$here/fresh-$1.done" ] || {
		rm -rf "$here/fresh-$1"
		# From where this machine gets its packages, if it is a Debian 12.
		sources=/etc/apt/sources.list.d/debian.sources
		grep -qs bookworm "$sources" || sources=
		mmdebstrap --quiet --variant=apt --include="$2" \
			--skip=cleanup/apt --aptopt='Acquire::Languages "none"' \
			--aptopt='APT::Get::Assume-Yes "true"' \
			--dpkgopt=force-unsafe-io bookworm "$here/fresh-$1" $sources
		touch "$here/fresh-$1.done"
	}
	rm -rf "${here:?}/$1"
	cp -a "$here/fresh-$1" "$here/$1"
	cp /etc/resolv.conf "$here/$1/etc/"
}

# In a mount namespace, so that nothing stays mounted.
run_in() { # NAME COMMANDS
	# shellcheck disable=SC2016 # For that shell.
	unshare --mount sh -c 'mount --rbind /dev "$1/dev" && mount -t proc proc "$1/proc" &&
		exec chroot "$1" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
			DEBIAN_FRONTEND=noninteractive sh -euc "$2"' - \
		"$here/$1" "$2" >"$here/$1.log" 2>&1 || {
		tail -n 40 "$here/$1.log" >&2
		exit 1
	}
}

if [ "$(id -u)" -ne 0 ] || ! unshare --mount true; then
	rm -rf "$here/installed"
	echo 'No Debian could be made here: what is installed was not tested.' \
		>"$here/system"
	exit 0
fi

rm -f build/raftkit-*.tar.gz
make -s dist
fresh builder git,make,gcc
tar -x -C "$here/builder" -f build/raftkit-*.tar.gz
run_in builder "cd raftkit-*
	$(sed -n '/^## Install/,/^## /s/^      //p' README.md)
	raft-cluster run -n 1 -- raft-append works"

fresh installed runit
cp "$here"/builder/raftkit-*/build/raftkit_*.deb \
	"$here"/builder/raftkit-*/build/libraftkit0_*.deb "$here/installed/tmp/"
run_in installed 'apt-get update && apt-get install -y --no-install-recommends systemd /tmp/*.deb &&
	rm -r /tmp/*.deb /var/lib/apt/lists'

# For the playbook: a host that has what Ansible needs, and what the packages depend on.
# It has no network, so apt gets no sources.
rm -rf "$here/bare"
cp -a "$here/installed" "$here/bare"
run_in bare 'apt-get update && apt-get install -y --no-install-recommends python3 &&
	dpkg --purge raftkit libraftkit0 && rm -rf /var/lib/apt/lists /etc/apt/sources.list*'

# The packages of the last release, to upgrade from. They are made once, without optimising.
release=$(sh tests/system/released/last.sh)
if [ ! -d "$here/packages-$release" ]; then
	git archive --prefix=release/ "$release" | tar -x -C "$here/builder"
	echo "$release $(git log -1 --format=%ct "$release").0" >"$here/builder/release/.commit"
	run_in builder 'DEB_BUILD_OPTIONS=noopt make -C release deb'
	mv "$here/builder/release/build" "$here/packages-$release"
fi
ln -sfn "packages-$release" "$here/released"
