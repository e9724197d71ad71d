#!/bin/sh
# podman.sh - run COMMAND where podman works without systemd, and changes only DIR
#
# Images and volumes are in DIR. All containers end with COMMAND. Needs root.
set -eu

mkdir -p "$1/lib" "$1/cache"
dir=$(realpath "$1")
shift
cat >"$dir/containers.conf" <<-end
	[containers]
	cgroups = "disabled"
	default_ulimits = []
	[engine]
	runtime = "crun"
	cgroup_manager = "cgroupfs"
	events_logger = "file"
	[network]
	network_backend = "netavark"
	network_config_dir = "/run/networks"
end
export CONTAINERS_CONF="$dir/containers.conf" BUILDAH_ISOLATION=chroot
# shellcheck disable=SC2016 # For that shell.
exec unshare --mount --cgroup --pid --fork --kill-child --mount-proc sh -euc '
	mount -t tmpfs none /run
	mount -t tmpfs none /dev/shm
	mount -t cgroup2 none /sys/fs/cgroup
	mount --bind "$0/lib" /var/lib
	mount --bind "$0/cache" /var/cache
	exec catatonit -- "$@"' "$dir" "$@"
