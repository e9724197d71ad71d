#!/usr/bin/env bats

# Members and programs of the last release beside ours.

# shellcheck disable=SC2016 # The command's own shell expands them.

load moves
load ../../programs/restore

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

@test "mixed: a released cluster moves to this version and back under load" {
	there_and_back "$OLD" "$NEW"
}

# No client may wait longer than it does by default, lose its lock, or run a job twice.
@test "mixed: a released cluster is upgraded one host at a time without an outage" {
	local id=0 holder worker ended=0
	PATH=$OLD:$PATH SAFE=1 cluster_start 3
	"$OLD/raft-each" -g g -k jobs --drain -- true
	unset RAFT_TIMEOUT
	"$OLD/raft-lock" held -- sh -c 'touch locked; until [ -e enough ]; do sleep 0.1; done' 3>&- &
	holder=$!
	"$OLD/raft-each" -g g -k jobs --newline -- cat >ran 3>&- &
	worker=$!
	until [ -e enough ]; do
		id=$((id + 1))
		echo "$id" | tee -a sent | "$OLD/raft-append" -k jobs --print=none || exit
	done 3>&- &
	appender=$!
	wait_for test -e locked -a -s ran
	for id in 1 2 3; do
		# As in the package's upgrade, the member gets SIGTERM, and hands over if it leads.
		start_with "$NEW" "$id"
		wait_for grep -qx "$(($(wc -l <sent) + 10))" ran
	done
	touch enough
	wait "$appender"
	wait "$holder"
	wait_for cmp sent ran
	kill "$worker"
	wait "$worker" || ended=$?
	[ "$ended" -eq 143 ]
	raft-dump --raw -k jobs | cmp - sent
}

@test "mixed: a cluster of this version moves to the released one and back" {
	there_and_back "$NEW" "$OLD"
}

@test "mixed: a cluster with a witness is upgraded, the witness last" {
	move_with_witness "$OLD" "$NEW" 1 2 3
}

@test "mixed: a cluster with a witness is downgraded, the witness last" {
	move_with_witness "$NEW" "$OLD" 1 2 3
}

@test "mixed: each version erases beside the other, and reads the other's files" {
	local index id
	cluster_start 3 "$STEADY"
	start_with "$OLD" 2
	for id in 1 2; do
		lead_by "$id"
		index=$(raft-append secret)
		raft-forget --yes --erase "$index"
		wait_for fails grep -rqa secret "$RAFT_CLUSTER_DIR"/[123]
	done
	raft-snapshot save -q -o backup
	"$OLD/raft-snapshot" restore backup -D restored --id=1 --members=1=127.0.0.1:1
	raft-cluster down
	"$OLD/raft-dump" --check "$RAFT_CLUSTER_DIR/1"
	raft-dump --check "$RAFT_CLUSTER_DIR/2"
}

@test "mixed: programs linked with the released library run with this one" {
	work_with_our_library
}

@test "mixed: each version restores the backups of the other, and fencing goes on" {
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

@test "mixed: members of both versions refuse a name that either has revoked" {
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

@test "mixed: our leader performs the deletions of released programs" {
	cluster_start 1
	raft-append -K= a=1 b=2
	raft-append --delete -k a
	raft-dump -J -y data,delete >copy
	"$OLD/raft-append" -J <copy
	[ "$(raft-dump --latest --format=%k)" = b ]
}

@test "mixed: our worker takes over the job of a released one" {
	local job='cat >>out; kill -9 "$WORKER"; sleep 1000' bin
	cluster_start 1
	raft-append -k jobs 1
	for bin in "$OLD" "$NEW"; do
		run -137 sh -c 'WORKER=$$ exec "$@"' sh "$bin/raft-each" -g g -k jobs --ttl=3s -- sh -c "$job"
	done
	raft-each -g g -k jobs --drain -- sh -c 'cat >>out'
	[ "$(cat out)" = 111 ]
}

@test "mixed: a released raft-lock holds the first slot, and waits for it" {
	cluster_start 1
	run -0 "$OLD/raft-lock" a -- env -u RAFT_IF raft-lock --slots=2 a -- printenv RAFT_IF
	[[ $output == @lock/a/@2=* ]]
	raft-lock --slots=2 --until-back=1h a true
	run -124 "$OLD/raft-lock" --no-wait a true
}

@test "mixed: reboot locks of both versions exclude each other, also on one host" {
	cluster_start 1
	run -124 "$OLD/raft-lock" --until-back=1h a -- \
		env -u RAFT_IF raft-lock --no-wait --slots=2 --until-back=1h a true
	raft-lock --break="$(uname -n)" a
	raft-lock --until-back=forever a true
	run -124 "$OLD/raft-lock" --no-wait a true
	run -0 "$OLD/raft-lock" --release a
	[[ $output == *'has not rebooted'* ]]
}
