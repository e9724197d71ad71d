#!/bin/sh
# features.sh - run one file of Patroni's feature tests on raftkit, and print TAP
#
# It works on a copy of the checkout in PATRONI_SOURCE, in network and process
# namespaces of its own, as the user nobody: PostgreSQL refuses to run as root.
# After a failure it keeps the copy, which has the logs.
set -eu

[ $# -eq 1 ] || {
	printf 'usage: features.sh FILE.feature\n' >&2
	exit 2
}
here=$(dirname "$0")
name=${1##*/}
work=$(mktemp -d -p /var/tmp) # TMPDIR is removed, also after a failure.

# That user may be unable to read the originals.
tar -c -C "$PATRONI_SOURCE" --exclude=.git . | tar -x -C "$work"
mkdir -p "$work/tmp" "$work/raftkit/bin" "$work/raftkit/lib"
[ -z "${PG_ROOT:-}" ] || cp -a "$PG_ROOT" "$work/raftkit/root"
cp "$RAFTKIT_BIN/raft-node" "$work/raftkit/bin"
cp "$RAFTKIT_BIN/../lib/libraftkit.so.0" "$work/raftkit/lib"
cp "$here/../../../cmd/files/share/raftkit/patroni/raftkit.py" "$work/patroni/dcs"
cp "$here/controller.py" "$work/raftkit"
printf '\n%s\n' 'import controller' \
	'RaftkitController = controller.register(AbstractDcsController)' \
	>>"$work/features/environment.py"
printf '\nraftkit: {hosts: "127.0.0.1:7400"}\n' |
	tee -a "$work/postgres0.yml" >"$work/ctl.yml"
chown -R nobody "$work"

# BUILD_NUMBER selects the longer timeouts that Patroni has for its own CI.
# shellcheck disable=SC2016,SC2046 # For that shell; a word for each variable.
if unshare --net --ipc --pid --fork --kill-child --mount-proc \
	env -i -C "$work" $(sh "$here/paths.sh" "${PG_ROOT:+$work/raftkit/root}") \
	HOME="$work" TMPDIR="$work/tmp" LANG=C.UTF-8 RAFT_CONFIG= DCS=raftkit \
	BUILD_NUMBER=1 PATRONICTL_CONFIG_FILE="$work/ctl.yml" /bin/sh -ec '
		export PATH="$HOME/raftkit/bin:$PG_BIN:/usr/bin:/usr/sbin:/bin:/sbin"
		export PYTHONPATH="$HOME/raftkit:$HOME:$PYTHONPATH"
		ip link set lo up
		setpriv --reuid=nobody --regid=nogroup --clear-groups \
			python3 -m behave --format=plain "features/$0"
		exit' "$name" >"$work/log" 2>&1; then
	grep -q '^0 scenarios passed' "$work/log" && skip=' # skip by Patroni' || skip=
	printf '1..1\nok 1 - %s%s\n' "$name" "$skip"
	grep -E '^[0-9]+ (scenario|step)s? passed' "$work/log" | sed 's/^/# /'
	rm -rf "$work"
else
	printf '1..1\nnot ok 1 - %s\n' "$name"
	printf '%s: see %s/log and %s/features/output\n' "$name" "$work" "$work" >&2
	grep -E -A 3 '\.\.\. failed|passed, ' "$work/log" >&2
	exit 1
fi
