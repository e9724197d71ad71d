#!/bin/sh
# run.sh - run COMMAND in this checkout on a fresh Debian of another SUITE
#
# It has git and make, as README asks for, so that a package which is
# missing in tests/tools/deps.txt is missed here. The system is made once for each
# user; what a run installs is gone after it. Needs root.
set -eu

suite=$1
shift
system=${XDG_CACHE_HOME:-$HOME/.cache}/raftkit/$suite

if [ "$(id -u)" -ne 0 ] || ! unshare --mount true; then
	echo "Nothing was tested on $suite: that needs root, and the right to mount." >&2
	exit 1
fi
[ -e "$system" ] || {
	rm -rf "$system.new"
	mkdir -p "${system%/*}"
	mmdebstrap --quiet --variant=apt --include=git,make,mount \
		--aptopt='Acquire::Languages "none"' \
		--dpkgopt=force-unsafe-io "$suite" "$system.new"
	echo '127.0.0.1 localhost' >"$system.new/etc/hosts"
	mv "$system.new" "$system"
}
work=$(mktemp -d)
trap 'rmdir "$work"' EXIT
TEST_UID=61100 unshare --mount --pid --fork --kill-child --mount-proc \
	sh "$(dirname "$0")/init.sh" "$system" "$work" "$@"
