#!/usr/bin/env bats
#
# What raftkit-operations(7) tells to type when something is lost or full; see
# operations.bats.

load helpers
load ../system/operations/on_hosts

@test "operations: a new cluster begins with a backup" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Set up by hand'
		# What was sent to the old cluster has no outcome.
		on client 'export RAFT_TIMEOUT=30s'
		load_begin
		on client 'until [ "$(raft-dump --raw | wc -l)" -gt 100 ]
			do sleep 1; done
			raft-dump --raw >/srv/before'
		follow 'Back up'
		on host1 'cp /var/lib/raftkit/backup/*.snap /mnt/backup.snap'
		follow 'Restore a backup by hand'
		touch mnt/enough
		on client '! wait $load' # The cluster is another one.
		on client 'raft-dump --raw >/srv/after && raft-append more'
		# It has what was there before, and nothing but what came then.
		on client 'cmp /srv/before <(head -n "$(wc -l </srv/before)" /srv/after)'
		on client 'cmp /srv/after <(head -n "$(wc -l </srv/after)" /srv/lines)'
	end
}

@test "operations: a member of a restored cluster gets a new disk" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Set up by hand'
		on host1 'raft-append kept && raft-snapshot save -o /mnt/backup.snap'
		follow 'Restore a backup by hand'
		lose_disk host3
		follow 'When a disk is lost'
		on host3 'until raft-dump --raw /var/lib/raftkit/3 | grep kept; do sleep 0.1; done'
		# Its new settings suit the next restore, too.
		for name in host1 host2 host3; do on "$name" 'rm -r /var/lib/raftkit/$ID.old'; done
		follow 'Restore a backup by hand'
	end
}

@test "operations: cron saves one backup a night, though no majority was up" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Set up by hand'
		follow 'Members without systemd' host1 2
		crash host2
		crash host3
		cron_runs host1 /etc/cron.d/raft-backup >job 2>&1 &
		sleep 12 # Longer than programs wait unless told.
		on host2 'systemctl start raftkit@$ID'
		on host3 'systemctl start raftkit@$ID'
		wait $! || { cat job; false; }
		cron_runs host2 /etc/cron.d/raft-backup
		cron_runs host3 /etc/cron.d/raft-backup
		[ "$(ls mnt/backup/raft-*.snap | wc -l)" -eq 1 ]
	end
}

@test "operations: the survivor's entries go on after a majority is lost" {
	on_hosts host1 host2 host3 <<-'end'
		follow 'Set up by hand'
		load_begin
		sleep 1
		load_end
		on host1 'until raft-dump --raw /var/lib/raftkit/$ID | cmp - /mnt/lines
			do sleep 0.1; done'
		lose host2
		lose host3
		on client '! raft-append -t 1s x'
		furnish host2 2
		furnish host3 3
		follow 'Recover after a majority is lost'
		on client 'raft-append more'
		on client 'raft-dump --raw | grep -v x | cmp - <(cat /srv/lines; echo more)'
	end
}

@test "operations: entries that two hosts lost are appended again" {
	on_hosts host1 host2 host3 <<-'end'
		set_up
		for name in host2 host3; do
			on "$name" 'pid=$(</run/units/raftkit@$ID.service.main); kill -STOP $pid
				cp -a /var/lib/raftkit/$ID /srv/yesterday; kill -CONT $pid'
		done
		on host1 'seq 500 | raft-append --print=index >/mnt/indexes
			until [ "$(raft-dump --raw --stale -e host1:7400 | wc -l)" = 500 ]
			do sleep 0.1; done'
		for name in host1 host2 host3; do
			on "$name" 'systemctl stop raftkit@$ID'
		done
		for name in host2 host3; do
			on "$name" 'rm -r /var/lib/raftkit/$ID && mv /srv/yesterday /var/lib/raftkit/$ID'
			on "$name" 'systemctl start raftkit@$ID'
		done
		# Their term must not be behind that of host1.
		on host1 'raft-append other
			term=$(raft-dump --meta -J /var/lib/raftkit/$ID | jq .term)
			until [ "$(raft-dump -n 1 --all --format=%t)" -gt "$term" ]
			do raft-member transfer; done'
		on host1 'systemctl start raftkit@$ID'
		on host1 'until raft-status | grep "the leader lacks entries"
			do sleep 0.1; done'
		commands_of 'Entries that others lost' |
			sed "s/7:506/$(head -n 1 mnt/indexes):$(tail -n 1 mnt/indexes)/" |
			pass_invitations >commands
		run_commands host1
		on host1 'raft-status --wait=healthy'
		on host1 'raft-dump --raw | cmp - <(echo other; seq 500)'
	end
}

@test "operations: a clone is refused, and fencing numbers rise after all machines are restored" {
	on_hosts host1 host2 host3 host4 <<-'end'
		set_up host4
		number='raft-lock db -- sh -c "echo \${RAFT_IF##*=}"'
		for name in host1 host2 host3; do
			on "$name" 'systemctl stop raftkit@$ID
				tar -cf /mnt/$ID.tar /var/lib/raftkit /etc/raftkit
				systemctl start raftkit@$ID'
		done
		on host1 "seq 500 | raft-append --print=none && $number >/mnt/before"

		on host4 'tar -C / -xf /mnt/2.tar && systemctl start raftkit@2'
		on host1 'raft-setup invite >/mnt/invitation'
		on host4 'is_called_a_clone() {
				RAFT_TIMEOUT=1s raft-setup join --address=host4 - </mnt/invitation &>/mnt/told
				status=$?
				grep "is a clone: raft-setup reset" /mnt/told ||
					return $((status ? status : NOT_YET))
			}
			repeat_after "4,5,6,$NOT_YET" is_called_a_clone'
		on host4 'until grep "refused: .* is a clone" /var/log/*.log; do sleep 0.1; done'
		follow 'Snapshots, clones and restored machines' host1 2

		for name in host1 host2 host3; do
			on "$name" 'systemctl stop raftkit@$ID && rm -r /var/lib/raftkit/$ID &&
				tar -C / -xf /mnt/$ID.tar'
		done
		follow_setup 'Snapshots, clones and restored machines'
		on host3 "raft-status --wait=healthy && $number >/mnt/after"
		[ "$(cat mnt/after)" -gt "$(cat mnt/before)" ]
	end
}

@test "operations: a full disk gets room again" {
	on_hosts host1 host2 host3 <<-'end'
		set_up
		load_begin
		on host1 '! cat /dev/zero >/var/lib/other'
		on host1 'until raft-status | grep "disk full"; do sleep 0.1; done'
		on host2 'raft-append "still taken in"'
		on host1 'rm /var/lib/other && raft-status --wait=healthy'
		follow 'Make room on a full disk'
		load_end still
	end
}
