# loop.sh - for cuts.sh: a file system on a loop device, and cuts of its power
#
# Sourced: `drive`, `bin`, `seed`, `n` and `kind` are the caller's, and `dir`,
# with the mount in it, is made here and removed at the end.
# shellcheck shell=sh disable=SC2154

dir=$(mktemp -d "${TMPDIR:-/tmp}/crash-cuts-XXXXXX")
pid='' loop=''
clean() {
	if [ -n "$pid" ]; then
		kill -9 "$pid" 2>/dev/null || true
		wait "$pid" 2>/dev/null || true
	fi
	! mountpoint -q "$dir/mnt" || umount "$dir/mnt" || umount -l "$dir/mnt"
	[ -z "$loop" ] || losetup -d "$loop" || true
	rm -rf "$dir"
}
trap clean EXIT
trap 'exit 1' INT TERM
mkdir "$dir/mnt"

fail() {
	echo "not ok $n - power cuts on $kind: $1"
	sed 's/^/# /' "$dir/said"
	echo "# again: SEED=$seed sh $0"
	exit 1
}

# The work has got so far when the power is cut: anywhere, the disk is real.
cut_drive() {
	work=$(echo append rotate truncate snapshot install membership |
		cut -d ' ' -f $((seed % 6 + 1)))
	: >"$dir/acked"
	"$drive" run "$dir/mnt/data" "$work" "$seed" 60 >"$dir/acked" \
		2>"$dir/said" &
	pid=$!
	far=$((seed * 7 % 23))
	while [ "$(wc -l <"$dir/acked")" -le "$far" ] &&
		kill -0 "$pid" 2>/dev/null; do :; done
	again
	# A line for each step, and for the start before them.
	"$drive" check "$dir/mnt/data" "$work" "$seed" \
		$((sure - 1)) $(($(wc -l <"$dir/acked") - 1)) \
		2>"$dir/said" || fail "$work, seed $seed"
}

# Cut, end the process, and mount again. `sure` lines were acknowledged before
# the cut.
again() {
	sure=$("$drive" cut "$dir/mnt" <"$dir/acked")
	sure=$(head -c "$sure" "$dir/acked" | wc -l)
	kill -9 "$pid" 2>/dev/null || true
	wait "$pid" 2>/dev/null || true
	pid=
	umount "$dir/mnt"
	mount "$loop" "$dir/mnt"
}

serve() {
	rm -f "$dir/ready"
	mkfifo "$dir/ready"
	"$bin/raft-node" serve -D "$dir/mnt/node" --id=1 -l 127.0.0.1:0 -q \
		--ready-fd=3 3>"$dir/ready" 2>"$dir/said" &
	pid=$!
	url=$(head -n 1 "$dir/ready" | cut -d ' ' -f 2)
	[ -n "$url" ] || fail 'the member does not start'
}

cut_node() {
	serve
	seq "$seed"00000 "$seed"99999 | "$bin/raft-append" -w 8 -t 1s \
		--format='%d\n' -e "$url" >"$dir/acked" 2>"$dir/said" &
	client=$!
	sleep "0.$((seed % 4 + 1))"
	again
	wait "$client" || true # It cannot know that all is over.
	serve
	"$bin/raft-dump" --raw "$url" 2>"$dir/said" >"$dir/found" ||
		[ ! -s "$dir/acked" ] || fail 'the member cannot be read'
	if head -n "$sure" "$dir/acked" | grep -vxFf "$dir/found" >"$dir/said"; then
		fail 'acknowledged by a member, and lost'
	fi
	kill "$pid"
	wait "$pid" || true
	pid=
	"$bin/raft-dump" --check "$dir/mnt/node" >"$dir/said" 2>&1 ||
		fail 'the check of what is left'
	acknowledged=$((acknowledged + sure))
}
