#!/bin/sh
# raftkit-serve - run the member of this container's volume, with raft-node's OPTIONS
#
# With an empty volume it waits. If it exited, podman would restart it without a pause.
set -eu

volume=/var/lib/raftkit

trap 'exit 0' TERM INT
[ -e $volume/member.conf ] ||
	echo 'raftkit-serve: waiting: this volume has no member; see raftkit-containers(7)' >&2
until [ -e $volume/member.conf ]; do
	sleep 1
done
exec raft-node serve --config=$volume/member.conf --data-dir=$volume/data "$@"
