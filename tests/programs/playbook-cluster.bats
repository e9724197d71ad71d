#!/usr/bin/env bats
#
# What fails the checks of the example playbook. tests/system/install runs the whole playbook.

load helpers

SCRIPTS=$BATS_TEST_DIRNAME/../../cmd/files/share/doc/raftkit/examples/ansible/scripts

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	one=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS=$one RAFT_TLS=$PWD/tls
	skewed -400 raft-cert -q new --for=1000d tls 127.0.0.1
	touch tls/for # raft-setup leaves this file.
}

teardown() {
	kill_listed pids
	[ -n "$BATS_TEST_COMPLETED" ] || tail ./*.trace
}

serve() { # ID TLS ADDRESS OPTION...
	raft-node serve -D "$1" --id="$1" --tls="$2" -l "$3" --require-tls "${@:4}" \
		2>>"$1.trace" 3>&- 4>&- &
	echo $! >>pids
	wait_for raft-status --wait=voter="$1"
}

warns() { # TEXT
	[[ $(raft-status --plugin -t 10s) == 'RAFT WARNING - healthy'*"$1"* ]]
}

verify() { # COUNT
	bash "$SCRIPTS/verify-cluster.sh" "$1" 60s
}

is_fault() { # COUNT TEXT
	wait_for warns "$2"
	run -1 verify "$1"
	[[ $output == *"$2"*'the cluster has a fault'* ]]
}

@test "playbook: a run fails if the members' rules for retention differ" {
	serve 1 tls "$one" --new-cluster --keep='logs/*=30d'
	verify 1
	raft-cert member tls 2 127.0.0.1
	serve 2 tls/member-2 "127.0.0.1:$(free_port)" --join="$one" --keep='logs/*=7d'
	is_fault 2 '--keep waits'
}

@test "playbook: a run fails if no member has the CA's key" {
	rm tls/ca-key.pem
	serve 1 tls "$one" --new-cluster
	is_fault 1 'no member can sign'
}

@test "playbook: a run fails if one member's copy of the CA's key is damaged" {
	serve 1 tls "$one" --new-cluster
	raft-cert member tls 2 127.0.0.1
	echo damaged >tls/member-2/ca-key.pem
	serve 2 tls/member-2 "127.0.0.1:$(free_port)" --join="$one"
	is_fault 2 'cannot sign'
}

@test "playbook: a certificate that ends soon fails no run" {
	skewed -358 raft-cert client --for=365d tls laptop
	serve 1 tls "$one" --new-cluster
	wait_for warns 'certificate of laptop expires'
	verify 1
}

@test "playbook: the time for a probe line begins when the shipper has tried all its logs" {
	mkdir bin
	printf '%s\n' Starting Starting 'Logs that cannot be shipped: 0' >statuses
	install /dev/stdin bin/systemctl <<-'end'
		#!/bin/sh
		case $* in
		*StatusText*) head -n 1 statuses && sed -i '1{/Starting/d}' statuses ;;
		'start raftkit-probe') cp statuses at-probe ;;
		esac
	end
	# The probe line, which is empty here, has arrived.
	install /dev/stdin bin/raft-dump <<<'#!/bin/sh'
	cp bin/raft-dump bin/tail
	PATH=$PWD/bin:$PATH bash "$SCRIPTS/verify-shipper.sh" web 'absent*'
	[ "$(<at-probe)" = 'Logs that cannot be shipped: 0' ]
}

# Stand in for systemd. The timer of the backups was started and has last fired so many minutes ago.
backup_is_excused() { # STARTED FIRED STATE
	mkdir -p bin
	install /dev/stdin bin/systemctl <<-end
		#!/bin/sh
		ago() { [ "\$1" = never ] || date -d "\$1 minutes ago" '+%a %F %T %Z'; }
		case \$* in
		*is-failed*) [ $3 = failed ] ;;
		*is-active*.timer) [ $1 != never ] ;;
		*is-active*) echo $3 ;;
		*ActiveEnterTimestamp*.timer) ago $1 ;;
		*LastTriggerUSec*.timer) ago $2 ;;
		esac
	end
	install /dev/stdin bin/runuser <<-end
		#!/bin/sh
		shift 5
		exec find "$PWD/backups" "\$@"
	end
	PATH=$PWD/bin:$PATH TZ=CST-8 RAFT_CLUSTER=abc bash "$SCRIPTS/verify-backup.sh" 99
}

@test "playbook: a host that was off gets time to make up for its backup" {
	local day=$((38 * 60))
	mkdir backups
	touch -d '38 hours ago' backups/raft-abc-1.snap
	backup_is_excused 5 $day inactive
	backup_is_excused 65 $day inactive
	backup_is_excused 300 270 activating

	# The timer does not fire, is off, or has never fired; or its backup has left no file.
	for times in "125 $day" "never $day" '5 never' '30 10' '5 600'; do
		# shellcheck disable=SC2086 # Two arguments.
		run -1 backup_is_excused $times inactive
		[[ $output == *'no backup from the last 36 hours; run here'* ]]
	done
	for times in '800 770' '9000 60' '5 never'; do
		# shellcheck disable=SC2086 # Two arguments.
		run -1 backup_is_excused $times activating
		[[ $output == *'may hang'* ]]
	done
	run -1 backup_is_excused 30 10 failed
	rm backups/*
	run -1 backup_is_excused 5 $day inactive
}

@test "playbook: a failed check of the shipper shows its errors, but no routine messages" {
	mkdir bin
	install /dev/stdin bin/systemctl <<-'end'
		#!/bin/sh
		case $* in *StatusText*) echo 'Logs that cannot be shipped: 1' ;; esac
	end
	install /dev/stdin bin/journalctl <<-'end'
		#!/bin/sh
		case $* in *'-p warning'*) ;; *) echo Started ;; esac
		echo 'lines may be missing'
	end
	install /dev/stdin bin/raft-dump <<<'#!/bin/sh'
	cp bin/raft-dump bin/tail
	PATH=$PWD/bin:$PATH run -1 bash "$SCRIPTS/verify-shipper.sh" web 'absent*'
	[ "${lines[0]}" = 'lines may be missing' ]
	[[ ${lines[-1]} == *'has lost lines'*'run here: systemctl restart raftkit-ship' ]]
}
