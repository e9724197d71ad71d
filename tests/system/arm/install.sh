#!/bin/sh
# install.sh - make DIR/installed, a fresh Debian for arm64 with the packages in DIR
#
# apt gives it only what the packages depend on. Run this with emulate.sh.
set -eu

dir=$PWD/$1
# shellcheck disable=SC1091 # The system's.
. /etc/os-release
hooks=/usr/share/mmdebstrap/hooks

rm -rf "$dir/installed"
mmdebstrap --mode=root --variant=essential --arch=arm64 --skip=check/qemu \
	--hook-dir=$hooks/merged-usr --hook-dir=$hooks/file-mirror-automount \
	--aptopt='Acquire::Languages "none"' --dpkgopt=force-unsafe-io \
	--include="$(echo "$dir"/raftkit_*.deb)" --include="$(echo "$dir"/libraftkit0_*.deb)" \
	"$VERSION_CODENAME" "$dir/installed" >"$dir/installed.log" 2>&1 || {
	tail -n 40 "$dir/installed.log" >&2
	exit 1
}
