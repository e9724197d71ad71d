#!/bin/sh
# sysroot.sh - unpack Debian's libraries for another architecture: sysroot.sh ARCH DIR
#
# They are of the release that this machine runs, as the cross linker is, and have its
# security updates. Nothing is installed, so any user may run this. A second run downloads
# only what has changed.
#
#   DIR/root       the files of the packages
#   DIR/root/dpkg  enough of dpkg's database to find a file's package and its version
#   DIR/apt        apt's lists and downloads
set -eu

arch=$1 dir=$(realpath -m "$2")
root=$dir/root new=$dir/root.new apt=$dir/apt
packages=$(awk '/^(build|test) / && $2 ~ /-dev$/ { print $2 }' tests/tools/deps.txt)

# Print a line for sources.list, with this machine's mirror if it has one. From a file:
# mirror, apt would leave the packages where they are; from copy: it puts them into DIR.
source_of() { # SUITE PATH
	# shellcheck disable=SC2016 # For apt-get.
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $1" |
		sed -n '1{s/^file:/copy:/;p}')
	echo "deb ${mirror:-http://deb.debian.org/$2} $1 main"
}

# Keep this machine's proxy and keys, but not its sources, pins or hooks.
configure_apt() { # RELEASE
	mkdir -p "$apt/lists/partial" "$apt/archives/partial" "$apt/empty"
	: >"$apt/status"
	source_of "$1" debian >"$apt/sources.list"
	source_of "$1-security" debian-security >>"$apt/sources.list"
	cat >"$apt/conf" <<-end
		#clear APT::Architectures;
		#clear APT::Default-Release;
		#clear APT::Update;
		APT { Architecture "$arch"; Architectures { "$arch"; }; };
		APT { Install-Recommends "false"; Install-Suggests "false"; };
		Acquire::Languages "none";
		Dir::Cache "$apt" { archives "archives"; pkgcache "pkgcache.bin"; };
		Dir::State "$apt" { lists "lists"; status "status"; };
		Dir::Etc { SourceList "$apt/sources.list"; SourceParts "$apt/empty"; };
		Dir::Etc { Preferences "/dev/null"; PreferencesParts "$apt/empty"; };
	end
}

# Without the sandbox, as apt's own user may not reach DIR.
apt_get() {
	apt-get -qq -c "$apt/conf" -o APT::Sandbox::User=root "$@"
}

unpack() { # DEB
	info=$new/dpkg/info/$(dpkg-deb --field "$1" Package)
	files=$(dpkg-deb --fsys-tarfile "$1" | tar -xv --keep-directory-symlink -C "$new")
	echo "$files" | sed "s|^./lib/|./usr/lib/|; s|^.|$root|" >"$info.list"
	dpkg-deb --control "$1" "$info"
	printf 'Status: install ok installed\n%s\n\n' "$(cat "$info/control")" >>"$new/dpkg/status"
	for file in "$info"/*; do
		mv "$file" "$info.${file##*/}"
	done
}

# shellcheck disable=SC1091 # The system's.
. /etc/os-release
[ "$ID" = debian ] || {
	echo "To build for $arch, use Debian." >&2
	exit 1
}
configure_apt "$VERSION_CODENAME"
# With old lists, a build would lack security updates.
apt_get update --error-on=any
# shellcheck disable=SC2086 # A list of names.
uris=$(apt_get install --print-uris -o Dir::Cache::archives=empty $packages)
debs=$(echo "$uris" | awk -v dir="$apt/archives" '{ print dir "/" $2 }' | sort)
[ "$debs" != "$(cat "$root/debs" 2>/dev/null)" ] || exit 0

echo "Unpacking Debian's libraries for $arch into $2/root"
# shellcheck disable=SC2086 # A list of names.
apt_get install --download-only $packages
rm -rf "$root" "$new"
mkdir -p "$new/dpkg/info" "$new/usr/lib"
ln -s usr/lib "$new/lib"
for deb in $debs; do
	unpack "$deb"
done
# With a link that leads out of the root, the linker would silently take the static library.
find "$new" -name '*.so' -lname '/*' \
	-exec sh -c 'ln -sfr "$0$(readlink "$1")" "$1"' "$new" {} \;
# qemu looks for each absolute path here first, so only libraries may stay.
rm -rf "${new:?}/etc" "${new:?}/var"
echo "$debs" >"$new/debs"
mv "$new" "$root"
