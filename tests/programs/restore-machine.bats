#!/usr/bin/env bats
#
# Once entries are forgotten, a program comes back only with its saved state.

load helpers
load restore

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "$other" ] || kill "$other" 2>/dev/null || true
	[ -z "${forwarder-}" ] || kill "$forwarder"
	cluster_stop
}

@test "restore: a program comes back from a backup, and from a survivor" {
	start_counting 3
	count_and_forget
	raft-snapshot save -q -o - | cat >backup
	wait_for applied_by 2 "$(field_of "$(leader_id)" last)"
	wait_for has_state 2
	raft-cluster kill all
	cp -a "$RAFT_CLUSTER_DIR/2" survivor
	restore_from backup
	[ "$(raft-append 1)" = 201 ]
	restore_from survivor
	[ "$(raft-append 2)" = 202 ]
}

@test "restore: a backup has a state only if it needs one, and not as entries" {
	start_counting 1
	raft-append --print=none 0
	raft-snapshot save -q -o early
	head -n 1 early | holds '.format == 1'
	count_and_forget
	raft-snapshot save -q -o backup
	head -n 1 backup | holds '.format == 3 and .size > .entries.size'
	raft-dump -J --all >entries
	raft-snapshot extract backup | cmp - entries
	raft-dump -J --all backup | cmp - entries
	# Other members, and older programs, do not ask for it.
	curl -sSf -o plain "$(url_of 1)/v1/snapshots/latest"
	head -n 1 plain | holds '.format == 2'
	# So that one must not replace the backup.
	run -8 raft-snapshot inspect --continues=backup plain
	raft-snapshot inspect --continues=early plain
	# A download can be resumed within the state.
	head -c -100 backup >part
	curl -sSf -C - -o part "$(url_of 1)/v1/snapshots/latest?state=1"
	cmp part backup

	head -c -40 backup >short
	damage backup rk-state
	for file in backup short; do
		run -9 raft-snapshot inspect --verify "$file"
		run -9 raft-snapshot restore "$file" -D new --id=1 --members=1=127.0.0.1:7401
		[ ! -e new ]
	done
}

@test "restore: a member whose state is damaged saves another for the backup" {
	start_counting 1
	count_and_forget
	damage "$RAFT_CLUSTER_DIR/1/state" rk-state
	raft-snapshot save -q -o backup
	restore_from backup
	[ "$(raft-append 0)" = 200 ]
}

# Forward $port to member 1. The status takes more than a second there.
forward_slowly() {
	port=$(free_port)
	python3 - "$port" "$(url_of 1 | cut -d : -f 3)" 3>&- <<-'END' &
		import asyncio, sys
		async def copy(source, target):
		    while data := await source.read(65536):
		        await asyncio.sleep(1.1 * data.startswith(b"GET /v1/status"))
		        target.write(data)
		    target.close()
		async def serve(reader, writer):
		    member = await asyncio.open_connection("127.0.0.1", sys.argv[2])
		    await asyncio.gather(copy(reader, member[1]), copy(member[0], writer))
		async def main():
		    await (await asyncio.start_server(serve, "127.0.0.1", sys.argv[1])).serve_forever()
		asyncio.run(main())
	END
	forwarder=$!
	wait_for curl -sSf "http://127.0.0.1:$port/livez"
}

# Three members that have forgotten entries. Member 1 runs without the program.
start_with_plain_member() {
	start_counting 3
	count_and_forget
	raft-cluster kill 1
	raft-node serve -D "$RAFT_CLUSTER_DIR/1" --id=1 -l "$(url_of 1 | cut -d / -f 3)" \
		--cluster="$(tr ' ' = <"$RAFT_CLUSTER_DIR/members" | paste -sd ,)" \
		2>plain.trace 3>&- &
	other=$!
	wait_for has_forgotten 1
	wait_for raft-dump -e "$(url_of 1)" -n 1
}

@test "restore: a backup is not taken from a member without the program" {
	start_with_plain_member
	run -7 raft-snapshot save --stale -e "$(url_of 1)" -o backup
	[[ $output == *"needs the machine's state"*'Ask member '[23]* ]]
	[ ! -e backup ]
	raft-snapshot save -q -e "$(url_of 1)" -o backup
	head -n 1 backup | holds '.format == 3'
	# Nor if the client cannot ask the others by itself.
	forward_slowly
	raft-snapshot save -q -e "127.0.0.1:$port" -o second
	head -n 1 second | holds '.format == 3'
}

@test "restore: a backup reaches a member with the program through that member's proxy" {
	local id proxies=()
	needs_namespaces
	start_with_plain_member
	for id in 1 2; do
		proxies+=(python3 "$BATS_TEST_DIRNAME/forward.py" "$PWD/proxy$id"
			"$(url_of "$id" | cut -d : -f 3)")
	done
	# In this network, the members' own addresses lead nowhere.
	"${proxies[@]}" unshare --map-root-user --net \
		raft-snapshot save -q -e "unix:$PWD/proxy1,unix:$PWD/proxy2" -o backup
	head -n 1 backup | holds '.format == 3'
}

@test "restore: a backup finds out about the program over a slow link, too" {
	cluster_start 1
	count_and_forget
	forward_slowly
	raft-snapshot save -e "127.0.0.1:$port" -o backup
	head -n 1 backup | holds '.format == 2'
}

@test "restore: a directory whose program could not start is refused" {
	start_counting 1
	count_and_forget
	raft-cluster down
	mv "$RAFT_CLUSTER_DIR/1" old
	make=(raft-snapshot restore old -D new --id=1 --members=1=127.0.0.1:7401)
	cp old/state suspect
	damage old/state rk-state
	run -9 "${make[@]}"
	[[ $output == *'its machine needs a state'*'damaged header'* ]]
	rm old/state
	run -9 "${make[@]}"
	[ ! -e new ]
	cp suspect old/state.old
	"${make[@]}"
	cmp suspect new/state
	# As the hint says.
	rm -r new old/state.old old/program
	"${make[@]}"
}

@test "restore: backups beside --keep have a state that fits" {
	start_counting 1 --keep=1s
	while [ ! -e enough ] && printf '1\n1\n1\n'; do sleep 0.02; done 3>&- |
		raft-append --print=none 3>&- &
	other=$!
	wait_for has_forgotten 1
	for n in $(seq "$(rounds 20 5)"); do
		raft-snapshot save -q -o "backup$n"
		raft-snapshot restore "backup$n" -D "new$n" --id=1 --members=1=127.0.0.1:7401
		[ -s "new$n/state" ]
	done
	touch enough
	wait "$other"
	restore_from "backup$n"
	[ "$(raft-append 0)" -gt 0 ]
}

@test "restore: a backup ignores what else answers at the address of a member" {
	cluster_start 3
	count_and_forget
	raft-cluster kill 2
	mkdir -p site/v1
	curl -sSf "$(url_of 1)/v1/status" | jq '.cluster = "other" | .machine_done = 1' >foreign
	echo '{"error":"down"}' >no-status
	cp no-status site/v1/status
	python3 -m http.server -b 127.0.0.1 -d site "$(url_of 2 | cut -d : -f 3)" 2>site.trace 3>&- &
	other=$!
	wait_for curl -sSf "$(url_of 2)/v1/status"
	wait_for has_forgotten 1
	for answer in no-status foreign; do
		cp "$answer" site/v1/status
		raft-snapshot save -q -e "$(url_of 1)" -o "$answer.snap"
		head -n 1 "$answer.snap" | holds '.format == 2 and .begin.index == 150'
	done
}
