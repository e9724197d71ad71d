#!/bin/sh
# image.sh - build the example's image on a Debian that comes from no registry
#
# This is the only step that needs the network, for Debian's packages.
set -eu

base=localhost/debian:trixie
log=build/containers/image.log

if ! podman image exists $base; then
	mmdebstrap --quiet --variant=minbase --aptopt='Acquire::Languages "none"' \
		--dpkgopt=force-unsafe-io trixie build/containers/base.tar
	podman import --quiet build/containers/base.tar $base >/dev/null
	rm build/containers/base.tar
fi
podman build --pull-never --network=host --build-arg BASE=$base -t localhost/raftkit \
	-f cmd/files/share/doc/raftkit/examples/container/Containerfile . >$log 2>&1 || {
	tail -n 40 $log >&2
	exit 1
}
