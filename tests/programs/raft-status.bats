#!/usr/bin/env bats

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "${site-}" ] || kill "$site"
	cluster_stop
}

leader_is_not() { # URL
	local leader
	leader=$(raft-status --leader) && [ "$leader" != "$1" ]
}

@test "raft-status: --help goes to standard output and shows examples" {
	run -0 --separate-stderr raft-status --help
	[[ $output == *Examples:* ]]
	[ -z "$stderr" ]
}

@test "raft-status: wrong usage exits 2" {
	run -2 --separate-stderr raft-status --is-leder
	[[ ${stderr_lines[0]} == *"did you mean --is-leader?" ]]
	run -2 raft-status --wait=sometime
	run -2 raft-status --wait=members=none
	run -2 raft-status extra
}

@test "raft-status: nobody listening exits 4" {
	url=127.0.0.1:$(free_port)
	run -4 --separate-stderr raft-status -e "$url"
	[ -z "$output" ]
	[ "${stderr_lines[0]}" = \
		"raft-status: cannot reach $url: connection refused" ]
	run -4 raft-status --is-leader -e "$url"
	run -2 raft-status --check -e "$url"
	[ "$output" = "RAFT CRITICAL - cannot reach $url: connection refused" ]
	run -4 raft-status --wait=leader -t 200ms -e "$url"
}

@test "raft-status: --check exits 3 if it cannot check" {
	run -3 raft-status --check --no-such-option
	run -3 raft-status -t soon --check
	run -3 raft-status --check -e https://127.0.0.1:1
	RAFT_TIMEOUT=soon run_census 3 raft-status --check
	cluster_start 1
	run_census 3 raft-status --check --cluster=0123456789abcdef
	[[ $output == "RAFT UNKNOWN - "* ]]
	run -3 sh -c 'raft-status --check >/dev/full'
}

@test "raft-status: --check exits 0 for head_warning, and 3 if too few voters answer" {
	cluster_start 1
	wait_for raft-status
	status_at 1 >real
	raft-cluster kill 1
	mkdir v1
	jq -c '.head_warning = "heads wait"' real >v1/status
	python3 -m http.server -b 127.0.0.1 "$(url_of 1 | cut -d : -f 3)" >site.trace 2>&1 3>&- &
	site=$!
	wait_for curl -sSf "$(url_of 1)/v1/status"
	run_census 0 raft-status --check
	[[ $output == 'RAFT OK - healthy: member 1: heads wait;'* ]]

	jq -c '.role = "follower" | .leader = 2 | .voters = [1, 2] |
		.addresses["2"] = "http://127.0.0.1:1"' real >v1/status
	run_census 3 raft-status --check
	[[ $output == 'RAFT UNKNOWN - cannot tell whether there is a quorum'* ]]
}

@test "raft-status: --watch ends when its output cannot be written" {
	cluster_start 1
	run -1 --separate-stderr timeout 60 sh -c 'raft-status -w100ms >/dev/full'
	[[ $stderr == *"No space left on device" ]]
}

# Whether raft-status with these OPTIONS finds both followers up to date; what it
# said is in the file status.
follow_closely() { # [OPTION...]
	raft-status "$@" >status && [ "$(grep -c ' line-rate ' status)" -eq 2 ]
}

@test "raft-status: a healthy cluster exits 0, a row for each member" {
	cluster_start 3 "$STEADY"
	raft-append --print=none a b c
	wait_for follow_closely
	run_census 0 raft-status
	[ -z "$stderr" ]
	[ "${#lines[@]}" -eq 5 ]
	[ "$(awk '{ $1 = $1; print; exit }' <<<"$output")" = "ID ROLE ADDR \
TERM LAST COMMIT APPLIED LAG STREAM SNAPSHOT CONTACT ERROR" ]
	[[ ${lines[4]} == "healthy: leader "*", 3 of 3 members up" ]]
	[ "$(grep -c ' leader  ' <<<"$output")" -eq 1 ]
	[ "$(grep -c ' line-rate ' <<<"$output")" -eq 2 ]
	run_census 0 raft-status --check
	[[ $output == "RAFT OK - "* ]]
	run_census 0 raft-status --plugin
	[[ $output == "RAFT OK - "* ]]
	run -3 raft-status --plugin --nothing
	# Numbers end where their heading ends, as in all tables.
	run_census 0 raft-status
	head=${lines[0]%% STREAM*}
	[[ ${lines[1]:0:${#head}} =~ [0-9]\ +[-0-9]$ ]]
}

@test "raft-status: one endpoint is enough to see all members" {
	cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	run_census 0 raft-status -J -e "$(url_of 2)"
	[ "$(jq -r .id <<<"$output" | paste -sd ' ')" = '1 2 3' ]
	holds -s 'all(.reachable and .voter and .status.id == .id)' <<<"$output"
}

@test "raft-status: a member that is down makes it degraded, exits 1" {
	cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	raft-cluster kill follower
	run_census 1 raft-status
	[ "${#lines[@]}" -eq 5 ]
	[ "$(grep -c 'connection refused$' <<<"$output")" -eq 1 ]
	[[ ${lines[4]} == "degraded: member "*": connection refused; "* ]]
	grep ' down .*connection refused$' <<<"$output"
	raft-member list | grep ' down .*connection refused$'
	run_census 1 raft-status --check
	[[ $output == "RAFT WARNING - "* ]]
	run -5 --separate-stderr raft-status --wait=healthy -t 2s
	[[ $stderr == "raft-status: timed out waiting for healthy; the cluster is degraded: "* ]]
	raft-status --wait-for=leader --wait-timeout=1m
	run -5 raft-status --wait=members=3 -t 2s
}

@test "raft-status: no quorum exits 5, rows all the same" {
	cluster_start 3
	raft-cluster kill follower
	raft-cluster kill follower
	wait_for sh -c 'raft-status | grep "^no-quorum: no leader"'
	run_census 5 raft-status
	[ "${#lines[@]}" -eq 5 ]
	[[ ${lines[4]} == *"1 of 3 members up" ]]
	run_census 2 raft-status --check
	[[ $output == "RAFT CRITICAL - "* ]]
	run -5 --separate-stderr raft-status --leader -t 2s
	[ -z "$output" ]
}

@test "raft-status: --leader and --is-leader agree" {
	cluster_start 3 "$STEADY"
	leader=$(raft-status --leader)
	curl -fsS "$leader/leaderz"
	run -0 raft-status --is-leader -e "$leader"
	[ -z "$output" ]
	for id in 1 2 3; do
		[ "$(url_of "$id")" != "$leader" ] || continue
		run -1 raft-status --is-leader -e "$(url_of "$id")"
		[ -z "$output" ]
	done
}

@test "raft-status: --wait=leader waits for an election" {
	cluster_start 3
	old=$(raft-status --leader)
	raft-cluster kill leader
	wait_for leader_is_not "$old"
	raft-append --print=none after
}

@test "raft-status: --wait=applied waits for an index" {
	cluster_start 1
	index=$(raft-append one)
	raft-status --wait=applied="$index"
	run -5 raft-status --wait=applied=$((index + 1)) -t 2s
	raft-status --wait=applied=$((index + 1)) &
	raft-append --print=none two
	wait $!
}

@test "raft-status: a wrong cluster exits 8" {
	cluster_start 1
	run_census 8 raft-status --cluster=0123456789abcdef
	[ -z "$output" ]
	run -8 raft-status --cluster=0123456789abcdef --wait=leader
}

@test "raft-status: an endpoint of another cluster is shown as such" {
	local other
	cluster_start 3 "$STEADY"
	raft-status --wait=healthy
	other=127.0.0.1:$(free_port)
	raft-node serve -D other --id=1 -l "$other" --new-cluster 2>trace 3>&- &
	echo "$!" >pid
	wait_for raft-status -e "$other" --wait=leader
	run_census 1 raft-status -e "$RAFT_ENDPOINTS,$other"
	[[ $output == *"degraded: $other: belongs to cluster "*", 3 of 3 members up" ]]
	[ "$(grep -c "^-  .* $other .* belongs to cluster" <<<"$output")" = 1 ]
	# So it is by a client that knows its cluster.
	run_census 1 raft-status -e "$RAFT_ENDPOINTS,$other" \
		--cluster="$(field_of 1 cluster)"
	[[ $output == *"degraded: $other: "* ]]
	run_census 0 raft-member list -e "$RAFT_ENDPOINTS,$other"
	[ "${#lines[@]}" -eq 5 ]
	kill "$(cat pid)"
	wait "$(cat pid)" || true
}

@test "raft-status: -w goes on" {
	cluster_start 1
	raft-status -w200ms >out 3>&- &
	wait_for grep -q ' commits/s' out
	goes_on() { # COUNT
		[ "$(grep -c '^ID ' out)" -ge "$1" ]
	}
	wait_for goes_on 3
	kill "$!"
}

@test "raft-status: -v shows what is under way and what failed" {
	cluster_start 3 "$STEADY"
	wait_for follow_closely -v
	[ "$(awk '{ $1 = $1; print; exit }' status)" = "ID ROLE ADDR \
TERM LAST COMMIT APPLIED LAG STREAM SNAPSHOT CONTACT INFLIGHT FAILED FIRST \
USED FREE LASTS ERROR" ]
	[ "$(grep -cE ' line-rate .* [0-9]+/[0-9]+B +[0-9]+ .* -$' \
		status)" -eq 2 ]
	raft-cluster kill follower
	raft-append --print=none x
	has_failed() {
		raft-status -v |
			grep -E ' [0-9]+/[0-9]+B +[1-9][0-9]* .* connection refused$'
	}
	wait_for has_failed
}

@test "raft-status: a snapshot on its way is shown with its progress" {
	cluster_start 3 --trailing-entries=0 --snapshot-rate=4KiB \
		--snapshot-max-chunk-size=4KiB "$STEADY"
	down=$(follower_id)
	raft-cluster kill "$down"
	seq 3000 | raft-append --print=none
	raft-snapshot take -e "$(raft-status --leader)"
	raft-cluster restart "$down"
	progress() {
		raft-status | grep -E ' snapshotting\([0-9]+%\) '
	}
	wait_for progress
}

# The status of a request to member ID by the client NAME.
status_for() { # NAME ID CURL-OPTION...
	local own=$RAFT_TLS/$1 url
	url=https$(url_of "$2" | sed 's/^http//')
	curl -sS -o answer -w '%{http_code}' --cacert "$RAFT_TLS/ca.pem" \
		--cert "$own/cert.pem" --key "$own/key.pem" "${@:4}" "$url$3"
}

# Whether member ID has read its certificates again, with this RESULT in the trace.
has_read() { # ID RESULT
	kill -HUP "$(cat "$RAFT_CLUSTER_DIR/$1.pid")"
	wait_for grep "$2" "$RAFT_CLUSTER_DIR/$1.trace"
}

# bats test_tags=full
@test "raft-status: a member that cannot read whom to refuse is degraded" {
	local id list why='certificates not read again: revoked.pem: Permission denied'
	# root reads everything, unless it lacks these capabilities.
	raft-cluster() {
		local lacks='-dac_override,-dac_read_search' as=()
		[ "$(id -u)" -ne 0 ] ||
			as=(setpriv --bounding-set "$lacks" --inh-caps "$lacks")
		"${as[@]}" "$(type -P raft-cluster)" "$@"
	}
	# shellcheck disable=SC2086 # Several options.
	SAFE=1 cluster_start 3 $STEADY
	id=$((1 + $(leader_id) % 3))
	list=$RAFT_TLS/member-$id/revoked.pem
	raft-cert client -q "$RAFT_TLS" alice
	raft-cert revoke -q --offline "$RAFT_TLS" alice
	install -m 0 "$RAFT_TLS/revoked.pem" "$list"
	has_read "$id" 'revoked.pem: Permission denied; the old certificates stay in use'
	run_census 1 raft-status
	[[ $output == *"degraded: member $id: $why; leader "* ]]
	run_census 1 raft-status --check
	[[ $output == "RAFT WARNING - "*"$why"* ]]
	[ "$(status_for . "$id" /v1/status)" -eq 200 ]
	[ "$(jq -r .error answer)" = "$why" ]
	[ "$(status_for . "$id" /metrics)" -eq 200 ]
	grep -x 'raftkit_certificate_error 1' answer
	# The cluster works, also with a list that is none.
	[ "$(status_for alice "$id" /v1/log -d x)" -eq 200 ]
	echo garbage >garbage
	install garbage "$list"
	has_read "$id" 'revoked.pem: no list of this authority'
	[ "$(status_for . "$id" /v1/log -d x)" -eq 200 ]
	install "$RAFT_TLS/revoked.pem" "$list"
	has_read "$id" 'read the certificates again'
	raft-status --wait=healthy
	[ "$(status_for alice "$id" /v1/log -d x)" -eq 403 ]
	[ "$(status_for . "$id" /metrics)" -eq 200 ]
	grep -x 'raftkit_certificate_error 0' answer
	# Without a list nobody comes back.
	rm "$list"
	has_read "$id" 'revoked.pem: No such file or directory'
	run_census 1 raft-status
	[ "$(status_for alice "$id" /v1/log -d x)" -eq 403 ]
}
