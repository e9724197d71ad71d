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

@test "mixed: a new worker waits for the members' upgrade, and says so once" {
	local id workers=()
	PATH=$OLD:$PATH SAFE=1 cluster_start 3
	raft-cert -q client "$RAFT_TLS" web --scope=append
	"$OLD/raft-append" -k jobs one
	raft-each -g admin -k jobs --drain --newline -- cat >>ran 2>admin.said 3>&- &
	workers+=("$!")
	raft-each --tls="$RAFT_TLS/web" -g web -k jobs --drain --newline -- cat >>ran 2>web.said 3>&- &
	workers+=("$!")
	wait_for grep -E 'member [123].* is too old for this worker; waiting' admin.said
	wait_for grep -E 'member at .*[0-9], or its leader, is too old for this worker; waiting' web.said
	sleep 2.5
	[ "$(cat admin.said web.said | grep -c waiting)" -eq 2 ]
	for id in 1 2 3; do
		[ ! -s ran ]
		start_with "$NEW" "$id"
	done
	wait "${workers[0]}"
	wait "${workers[1]}"
	cat admin.said web.said
	[ "$(xargs <ran)" = 'one one' ]
}

@test "mixed: the check names the member that keeps a queue's workers out" {
	PATH=$OLD:$PATH cluster_start 3
	"$OLD/raft-each" -g g -k jobs --drain -- true
	raft-append -k jobs one
	ln -s 0m ahead
	skewed "$PWD/ahead" start_with "$NEW" 1
	skewed "$PWD/ahead" start_with "$NEW" 2
	raft-member transfer 1
	wait_for reply_holds "$(url_of 1)/v1/work" '.queues[0] | .left == 1 and .problems == []'
	ln -sfn 21m ahead
	wait_for reply_holds "$(url_of 2)/v1/work" \
		'.queues[0].problems[0] | .kind == "blocked" and (.text | endswith("member 3 is upgraded"))'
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

@test "mixed: nothing is erased beside a released member, which then refuses the new format" {
	local index id
	cluster_start 3
	index=$(raft-append secret)
	start_with "$OLD" 2
	for id in 1 2; do
		lead_by "$id"
		run -7 raft-forget --yes --erase "$index"
		[[ $output == *'member 2 has an older version'*'upgrade it first'* ]]
	done
	[ "$(raft-dump --raw)" = secret ]
	start_with "$NEW" 2
	raft-cluster kill 3
	repeat_after 6,7 raft-forget --yes --erase "$index"
	raft-snapshot save -q -o backup
	run -9 "$OLD/raft-snapshot" restore backup -D restored --id=1 --members=1=127.0.0.1:1
	[[ $output == *'format 4; this program reads'* ]]
	run -9 "$OLD/raft-dump" backup
	[[ $output == *'format 4; this program reads'* ]]

	# This member has missed the erasure.
	PATH=$OLD:$PATH raft-cluster restart 3
	wait_for grep -q 'member 3 runs raftkit 0.10.0' "$RAFT_CLUSTER_DIR"/[12].trace
	start_with "$NEW" 3
	wait_for fails grep -rqa secret "$RAFT_CLUSTER_DIR"/[123]
	raft-cluster down
	for id in 1 2 3; do
		run -9 "$OLD/raft-node" serve -D "$RAFT_CLUSTER_DIR/$id" --id="$id" -l 127.0.0.1:0
		[[ $output == *'format 4; this program reads'* ]]
		raft-dump --check "$RAFT_CLUSTER_DIR/$id"
	done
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

@test "mixed: raft-forget spares jobs if the program or the leader is released" {
	local job last
	PATH=$OLD:$PATH cluster_start 1
	"$OLD/raft-each" -g g -k jobs --drain -- true
	raft-append --print=none early
	job=$(raft-append -k jobs a b | sed -n 1p)
	last=$(raft-append last)
	run -7 raft-forget --yes --before="$last"
	[[ $output == *"the first one is $job"* && $output == *"the group g is at entry $job"* ]]
	run -7 raft-forget --yes --before="$last"
	start_with "$NEW" 1
	run -7 "$OLD/raft-forget" --yes --before="$last"
	[ "$(raft-dump -q -k jobs --raw | xargs)" = 'a b' ]
	"$OLD/raft-forget" --yes --force --before="$last"
	run -3 raft-each -g g -k jobs --drain -- true
}

@test "mixed: the record of the rules begins at the upgrade, and outlasts a released leader" {
	local seen
	PATH=$OLD:$PATH cluster_start 1 '--keep=audit/main=forever --keep=audit/*=forever,1GiB'
	seen=$(raft-append -k audit/main seen)
	raft-append --print=none -k audit/other gone newest
	raft-forget --yes --before="$(raft-append last)"
	start_with "$NEW" 1
	wait_for curl -fsS "$(url_of 1)/v1/keys/@keep"
	start_with "$OLD" 1
	"$OLD/raft-forget" --yes --before="$(raft-append last)"
	echo '--keep=audit/*=forever' >"$RAFT_CLUSTER_DIR/options"
	start_with "$NEW" 1
	run -3 raft-dump -k 'audit/*' -i $((seen + 1)):
	run -3 "$OLD/raft-dump" -k 'audit/*' -i $((seen + 1)):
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
	raft-lock --slots=2 --until-back a true
	run -124 "$OLD/raft-lock" --no-wait a true
}

@test "mixed: reboot locks of both versions exclude each other, also on one host" {
	cluster_start 1
	run -124 "$OLD/raft-lock" --until-back a -- \
		env -u RAFT_IF raft-lock --no-wait --slots=2 --until-back a true
	raft-lock --break="$(uname -n)" a
	raft-lock --until-back=forever a true
	run -124 "$OLD/raft-lock" --no-wait a true
	run -0 "$OLD/raft-lock" --release a
	[[ $output == *'has not rebooted'* ]]
}
