#!/bin/sh
# emulate.sh - run COMMAND where the kernel starts arm64 programs with qemu
#
# The binfmt handler belongs to a new user namespace, so it changes nothing for this
# machine. Needs root, and Linux 6.7 or later.
set -eu

# Debian 12 has a package of its own for a static qemu, which works in any chroot.
qemu=$(command -v "$PWD/build/debian/qemu-user-static/usr/bin/qemu-aarch64-static" ||
	command -v qemu-aarch64-static || command -v qemu-aarch64)

enter_namespace() { # COMMAND...
	outside=$(readlink /proc/$$/ns/user)
	# dpkg needs more users than root, and only a process outside can map them.
	{
		while [ "$(readlink /proc/$$/ns/user)" = "$outside" ]; do sleep 0.1; done
		echo 0 0 65536 | tee /proc/$$/gid_map >/proc/$$/uid_map || kill $$
	} &
	# shellcheck disable=SC2016 # For that shell.
	exec unshare --user sh -c 'until [ "$(id -u)" -eq 0 ]; do sleep 0.1; done
		exec unshare --mount "$@"' - "$@"
}

# The header of an ELF file with 64 bits, of type 2 or 3, for AArch64.
magic='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'

[ "$(id -u)" -eq 0 ] || {
	echo 'Nothing was tested on arm64: that needs root.' >&2
	exit 1
}
# shellcheck disable=SC2016 # For that shell.
enter_namespace sh -ec 'mount -t binfmt_misc none /proc/sys/fs/binfmt_misc || {
		echo "Nothing was tested on arm64: that needs Linux 6.7 or later." >&2
		exit 1
	}
	printf %s "$0" >/proc/sys/fs/binfmt_misc/register
	exec "$@"' ":arm64:M::$magic:$mask:$qemu:PF" "$@"
