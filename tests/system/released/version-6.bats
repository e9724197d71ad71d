#!/usr/bin/env bats

# What commit ab0cb360, which knows cluster version 6, wrote. In version-6.tar.xz:
#
#   c/1 to c/3, N.conf  a restored cluster with certificates, queues, a job and a lock,
#                       killed. `condition' has the fencing number of the lock
#   backups             two of c
#   tls, client.conf    certificates until 2046. The name ann was revoked, and then got a
#                       new certificate; another copy of the authority issued ann-unseen
#   renewed             an authority that has renewed certificates; all have expired
#   machine.snap        a backup with a state of kv.pl; `restored' is of it, and never ran
#   alone               a sole voter, killed while idle. `resume' is at line 6 of `input',
#                       and has outlived a session. Lines 1 to 3 are forgotten
#   torn                two data members and a witness. Member 2 has given up a last
#                       write, which member 1 still has
#   expected            what the programs printed of all this then
#
# setup.bats describes the rest.

# shellcheck disable=SC2016 # The command's own shell expands them.

load sample

setup() {
	unpack version-6
}

certificates_of() { # DIR
	raft-cert list -J "$1" >listed && LC_ALL=C sort listed
}

fencing_number() { # LOCK
	raft-lock --no-wait "$1" -- sh -c 'echo "${RAFT_IF##*=}"'
}

@test "version 6: all files are sound, and print as they did" {
	local source name
	for source in c/1 c/2 alone restored torn/1 torn/2 machine.snap; do
		name=${source//\//-}
		raft-dump -J --all -y data,noop,configuration,gone,delete "$source" |
			cmp - "expected/$name.all"
		prints_as_it_did "$name.meta" 0 raft-dump --meta -J "$source"
		[ -f "$source" ] || raft-dump --check "$source"
	done
	for source in c/3 backups/*; do
		raft-dump --diff c/1 "$source"
	done
	prints_as_it_did inspect 0 raft-snapshot inspect -J machine.snap
	prints_as_it_did tls 0 certificates_of tls
	prints_as_it_did renewed 0 certificates_of renewed
}

@test "version 6: both versions restore the same cluster and state from a backup" {
	local dir
	raft-snapshot restore machine.snap -D again --id=1 --members="1=$(address_of 1)"
	holds '.cluster and .cluster == input.cluster' {restored,again}/identity.json
	for dir in restored again; do
		serve_machine "$dir"
		[ "$(raft-append 'get '{motd,a,b,c} | xargs)" = 'hello 1 2 3' ]
		# It is above all indexes.
		[ "$(fencing_number any)" -gt $((10 ** 15)) ]
		stop_all
	done
}

@test "version 6: a file of --resume that has outlived a session repeats no line" {
	serve_alone alone
	# The copy is what a run leaves if it is killed before it writes the file.
	cp resume killed
	raft-append --resume=resume <input
	raft-append --resume=killed <input
	raft-dump -J | holds -s 'map(select(.data | startswith("line"))) |
		map(.data) == ["line \(range(4; 10))"] and (unique_by(.session) | length == 1)'
}

@test "version 6: a member saves the last write that another has given up" {
	local id
	has_caught_up() {
		RAFT_CONFIG=/dev/null raft-dump --stale --raw -e "$(address_of 1)" |
			grep -x after
	}
	for id in 1 2 3; do
		start "$id" --config="torn/$id.conf"
	done
	wait_for has_caught_up
	holds -s 'map(.data) == ["paid"]' torn/1/overwritten-*
}

# A command that adds its job to the file NAME, and exits with STATUS.
NOTE_JOB=(sh -c 'awk 1 >>"$0"; exit "$1"')

@test "version 6: the cluster goes on with its backups, claims, tries and jobs" {
	local old=(backups/*) new
	serve 1 2 3
	wait_for raft-status --wait=healthy
	prints_as_it_did work 1 raft-status --work -J
	# Python has set two jobs aside; one is erased.
	prints_as_it_did failed 0 raft-each -g py --failed -J

	# Old backups are removed only if the new one continues them.
	raft-backup -k 1 backups
	new=(backups/*)
	[ "${#new[@]}" -eq 1 ]
	[ ! -e "${old[1]}" ]

	# A worker died at job 30, after it had returned the rest of its range.
	raft-each -g claims -k claims --drain -- "${NOTE_JOB[@]}" claims 0
	sort -n claims | cmp - <(seq 30 40)

	# This job has used one of its tries.
	expect_status 1 raft-each -g due -k due --tries=3 --backoff=10ms --drain -- "${NOTE_JOB[@]}" due 1
	[ "$(paste -sd , due)" = 'is due,is due' ]

	# Its command could not start.
	[ "$(raft-once unstarted -- echo ran 2>&1)" = ran ]
}

# Start a worker that adds its jobs to the file GROUP.
start_worker() { # GROUP OPTION...
	raft-each -g "$@" --drain -- "${NOTE_JOB[@]}" "$1" 0 2>"$1.trace" 3>&- &
	pids+=("$!")
}

@test "version 6: a job goes on waiting, and a group stays paused" {
	local key=@each-job/waits/55 job
	lift_guard
	serve 1 2 3
	wait_for raft-status --wait=healthy
	# The job waits a week from the entry of its record, so write that again.
	raft-dump --latest --raw -k "$key" >record
	[ "$(status_for_boss 1 "/v1/keys/$key?reserved=1" -X PUT --data-binary @record)" = 200 ]
	key=$(raft-dump --latest -k '@each/@workers/waits/*' --format=%k)
	[ "$(status_for_boss 1 "/v1/keys/$key?reserved=1" -X DELETE)" = 200 ]
	start_worker waits -k waits --tries=3 --backoff=10ms
	for job in first second; do
		raft-append -k waits "$job"
		wait_for grep -x "$job" waits
	done

	# --new-key has replaced this selection.
	run -125 timeout 60 raft-each -g paused -k mail/a --drain -- true
	start_worker paused -k 'mail/*'
	wait_for grep 'is paused' paused.trace
	[ ! -e paused ]
	raft-each -g paused --resume
	wait "${pids[-1]}"
	unset 'pids[-1]'
	[ "$(cat paused)" = 'after the pause' ]
	[ "$(xargs <waits)" = 'first second' ]
}

# Wait for the lock with the request of the released raft-lock.
await_lock() { # TICKET DURATION [CURL-OPTION...]
	status_for_boss 1 "/v1/keys/@lock/reboot?wait=$2&ticket=$1" \
		-H "If-None-Match: \"$held\"" "${@:3}"
}

has_waiters() { # COUNT
	await_lock 99 1ms -D - | grep "^Raft-Waiters: $(($1 + 1)).$"
}

@test "version 6: a lock without a lease holds and fences until it is broken" {
	local condition held ticket waiters=()
	condition=$(cat condition)
	serve 1 2 3
	wait_for raft-status --wait=healthy
	run -124 raft-lock --no-wait reboot -- true
	RAFT_IF=$condition raft-append x
	run -125 raft-lock --break=host2 reboot

	held=$(raft-dump --latest -k @lock/reboot --format=%i)
	for ticket in 9 7; do
		await_lock "$ticket" 30s -w "$ticket=%{http_code}\n" >>told 3>&- &
		waiters+=("$!")
		wait_for has_waiters "${#waiters[@]}"
	done
	raft-lock --break=host1 reboot
	wait "${waiters[@]}"
	[ "$(xargs <told)" = '7=404 9=404' ]

	RAFT_IF=$condition run -7 raft-append x
	[ "$(fencing_number reboot)" -gt "${condition##*=}" ]
}

@test "version 6: a revoked name and an invited client mean what they did" {
	local id
	serve 1 2 3
	wait_for raft-status --wait=healthy
	for id in 1 2 3; do
		run -8 as ann-unseen raft-dump -e "only=$(address_of "$id")" -n 1
	done
	as ann raft-append x
	as guest raft-append -k web/motd x
	run -8 as guest raft-append -k color x
	raft-cert revoke tls ann
	run -8 as ann raft-dump -n 1
	run -8 as ann-unseen raft-dump -n 1
}
