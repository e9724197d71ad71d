#!/usr/bin/env bats
#
# Members and clients on ARM, under qemu-user, with those of this machine.

load ../../programs/helpers

read -ra ARCHS <<<"${ARCHES:-armhf arm64}"
export BUILD=$BATS_TEST_DIRNAME/../../../build

# raft-cluster starts member N as the architecture in the file arch.N; without one, as
# this machine's. Under qemu-user, a member cannot ask who connects over loopback.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir bin
	cat >bin/raft-node <<-END
		#!/bin/sh
		arch=\$(cat "$PWD/arch.\${4#--id=}" 2>/dev/null) ||
			exec '$(command -v raft-node)' "\$@"
		case "\$*" in
		*--tls=*) set -- "\$@" --require-tls ;;
		*) set -- "\$@" --insecure ;;
		esac
		exec "\$BUILD/\$arch/qemu/raft-node" "\$@"
	END
	chmod +x bin/raft-node
	# It runs the raft-node beside it.
	cp "$(command -v raft-cluster)" bin/
	PATH=$PWD/bin:$PATH
}

on() { # ARCH PROGRAM [ARG...]
	"$BUILD/$1/qemu/$2" "${@:3}"
}

is_emulated() { # ID
	[[ $(readlink "/proc/$(<"$RAFT_CLUSTER_DIR/$1.pid")/exe") == */qemu-* ]]
}

# Lines of many lengths, with bytes that are negative as a signed char, and with some
# that JSON escapes.
lines() { # NAME COUNT
	local i
	for ((i = 0; i < $2; i++)); do
		printf '%s %*d \303\244 "\\\t\n%s \377\200 %d\n' "$1" $((i % 90)) "$i" "$1" "$i"
	done
}

@test "arm: each architecture leads the others, with TLS, and all reads agree" {
	local id arch
	echo "${ARCHS[0]}" >arch.2
	echo "${ARCHS[-1]}" >arch.3
	SAFE=1 cluster_start 3 "$STEADY"
	is_emulated 2
	is_emulated 3
	for id in 1 2 3; do
		lead_by "$id"
		for arch in "${ARCHS[@]}"; do
			lines "$id $arch" 100 | tee -a sent | on "$arch" raft-append --print=none
		done
		raft-cluster kill "$id"
		echo "without $id" | tee -a sent | raft-append --print=none
		raft-cluster restart "$id"
	done
	down_with sent
	for arch in "${ARCHS[@]}"; do
		for id in 1 2 3; do
			on "$arch" raft-dump --verify "$RAFT_CLUSTER_DIR/$id"
			on "$arch" raft-dump --raw "$RAFT_CLUSTER_DIR/$id" | cmp - sent
		done
	done
}

@test "arm: a directory and a snapshot move between architectures" {
	local arch
	cluster_start 1
	for arch in "${ARCHS[@]}"; do
		lines "before $arch" 100 | tee -a sent | raft-append --print=none
		raft-snapshot save -q -o native.snap
		on "$arch" raft-snapshot inspect --verify native.snap
		raft-cluster kill 1
		echo "$arch" >arch.1
		raft-cluster restart 1
		is_emulated 1
		lines "on $arch" 100 | tee -a sent | raft-append --print=none
		on "$arch" raft-snapshot save -q -o "$arch.snap"
		raft-snapshot inspect --verify "$arch.snap"
		raft-cluster kill 1
		rm arch.1 native.snap
		raft-cluster restart 1
		raft-dump --raw | cmp - sent
	done
	raft-cluster down
	raft-dump --verify "$RAFT_CLUSTER_DIR/1"
}

@test "arm: offsets in the history pass 4 GiB, in a transfer and when forgetting" {
	local id members first
	cluster_start 3 --trailing-entries=0
	seq 10 | raft-append --print=none
	raft-forget --yes --before=5
	raft-snapshot save -q -o small.snap
	raft-dump --raw >sent
	raft-cluster kill all
	python3 "$BATS_TEST_DIRNAME/shift.py" $((2 ** 32 - 5000)) <small.snap >large.snap
	members=$(tr ' ' = <"$RAFT_CLUSTER_DIR/members" | paste -sd ,)
	for id in 1 2 3; do
		rm -r "${RAFT_CLUSTER_DIR:?}/$id"
		on "${ARCHS[0]}" raft-snapshot restore large.snap \
			-D "$RAFT_CLUSTER_DIR/$id" --id="$id" --members="$members"
	done
	echo "${ARCHS[0]}" | tee arch.2 >arch.3
	raft-cluster restart all
	is_emulated 2
	lines kept 100 | tee -a sent | raft-append --print=none
	wait_for members_hold sent
	raft-cluster kill 3
	lines forgotten 100 | raft-append --print=none
	first=$(raft-append first)
	{ echo first; lines last 100; } >sent
	tail -n +2 sent | raft-append --print=none
	raft-forget --yes --before="$first"
	wait_for compacted_by 1 "$first"
	wait_for compacted_by 2 "$first"
	raft-cluster restart 3
	down_with sent
	grep -qE '"offset":4295[0-9]{6},' "$RAFT_CLUSTER_DIR"/3/snapshot/*.json
	for id in 1 2 3; do
		on "${ARCHS[0]}" raft-dump --verify "$RAFT_CLUSTER_DIR/$id"
	done
}

@test "arm: certificates that were made there are valid here" {
	local arch
	for arch in "${ARCHS[@]}"; do
		on "$arch" raft-cert new -q "$arch"
		openssl verify -CAfile "$arch/ca.pem" "$arch/cert.pem"
		openssl x509 -in "$arch/ca.pem" -checkend $((365 * 86400))
	done
}

@test "arm: a time limit may have more milliseconds than a long of 32 bits" {
	local arch
	cluster_start 1
	for arch in "${ARCHS[@]}"; do
		on "$arch" raft-append -t 30d "$arch"
		[ "$(on "$arch" raft-dump -t 30d --raw -n 1)" = "$arch" ]
	done
}

@test "arm: a witness there keeps what a data member lacks, and passes it on" {
	local arch exports
	for arch in "${ARCHS[@]}"; do
		RAFT_CLUSTER_DIR=$PWD/$arch
		echo "$arch" >arch.3
		exports=$(raft-cluster up --witness)
		eval "$exports"
		lines both 100 | tee sent | raft-append --print=none
		raft-cluster kill 2
		lines 'without 2' 100 | tee -a sent | raft-append --print=none
		# Only the witness has the newest entries, and only on its disk.
		raft-cluster kill all
		raft-cluster restart 2
		raft-cluster restart 3
		is_emulated 3
		lines 'without 1' 100 | tee -a sent | raft-append --print=none
		raft-dump --raw | cmp - sent
		raft-cluster down
	done
}
