#!/usr/bin/env bats

# Members and programs of a release that knows cluster version 6 beside ours: those of
# the commit RELEASE, or else of 0.3.0.

# shellcheck disable=SC2016 # The command's own shell expands them.

load moves
load ../../programs/restore

setup_file() {
	find_both "${RELEASE:-ab0cb360}"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

@test "version 6: a released cluster moves to this version and back under load" {
	there_and_back "$OLD" "$NEW"
}

@test "version 6: a cluster of this version moves to the released one and back" {
	there_and_back "$NEW" "$OLD"
}

@test "version 6: a cluster with a witness is upgraded, the witness last" {
	move_with_witness "$OLD" "$NEW" 1 2 3
}

@test "version 6: a cluster with a witness is downgraded, the witness last" {
	move_with_witness "$NEW" "$OLD" 1 2 3
}

@test "version 6: programs linked with the released library run with this one" {
	work_with_our_library
}

# Workers of both versions serve one group, which the programs in OTHER manage.
share_queue() { # MEMBER OTHER
	local bin pid workers=()
	PATH=$1:$PATH cluster_start 1
	"$1/raft-each" -g g -k jobs --drain -- true
	"$2/raft-each" -g g --pause
	seq 100 | raft-append -k jobs --print=none
	for bin; do
		"$bin/raft-each" -g g -k jobs --ttl=1h --tries=2 --backoff=100ms --drain -- \
			sh -c 'n=$(cat); echo "$n" >>tries; [ "$n" != 50 ]' 2>>said 3>&- &
		workers+=("$!")
	done
	wait_for awk '/is paused/ { n++ } END { exit n < 2 }' said
	[ ! -e tries ]
	"$2/raft-each" -g g --resume
	for pid in "${workers[@]}"; do
		wait "$pid"
	done
	sort -n tries | cmp - <(seq 100 | sed 50p)
	"$2/raft-each" -g g --retry
	[ "$("$1/raft-each" -g g -k jobs --drain -- cat)" = 50 ]
}

@test "version 6: workers of both versions share the queue of a released leader" {
	share_queue "$OLD" "$NEW"
}

@test "version 6: workers of both versions share the queue of our leader" {
	share_queue "$NEW" "$OLD"
}

@test "version 6: each version restores the backups of the other, and fencing goes on" {
	local bin
	start_counting 1
	count_and_forget
	raft-snapshot save -q -o backup
	for bin in "$OLD" "$NEW"; do
		PATH=$bin:$PATH restore_from backup
		"$OLD/raft-lock" db -- printenv RAFT_IF >>conditions
		"$NEW/raft-lock" db -- printenv RAFT_IF >>conditions
		[ "$(raft-append 0)" = 200 ]
		"$bin/raft-snapshot" save -q -o backup
	done
	sort -cnu -t = -k 2 conditions
}

@test "version 6: members of both versions refuse a name that either has revoked" {
	local bin id
	SAFE=1 cluster_start 2
	start_with "$OLD" 2
	for bin in "$OLD" "$NEW"; do
		# The authority does not know the certificate of its copy.
		rm -rf copy "$RAFT_TLS/ann"
		cp -r "$RAFT_TLS" copy
		raft-cert client -q copy ann
		raft-cert client -q "$RAFT_TLS" ann
		raft-dump --tls=copy/ann
		"$bin/raft-cert" revoke "$RAFT_TLS" ann
		for id in 1 2; do
			run -8 raft-dump --tls=copy/ann --stale -e "only=$(url_of "$id")"
		done
	done
}

@test "version 6: our deletions reach a released leader one at a time, each within the limit" {
	needs_strace
	PATH=$OLD:$PATH cluster_start 1
	seq -f 'k%g=v' 60 | raft-append -K= --print=none
	seq -f '{"type":"delete","key":"k%g","data":""}' 60 >in
	echo '{"key":"a","data":"1"}' >>in
	strace -qq -o /dev/null -e inject=sendto:delay_enter=100ms raft-append -J -t 5s <in >out
	[ "$(wc -l <out)" -eq 61 ]
	[ "$(raft-dump --latest --format=%k)" = a ]
}

@test "version 6: our leader performs the deletions of released programs" {
	cluster_start 1
	raft-append -K= a=1 b=2
	raft-append --delete -k a
	raft-dump -J -y data,delete >copy
	"$OLD/raft-append" -J <copy
	[ "$(raft-dump --latest --format=%k)" = b ]
}
