#!/usr/bin/env bats

# What earlier versions did, and users may rely on: one test for each thing that
# a later change could easily break.

load ../../programs/helpers

# The status of a request.
status_of() { # CURL-OPTION...
	curl -sS -o /dev/null -w '%{http_code}' "$@"
}

@test "kept: JSON without data is one entry under most names of JSON Lines" {
	local type url text=$'{"event":"login"}\n{"event":"logout"}\n'
	cluster_start 1
	url=$RAFT_ENDPOINTS/v1/log
	for type in application/jsonl application/ndjson text/x-ndjson \
		application/x-jsonlines text/jsonl; do
		curl -sSf -o /dev/null -H "Content-Type: $type" \
			--data-binary "$text" "$url"
		raft-dump --raw -n 1 | cmp - <(printf %s "$text")
		curl -sSf -o /dev/null -H "Content-Type: $type" \
			--data-binary "$text" "$url?split=lines"
		[ "$(raft-dump --raw -n 1)" = '{"event":"logout"}' ]
		printf '{"data":"a"}\n{"data":"b"}\n' | curl -sSf -o /dev/null \
			-H "Content-Type: $type" --data-binary @- "$url"
		[ "$(raft-dump --raw -n 2 | xargs)" = 'a b' ]
	done
	[ "$(status_of -H 'Content-Type: application/x-ndjson' \
		--data-binary "$text" "$url")" = 400 ]
}

@test "kept: the library leaves the error alone if there is none" {
	local build=${RAFTKIT_BIN:-$BATS_TEST_DIRNAME/../../../build/plain/bin}/..
	cluster_start 1
	raft-append x
	raft-cluster kill all
	cat >"$BATS_TEST_TMPDIR/check.c" <<-'EOF'
		#include <fcntl.h>
		#include <raftkit.h>
		#include <stdio.h>
		int main(int argc, char **argv) // DIR NEW-DIR
		{
			struct rk_restore to = {.dir = argv[argc - 1], .id = 1,
				.cluster = "1=127.0.0.1:1"};
			struct rk_error err = {.text = "as before"};
			struct rk_checked checked;
			struct rk_saved *saved;
			int fd = open(argv[1], O_RDONLY);
			int rc = rk_check(argv[1], &checked, &err);
			printf("%d %d %s\n", rc, err.code, err.text);
			rc = rk_saved_open(fd, argv[1], &saved, &err);
			printf("%d %d %s\n", rc, err.code, err.text);
			rc = rk_restore(saved, &to, &err);
			printf("%d %d %s\n", rc, err.code, err.text);
			return 0;
		}
	EOF
	sh -ec "${RAFTKIT_CC:-cc} -o '$BATS_TEST_TMPDIR/check' \
		'$BATS_TEST_TMPDIR/check.c' -I'$BATS_TEST_DIRNAME/../../../lib/include' \
		-L'$build/lib' -Xlinker -rpath='$build/lib' -lraftkit"
	"$BATS_TEST_TMPDIR/check" "$RAFT_CLUSTER_DIR/1" "$BATS_TEST_TMPDIR/new" |
		cmp - <(yes '0 0 as before' | head -n 3)
}

@test "kept: raft-append -J ignores a key that is null or reserved" {
	local key
	cluster_start 1
	for key in null '"@x"'; do
		run -0 --separate-stderr raft-append -J <<<"{\"data\":\"q\",\"key\":$key}"
		[[ $output == '{"index":'* ]]
		[ "${#stderr_lines[@]}" = 1 ]
		[[ $stderr == 'raft-append: a key is ignored: '* ]]
	done
	run -0 --separate-stderr raft-append -J --print=none <<-'EOF'
		{"data":"a","key":"@x"}
		{"data":"b","key":"good"}
		{"data":"c"}
		{"data":"d","key":null}
	EOF
	[ "${#stderr_lines[@]}" = 1 ]
	[ "$(raft-dump --raw | xargs)" = 'q q a b c d' ]
	[ "$(raft-dump --latest --format='%k %d\n')" = 'good b' ]
}

@test "kept: who follows the log stays with a member that has lost its leader" {
	cluster_start 3 --election-timeout-min=2s --election-timeout-max=2500ms
	cd "$BATS_TEST_TMPDIR"
	raft-append --print=none before
	raft-status --wait=healthy
	curl -sSN -m 120 "$(url_of 1)/v1/log?from=1&follow=1" >log 3>&- &
	reader=$!
	# It would be sent away when this one is.
	curl -sSN -m 120 -H 'Raft-Wait-Ms: 1000' \
		"$(url_of 1)/v1/log?from=1&follow=1" >sent-away 3>&- &
	wait_for grep -q before log
	wait_for grep -q before sent-away
	raft-cluster kill 2
	raft-cluster kill 3
	wait "$!" || [ "$?" -eq 18 ]
	raft-cluster restart 2
	raft-append --print=none after
	wait_for grep -q after log
	kill "$reader"
	[ "$(jq -r '.data // empty' log | xargs)" = 'before after' ]
}

@test "kept: the columns of raft-status stay in their order" {
	local names='ID ROLE ADDR TERM LAST COMMIT APPLIED LAG STREAM SNAPSHOT CONTACT'
	cluster_start 1
	run_census 0 raft-status
	[ "$(xargs <<<"${lines[0]}")" = "$names ERROR" ]
	run_census 0 raft-status -v
	[ "$(xargs <<<"${lines[0]}")" = \
		"$names INFLIGHT FAILED FIRST USED FREE LASTS ERROR" ]
}
