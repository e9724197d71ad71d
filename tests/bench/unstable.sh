#!/bin/sh
# unstable.sh - unpack packages of Debian unstable: unstable.sh DIR PACKAGE...
#
# Their dependencies are left out, so this suits programs in Go, which need only libc. apt
# gets lists of its own, from this machine's mirror. Nothing is installed.
set -eu

dir=$1
shift
apt=$(mktemp -d)
trap 'rm -rf "$apt"' EXIT
mkdir -p "$apt/lists/partial"

# Without the sandbox, as apt's own user cannot reach $apt.
apt_get() {
	env -C "$apt" apt-get -qq -o APT::Sandbox::User=root -o Acquire::Languages=none \
		-o Dir::Etc::SourceList="$apt/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::State::Lists="$apt/lists" -o Dir::Cache="$apt" "$@"
}

# shellcheck disable=SC2016 # For apt-get.
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
[ "$mirror" ] || {
	echo 'unstable.sh: apt knows no mirror of Debian; run apt-get update' >&2
	exit 1
}
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror unstable main" \
	>"$apt/sources.list"
apt_get update --error-on=any
apt_get download "$@"
for package in "$apt"/*.deb; do
	dpkg -x "$package" "$dir"
done
