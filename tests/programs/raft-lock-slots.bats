#!/usr/bin/env bats
# raft-lock --slots, and --until-back with --release.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load lock

HOLD=(sh -c 'touch runs; exec sleep 1000')

locks() {
	raft-status --work -J | jq -rs '[.[] | "\(.name) \(.state)"] | join(", ")'
}

@test "raft-lock --slots: each program takes one of its first N slots" {
	local first second
	cluster_start 1
	lock_begin --ttl=1h a -- "${HOLD[@]}"
	first=$lock
	lock_begin --ttl=1h --slots=2 a -- "${HOLD[@]}"
	second=$lock
	[ "$(locks)" = 'a held, a/@2 held' ]
	run -124 raft-lock --no-wait --slots=2 a true
	[[ $output == *'all 2 slots of the lock are taken' ]]
	run -124 raft-lock -w 0.3 --slots=2 a true
	run -124 raft-lock --no-wait a true
	run -0 raft-lock --slots=3 a -- sh -c 'raft-append -q --print=none mine && echo "$RAFT_IF"'
	[[ $output =~ ^@lock/a/@3=[0-9]+$ ]]
	run -7 env RAFT_IF="$output" raft-append late
	run -125 raft-lock --slots=3 a -- raft-lock --slots=3 a true
	[[ $output == *'would wait for itself'* ]]

	# The guard releases the right slot.
	kill -9 "$second"
	run -0 raft-lock --slots=2 a -- printenv RAFT_IF
	[[ $output == @lock/a/@2=* ]]
	kill "$first"
}

@test "raft-lock --slots: of many commands N run at a time" {
	local pid pids=()
	cluster_start 3
	for _ in {1..12}; do
		raft-lock --ttl=1h --slots=3 a -- sh -c 'echo 1 >>steps
			until [ "$(wc -l <steps)" -ge 3 ]; do sleep 0.05; done
			sleep 0.05; echo -1 >>steps' 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
	[ "$(awk '(n += $1) > most { most = n } END { print most, NR }' steps)" = '3 24' ]
}

@test "raft-lock --slots: a waiter does not poll, and gets a slot that expires" {
	local waiter
	needs_strace
	cluster_start 1
	raft-lock --until-back=1h a true
	lock_begin --ttl=1h --slots=2 a -- "${HOLD[@]}"
	strace -f -s 40 -o calls -e trace=sendto raft-lock --slots=2 a true 3>&- &
	waiter=$!
	wait_for grep -qs 'POST .*lock/a/%402' calls
	raft-lock ab true
	# Replace the holder's entry by one that soon expires.
	curl -fsS -X PUT -d x "$(url_of 1)/v1/keys/@lock/a?reserved=1&ttl=3s"
	wait "$waiter"
	[ "$(grep -c '"\(PUT\|POST\) ' calls)" -le 5 ]
	[ "$(grep -c '"GET ' calls)" -le 12 ]
	kill "$lock"
}

# Run raft-lock on a host with this name and machine id, in this boot.
on_host() { # NAME MACHINE BOOT ARG...
	mkdir -p etc
	echo "$2" >etc/machine-id
	echo "$3" >boot_id
	unshare --map-root-user --mount --uts sh -ec 'hostname "$0"
		mount --bind boot_id /proc/sys/kernel/random/boot_id
		mount --bind etc /etc
		exec raft-lock "$@"' "$1" "${@:4}"
}

@test "raft-lock --release: only the holder releases its slot, and only after a reboot" {
	local same=(--slots=2 --until-back=1h reboot -- touch ran)
	needs_namespaces
	cluster_start 1
	on_host web1 m1 b1 --release reboot
	on_host web1 m1 b1 "${same[@]}"
	on_host web2 m2 b2 "${same[@]}"
	on_host web2 m2 b2 --until-back=1h reboot2 true
	rm ran
	run -124 on_host web3 m3 b3 --no-wait "${same[@]}"
	run -0 raft-status --work
	[[ $output =~ reboot/@2\ +'held until back'\ +web2\  ]]

	run -0 on_host web2 m2 b2 --release reboot
	[[ $output == *'has not rebooted'* ]]
	on_host web2 m3 b4 --release reboot
	on_host web m2 b4 --release reboot
	[ "$(locks)" = 'reboot until-back, reboot/@2 until-back, reboot2 until-back' ]

	on_host web2 m2 b4 --release "${same[@]}"
	[ "$(locks)" = 'reboot until-back, reboot2 until-back' ]
	[ ! -e ran ]
	on_host web3 m3 b3 "${same[@]}"
	run -0 on_host web2 m2 b5 reboot --release
	[ -z "$output" ]
	[ "$(locks)" = 'reboot until-back, reboot/@2 until-back, reboot2 until-back' ]
}

@test "raft-lock --until-back: the lock stays however the command ends, until its time is up" {
	run -125 raft-lock -t 1s --release a
	cluster_start 1
	run -3 raft-lock --until-back=1h failed -- sh -c 'exit 3'
	[[ $output == *'the lock is kept'* ]]
	run -127 raft-lock --until-back=1h missing ./nosuch
	lock_begin --until-back=1h ended -- "${HOLD[@]}"
	kill "$lock"
	lock_ends_with 143
	lock_begin --until-back=1h killed -- "${HOLD[@]}"
	kill -9 "$lock"
	wait_for has_ended "$guard"
	[ "$(locks)" = 'ended until-back, failed until-back, killed until-back' ]

	raft-lock --until-back=6s short true
	raft-lock short true
}

@test "raft-lock --until-back: a host that asks again keeps its slot" {
	local same=(--no-wait --slots=3 --until-back=1h reboot -- printenv RAFT_IF) boot
	needs_namespaces
	cluster_start 1
	on_host web1 m1 b1 "${same[@]}"
	on_host web2 m2 b2 "${same[@]}"
	on_host web1 m1 b3 --release reboot
	for boot in b2 b2 b4; do
		run -0 on_host web2 m2 "$boot" "${same[@]}"
		[[ $output == @lock/reboot/@2=* ]]
	done
	# The earlier call may have started a reboot.
	run -127 on_host web2 m2 b4 --slots=3 --until-back=1h reboot ./nosuch
	on_host web2 m2 b4 --release reboot
	[ "$(locks)" = 'reboot/@2 until-back' ]
}

@test "raft-lock --until-back: a host that asks again waits for its earlier command" {
	local waiter
	cluster_start 1
	lock_begin --until-back=1h a -- sh -c 'touch runs; until [ -e go ]; do sleep 0.1; done; echo first >>order'
	raft-lock --slots=2 --until-back=1h a -- sh -c 'echo second >>order' 3>&- &
	waiter=$!
	run -124 raft-lock --no-wait --slots=2 --until-back=1h a true
	[[ $output == *'another raft-lock of this host'* ]]
	run -124 raft-lock -w 0.3 --until-back=1h a true
	touch go
	lock_ends_with 0
	wait "$waiter"
	[ "$(xargs <order)" = 'first second' ]
	[ "$(locks)" = 'a until-back' ]
}

@test "raft-lock --until-back: a host also waits for itself in another network namespace" {
	needs_namespaces
	cluster_start 1
	lock_begin --until-back=1h a -- "${HOLD[@]}"
	local apart=(python3 "$BATS_TEST_DIRNAME/forward.py" "$PWD/socket" "${RAFT_ENDPOINTS##*:}"
		unshare --map-root-user --net raft-lock -e "unix:$PWD/socket" --until-back=1h)
	run -124 "${apart[@]}" --no-wait a true
	[[ $output == *'another raft-lock of this host'* ]]
	kill "$lock"
	lock_ends_with 143
	"${apart[@]}" -w "${PATIENCE:-120}" a true
}

@test "raft-lock --break: a lock without a lease can be released after its entry was erased" {
	local kept leased
	needs_namespaces
	cluster_start 1
	kept=$(raft-lock --until-back=forever kept printenv RAFT_IF)
	leased=$(raft-lock --until-back=1h leased printenv RAFT_IF)
	raft-forget --yes --erase "${kept##*=}" "${leased##*=}"
	on_host web2 m2 b2 --slots=2 --until-back=1h kept true
	raft-lock --break=web2 kept
	run -124 raft-lock --no-wait kept true
	run -0 raft-lock --break=any kept
	[[ $output == *'was erased, and names no host' ]]
	raft-lock --no-wait kept true
	run -125 raft-lock --break=any leased
}

@test "raft-lock --until-back=forever: the lock has no lease, and ends with --release or --break" {
	local same=(--no-wait --slots=2 --until-back=forever reboot -- true)
	needs_namespaces
	cluster_start 1
	on_host web1 m1 b1 "${same[@]}"
	on_host web1 m1 b1 "${same[@]}"
	on_host web12 m2 b2 "${same[@]}"
	raft-dump --latest -k '@lock/*' -J | holds -s 'length == 2 and all(has("ttl_ms") | not)'
	# Such a lock outlasts its entry.
	raft-forget --yes --before="$(raft-append x)"
	on_host web12 m2 b2 "${same[@]}"
	run -124 on_host web3 m3 b3 "${same[@]}"
	run -125 raft-lock --break=web reboot
	[[ $output == *'web does not hold reboot'* ]]
	raft-lock --break=web1 reboot
	[ "$(locks)" = 'reboot/@2 until-back' ]
	on_host web12 m2 b4 --release reboot
	prints_nothing raft-dump -q --latest -k '@lock/*'

	lock_begin --until-back=forever a -- "${HOLD[@]}"
	raft-lock --break="$(uname -n)" a
	lock_ends_with 123
	lock_begin --ttl=1h a -- "${HOLD[@]}"
	run -125 raft-lock --break="$(uname -n)" a
	kill "$lock"
}
