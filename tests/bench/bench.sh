#!/bin/sh
# bench.sh - measure ROWS of rows.txt, ROUNDS times in turns; print a table
#
# Each sample is a JSON line of build/bench.ndjson. A row that is measured has
# a cluster of its own, below $TMPDIR. With OLD, a directory of programs, each
# row is also measured as old-ROW, with the raft-node from there.
set -euf

here=$(dirname "$0")
rows=$here/rows.txt
bin=${RAFTKIT_BIN:-$PWD/build/plain/bin}
out=${OUT:-build/bench.ndjson}
PATH=$bin:$PATH
LENGTH=${LENGTH:-5s}
tests=${RAFTKIT_TESTS:-$PWD/build/plain/tests}
delay=$tests/bench-delay
idle_client=$tests/bench-idle
threads_client=$tests/bench-threads
metered=$tests/metered.so
etcd_client=$tests/bench-etcd
libraft_client=$tests/bench-libraft
nats_client=$tests/bench-nats
TMPDIR=${TMPDIR:-/var/tmp}
export PATH LENGTH TMPDIR delay idle_client threads_client metered
export etcd_client libraft_client nats_client
# The settings and sockets of this host are for its real cluster.
export RAFT_CONFIG='' RAFT_SOCKET_DIR='' RAFT_TLS='' RAFT_CLUSTER='' RAFT_TOKEN_FILE=''

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

if [ "${OLD:-}" ]; then
	[ -x "$OLD/raft-node" ] || {
		printf 'bench: OLD=%s: no raft-node there\n' "$OLD" >&2
		exit 2
	}
	# Only the members are old; all clients are those of this tree, but
	# for the commands of loop.sh, pipe.sh, short.sh and work.sh.
	mkdir "$work/old"
	ln -s "$(realpath "$OLD/raft-node")" "$work/old/raft-node"
fi

measure() { # ROW MEMBERS OPTIONS PART [ARG...]
	row=$1 members=$2 options=$3 safe=
	shift 3
	case $options in
	-) options= ;;
	*--require-tls*) safe=-s ;;
	esac
	printf 'round %s: %s\n' "$round" "$row" >&2
	export row round
	if [ "$members" -eq 0 ]; then
		sh "$here/row.sh" "$work" "$@"
	else
		raft-cluster run $safe -n "$members" -d "$work/c" \
			-o "$options" -- sh "$here/row.sh" "$work" "$@"
	fi >>"$out"
	rm -rf "$work/c"
}

measure_old() ( # As measure.
	name=$1
	shift
	case $name in
	etcd* | libraft* | nats* | pg* | valkey*) return ;;
	cpu) return ;; # It takes turns with the old programs by itself.
	esac
	[ "${OLD:-}" ] || return 0
	PATH=$work/old:$PATH
	measure "old-$name" "$@"
)

# All that come before the large ones.
all=$(sed -n '/^# Only when/q; /^[0-9a-z]/p' "$rows" | awk '{ print $1 }')
: >"$out"
for round in $(seq "${ROUNDS:-5}"); do
	for name in ${ROWS:-$all}; do
		what=$(grep "^$name " "$rows") || {
			printf 'bench: %s: no such row; see %s\n' \
				"$name" "$rows" >&2
			exit 2
		}
		# shellcheck disable=SC2086 # Words.
		set -- $what
		# Old and new take turns at being first.
		[ $((round % 2)) -eq 0 ] || measure_old "$@"
		measure "$@"
		[ $((round % 2)) -eq 1 ] || measure_old "$@"
	done
done
jq -rsf "$here/table.jq" "$out"
