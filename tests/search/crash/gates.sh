#!/bin/sh
# gates.sh - a sync that fails once and then never again, on a real disk
#
# ext4 on a loop device over a file in a tmpfs that is too small: what is
# written finds no space when it is synced, the sync fails, and the next one
# succeeds with the data gone. A member must end at once, and its next start
# must have all that it acknowledged.
set -eu

if [ -z "${CRASH_ALONE:-}" ] && unshare -m true 2>/dev/null; then
	CRASH_ALONE=1 exec unshare -m sh "$0"
fi
bin=${RAFTKIT_BIN:-build/plain/bin}
dir=$(mktemp -d "${TMPDIR:-/tmp}/crash-gates-XXXXXX")
pid='' loop=''
clean() {
	if [ -n "$pid" ]; then
		kill -9 "$pid" 2>/dev/null || true
		wait "$pid" 2>/dev/null || true
	fi
	umount "$dir/mnt" 2>/dev/null || true
	[ -z "$loop" ] || losetup -d "$loop" || true
	umount "$dir/small" 2>/dev/null || true
	rm -rf "$dir"
}
trap clean EXIT
trap 'exit 1' INT TERM
name='a sync that failed ends the member, and nothing acknowledged is lost'
mkdir "$dir/mnt" "$dir/small"

end() { # LINE
	echo "$1"
	[ ! -s "$dir/said" ] || sed 's/^/# /' "$dir/said"
	echo '1..1'
	case $1 in ok*) exit 0 ;; esac
	exit 1
}

make_disk() {
	mount -t tmpfs -o size=24m tmpfs "$dir/small" &&
		truncate -s 200M "$dir/small/disk" &&
		mkfs.ext4 -q -F "$dir/small/disk" &&
		loop=$(losetup -f --show "$dir/small/disk") &&
		mount "$loop" "$dir/mnt"
}
make_disk 2>/dev/null ||
	end "ok 1 - $name # SKIP no root, no loop devices or no mkfs.ext4"

serve() {
	rm -f "$dir/ready"
	mkfifo "$dir/ready"
	"$bin/raft-node" serve -D "$dir/mnt/node" --id=1 -l 127.0.0.1:0 -q \
		--ready-fd=3 3>"$dir/ready" 2>"$dir/said" &
	pid=$!
	url=$(head -n 1 "$dir/ready" | cut -d ' ' -f 2)
}

serve
head -c 60000000 /dev/urandom | base64 -w 1000 |
	"$bin/raft-append" -w 64 -t 3s --format='%d\n' -e "$url" \
		>"$dir/acked" 2>/dev/null || true
rc=0
wait "$pid" || rc=$?
pid=''
[ "$rc" -eq 1 ] || end "not ok 1 - $name: it ended with $rc, not 1"
[ -s "$dir/acked" ] || end "not ok 1 - $name: it never acknowledged anything"

# There is space again, and the cache is of no help.
umount "$dir/mnt"
mount -o remount,size=400m "$dir/small"
mount "$loop" "$dir/mnt"
serve
[ -n "$url" ] || end "not ok 1 - $name: the next start"
"$bin/raft-dump" --raw "$url" 2>"$dir/said" >"$dir/found"
head -n "$(wc -l <"$dir/acked")" "$dir/found" | cmp - "$dir/acked" \
	>"$dir/said" 2>&1 || end "not ok 1 - $name: lost"
echo "ok 1 - $name"
echo '1..1'
printf '# tally {"kind":"crash-gates","seconds":0,"failures":0,"counts":'
printf '{"acknowledged":%d,"lost":0},"faults":{"sync_fails_real":1}}\n' \
	"$(wc -l <"$dir/acked")"
