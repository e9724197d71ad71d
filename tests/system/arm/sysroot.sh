#!/bin/sh
# sysroot.sh - unpack Debian's libraries for ARCH into DIR, and install nothing
#
# They are of the release that this machine runs, as the cross compiler is.
set -eu

arch=$1 dir=$2
# shellcheck disable=SC1091 # The system's.
. /etc/os-release
packages=libc6-dev,libcurl4-gnutls-dev,libjansson-dev,libgnutls28-dev,libzstd-dev,zlib1g-dev,liblzma-dev,libbz2-dev,libcmocka-dev
# shellcheck disable=SC2016 # For apt-get.
mirror=$(apt-get indextargets --format '$(REPO_URI)' \
	'Label: Debian' "Codename: $VERSION_CODENAME" | head -n 1)

echo "Unpacking for $arch, into $dir: $packages"
rm -rf "$dir.new"
mkdir -p "${dir%/*}"
mmdebstrap --quiet --variant=extract --arch="$arch" --skip=check/qemu \
	--aptopt='Acquire::Languages "none"' --include="$packages" \
	"$VERSION_CODENAME" "$dir.new" \
	"deb ${mirror:-http://deb.debian.org/debian} $VERSION_CODENAME main"
# qemu looks for each absolute path here first, so only libraries may stay.
rm -rf "${dir:?}.new/dev" "${dir:?}.new/etc" "${dir:?}.new/tmp" "${dir:?}.new/var"
mv "$dir.new" "$dir"
