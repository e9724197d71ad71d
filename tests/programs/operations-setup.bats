#!/usr/bin/env bats
#
# What raft-setup(1) tells to type; see operations.bats. tests/system/install has the
# same with the packages under systemd.

load helpers
load ../system/operations/on_hosts

@test "setup: each of the first three hosts is lost and replaced, and a client goes on" {
	on_hosts host1 host2 host3 host4 host5 host6 <<-'end'
		set_up host4 host5 host6
		on host3 'raft-setup invite app >/mnt/invitation'
		on client 'raft-setup client - </mnt/invitation && raft-append 0'
		for n in 1 2 3; do
			lose host$n
			commands_of_setup 'Replace a host' |
				sed -z "s/^host2/host$((n + 1))/; t edit; s/^host4/host$((n + 3))/
					:edit; s/remove 1/remove $n/" >commands
			run_commands host1
			on client "raft-append $n"
		done
		on host6 'raft-status --wait=healthy && raft-status -t 60s -v 2>&1 | grep "members 4, 5, 6 can sign"'
		on client 'raft-dump --raw | cmp - <(seq 0 3)'
		on host6 'raft-cert revoke /var/lib/raftkit/tls app'
		on client 'raft-append x; [ $? = 8 ]'
	end
}

@test "setup: all hosts are lost, and a nightly backup is restored on new ones" {
	on_hosts host1 host2 host3 host4 host5 host6 <<-'end'
		set_up host4 host5 host6
		on host1 'raft-setup invite app >/mnt/invitation'
		on client 'raft-setup client - </mnt/invitation && raft-append saved'
		follow 'Back up'
		on host1 'cd /mnt && cp /var/lib/raftkit/backup/*.snap backup.snap'
		follow "Save and move the CA's key" host1 1
		[ "$(stat -c %a mnt/authority.tar)" = 600 ]
		on client 'raft-append lost'
		for name in host1 host2 host3; do lose $name; done
		on host4 'cd /mnt'
		follow_setup 'Restore a backup'
		on host6 'raft-status --wait=healthy'
		on client 'echo host5:7400 >/etc/raftkit/members && raft-append new'
		on client 'raft-dump --raw | xargs | grep -x "saved new"'
	end
}

@test "setup: the manual's examples for curl work on a member's host" {
	needs_local_sockets
	on_hosts host1 <<-'end'
		allow_setup host1
		on host1 'raft-setup -q new'
		sed -n '/^socket=/,/^```/{ /^```/!p }' "$SOURCES/man/raftkit.7.md" | sed 's/ -sSN / -sSN -m 1 /' >mnt/example
		on host1 'bash /mnt/example | grep \"data\":\"hi\"'
		on host1 "$(grep ^curl "$SOURCES/man/raftkit-metrics.7.md") | grep ^raftkit_term"
		on host1 "raft-snapshot take && $(sed -n 's|^\(head .*\)DIR|\1/var/lib/raftkit/1|p' "$SOURCES/man/raft-data.5.md")"
	end
}

@test "setup: all addresses change, and a restore keeps clients, tokens and revocations" {
	on_hosts_with_users host1 host2 host3 <<-'end'
		set_up
		tls=/var/lib/raftkit/tls
		on host3 'raft-setup invite app >/mnt/invitation'
		on client 'raft-setup client - </mnt/invitation && raft-append before'
		on host2 "raft-cert token $tls bot >/mnt/token && raft-cert client $tls gone &&
			raft-cert revoke $tls gone && cp -r $tls/gone $tls/ca.pem /mnt && cp -r $tls /mnt/old-member"
		on host1 'until raft-dump --raw /var/lib/raftkit/1 | grep before; do sleep 0.1; done'
		services_begin host1 host2 4s # Root's try the old addresses for so long.
		sed -i s/10.9.0/10.8.0/ hosts
		for name in client host1 host2 host3; do
			on $name "ip address flush dev eth0 && sed -i s/10.9.0/10.8.0/ /etc/hosts &&
				ip address add $(sed -n "s/ $name\$//p" hosts)/24 dev eth0"
		done
		follow_setup 'Snapshots, clones and restored machines'
		on host3 'raft-status --wait=healthy && raft-status -t 60s -v 2>&1 | grep "members 14, 15, 16 can sign"'
		services_end host1 125 8 125 8
		on client 'echo host2:7400 >/etc/raftkit/members && raft-append after'
		on client "raft-dump --tls= --cacert=/mnt/ca.pem --token-file=/mnt/token --raw |
			grep -v service | xargs | grep -x 'before after'"
		on client 'for dir in gone old-member; do raft-append --tls=/mnt/$dir x; [ $? = 8 ] || exit; done'
		on host1 'raft-setup -q restore --authority=/srv/authority.tar /var/lib/raftkit/1.old-* | grep "nothing to do"'
	end
}

@test "setup: a restore refuses an authority that was saved without its revocations" {
	on_hosts host1 <<-'end'
		allow_setup host1
		on host1 'raft-setup -q new && raft-snapshot save -o /srv/backup && raft-setup reset'
		on host1 'cd /var/lib/raftkit/tls.old-* && tar -c ca.pem ca-key.pem issued >/srv/old.tar &&
			tar -c . >/srv/whole.tar && cd /'
		on host1 'raft-setup restore --authority=/srv/old.tar /srv/backup; [ $? = 7 ]'
		on host1 'raft-setup restore --authority=/srv/backup /srv/backup; [ $? = 2 ]'
		on host1 'raft-setup restore /srv/old.tar 2>&1 | grep "^raft-snapshot: "'
		on host1 'raft-setup restore --authority=/srv/whole.tar /srv/backup && raft-append x'
	end
}

@test "setup: a restore refuses an authority that ends between two files" {
	on_hosts host1 <<-'end'
		allow_setup host1
		on host1 'raft-setup -q new && tls=/var/lib/raftkit/tls && raft-cert client $tls ann && raft-cert revoke $tls ann &&
			raft-setup authority save >/srv/whole.tar && raft-snapshot save -o /srv/backup'
		on host1 'block=$(tar -tR -f /srv/whole.tar | sed -n "s/^block \(.*\): revoked.pem/\1/p") &&
			head -c $((block * 512)) /srv/whole.tar >/srv/cut.tar && raft-setup reset'
		on host1 'raft-setup restore --authority=/srv/cut.tar /srv/backup; [ $? = 7 ]'
	end
}

@test "setup: save warns of a copy that may be outdated, and load passes its revocations on" {
	on_hosts host1 host2 host3 <<-'end'
		allow_setup host1 host2 host3
		tls=/var/lib/raftkit/tls
		on host1 'raft-setup -q new'
		for name in host2 host3; do join $name; done
		on host3 "cp -r $tls /mnt/three"
		on host1 "raft-cert client $tls ann && cp -r $tls/ann /mnt"
		on host1 'raft-setup authority save 2>/mnt/told >/dev/null && [ ! -s /mnt/told ]'
		on host1 'raft-member remove --certificate=keep 3 && raft-member transfer 2 && systemctl stop raftkit@1'
		on host1 "raft-cert revoke --offline $tls ann && raft-setup authority save 2>/mnt/told >/mnt/saved"
		grep 'may lack the newest revocations' mnt/told
		on host2 'raft-dump --stale -e only=host2 --tls=/mnt/ann'
		on host2 'raft-setup authority load </mnt/saved 2>/mnt/told'
		grep 'member 1 lacks the change' mnt/told
		on host2 'raft-dump --stale -e only=host2 --tls=/mnt/ann; [ $? = 8 ]'
		on host2 'until raft-setup authority save 2>&1 >/dev/null | grep "cut off"; do sleep 0.2; done'
	end
}

@test "setup: remove revokes a member at the others, though this host's member is down" {
	on_hosts host1 host2 host3 host4 <<-'end'
		set_up host4
		join host4
		on host1 'raft-status --wait=healthy && systemctl stop raftkit@1 && raft-setup -q remove 4'
		on host4 'raft-dump -e only=host2 --tls=/var/lib/raftkit/tls; [ $? = 8 ]'
	end
}

@test "setup: without --share-key one host signs, and the status warns once that is removed" {
	needs_local_sockets
	on_hosts host1 host2 host3 <<-'end'
		allow_setup host1 host2 host3
		on host1 'raft-setup -q new && raft-setup authority save >/mnt/authority.tar'
		for name in host2 host3; do join $name; done
		on host2 'until raft-status -v 2>&1 | grep "only member 1 can sign"; do sleep 0.1; done'
		lose host1
		on host2 'raft-setup remove 1; [ $? = 3 ]'
		page='curl -s --unix-socket /run/raftkit/2.sock -H "Accept: text/html" localhost'
		on host2 "raft-status --wait=leader && $page | grep 'raft-setup remove 1'"
		on host2 'raft-member remove --certificate=keep 1 && raft-status --wait=healthy'
		on host2 'raft-status -t 60s --plugin | grep "^RAFT WARNING.*no member can sign"'
		on host2 "$page | grep 'raft-setup authority load &lt;'"
		on host2 'raft-setup authority load </mnt/authority.tar && raft-status -t 60s --plugin'
	end
}

@test "setup: a witness invites no member, and a stopped signer that moves keeps its lifetime" {
	on_hosts host1 host2 <<-'end'
		allow_setup host1 host2
		on host1 'raft-setup -q new --share-key --for=30d && raft-setup invite >/mnt/invitation'
		on host2 'raft-setup join --witness - </mnt/invitation >/mnt/said'
		! grep 'raft-setup join' mnt/said || exit
		on host2 'raft-setup invite; [ $? = 3 ] && [ ! -e /var/lib/raftkit/tls/ca-key.pem ]'
		on host2 'raft-setup invite ann'
		on host1 'systemctl stop raftkit@1 && raft-setup -q new --address=host1:7500'
		on host1 '! openssl x509 -checkend $((31 * 86400)) -in /var/lib/raftkit/tls/cert.pem'
	end
}

@test "setup: reset says what it costs, asks on a terminal, and can be undone" {
	on_hosts host1 host2 host3 <<-'end'
		set_up
		on host3 'systemctl stop raftkit@3'
		on host2 'echo no | script -qec "raft-setup reset" /mnt/asked; [ $? = 7 ]'
		grep 'the cluster stops' mnt/asked
		on host1 'raft-append one'
		on host2 'raft-setup reset 2>/mnt/told && [ ! -L /run/raftkit/2.member ]'
		on host2 "$(sed '1,/to undo this/d' mnt/told)"
		on host1 'raft-append two'
		on host2 'raft-setup new --address=other 2>&1 | grep "to move the member"'
	end
}

@test "setup: a witness waits for a second data member, and then counts when that is reset" {
	on_hosts host1 host2 host3 <<-'end'
		allow_setup host1 host2 host3
		on host1 'raft-setup -q new && raft-setup invite >/mnt/invitation'
		on host2 'raft-setup join --witness --address=host3 - </mnt/invitation; [ $? = 5 ]'
		on host2 'sed -i "s/^witness = yes/witness = on/" /etc/raftkit/2.conf'
		on host2 'raft-setup join --witness --address=host2 - </mnt/invitation 2>/mnt/told'
		grep 'member 2 gets its vote when another member has joined' mnt/told
		join host3
		on host3 'raft-status --wait=voter=2 && raft-status --wait=healthy && raft-setup reset 2>/mnt/told'
		grep 'the cluster will lack a vote' mnt/told
	end
}

@test "setup: it warns once of a name that leads to loopback, and so would hide a clone" {
	on_hosts host1 host2 <<-'end'
		allow_setup host1 host2
		on host1 'raft-setup -q new --address=host1 2>/mnt/told && raft-setup invite >/mnt/invitation'
		[ ! -s mnt/told ]
		on host2 'sed -i "s/.* host2$/127.0.1.1 host2/" /etc/hosts'
		on host2 'raft-setup -q join --address=host2 - </mnt/invitation 2>/mnt/told'
		grep 'host2 is 127.0.1.1 here, so a clone of this host would go unnoticed' mnt/told
		on host2 'raft-setup -q join --address=host2 - </mnt/invitation 2>/mnt/told'
		[ ! -s mnt/told ]
		on host2 'raft-setup -q reset && raft-setup -q new --address=127.0.0.1 2>/mnt/told'
		[ ! -s mnt/told ]
	end
}

@test "setup: the advice for an address that was changed by hand works" {
	on_hosts host1 <<-'end'
		allow_setup host1
		on host1 'raft-setup -q new && ip address add 10.9.0.77/24 dev eth0'
		on host1 'sed -i.old /^advertise/s/0.2:/0.77:/ /etc/raftkit/1.conf
			systemctl restart raftkit@1
			until grep "put the old .advertise. back" /var/log/raftkit*; do sleep 0.1; done'
		on host1 'mv /etc/raftkit/1.conf{.old,} && raft-setup -q new --address=10.9.0.77'
		on host1 'raft-append -e only=10.9.0.77:7400 x'
	end
}

@test "setup: a host that is installed again is told to remove its old member, and then works" {
	on_hosts_with_users host1 host2 host3 <<-'end'
		set_up
		services_begin host3 host1
		lose host3
		on host1 'raft-setup invite >/mnt/invitation'
		on host3 'RAFT_TIMEOUT=2s raft-setup join - </mnt/invitation 2>/mnt/told; [ $? = 5 ]'
		grep "raft-setup remove 3" mnt/told
		on host1 'raft-setup -q remove 3 && raft-status --wait=voter=4'
		services_end host3 works works works works
		# The join that timed out has left nothing undone.
		on host3 'systemctl stop raftkit@4 && raft-append x'
	end
}

@test "setup: each command works with an empty environment" {
	on_hosts host1 host2 <<-'end'
		allow_setup host1 host2
		setup='env -i /usr/local/bin/raft-setup -q'
		on host1 "$setup new --share-key && $setup invite >/mnt/invitation"
		on host2 "$setup join - </mnt/invitation && $setup invite app >/mnt/invitation"
		on client "unshare --map-user=1000 $setup client - </mnt/invitation 2>/mnt/told; [ \$? = 2 ]"
		grep 'HOME is not set' mnt/told
		on client "$setup client - </mnt/invitation && env -i /usr/local/bin/raft-append x"
		on host1 "$setup authority save >/mnt/authority.tar && $setup remove 2"
		on host1 "$setup authority load </mnt/authority.tar && raft-snapshot save -o /mnt/backup"
		on host2 "$setup reset && $setup restore --authority=/mnt/authority.tar /mnt/backup"
	end
}

@test "setup: a member whose certificate has expired joins again with a new invitation" {
	on_hosts host1 host2 <<-'end'
		allow_setup host1 host2
		on host1 'raft-setup -q new --for=15s'
		join host2
		on host2 'systemctl stop raftkit@2'
		on host2 'while openssl x509 -checkend 0 -in /var/lib/raftkit/tls/cert.pem; do sleep 1; done; sleep 1'
		join host2
		on host1 'raft-append x && [ "$(raft-member list -J | wc -l)" = 2 ]'
	end
}

@test "setup: members that are named by --address work with only IPv6" {
	on_hosts host1 host2 <<-'end'
		allow_setup host1 host2
		for n in 2 3; do
			on host$((n - 1)) "ip address flush dev eth0 && ip address add fd00::$n/64 dev eth0 nodad &&
				sed -i 's/^10.9.0.$n /127.0.1.1 /; s/^10.9.0./fd00::/' /etc/hosts"
		done
		on host1 'raft-setup new 2>&1 | grep "Its addresses: fd00::2"'
		on host1 'raft-setup -q new --address=host1'
		join host2
		on host2 'raft-append x'
	end
}

@test "setup: it replaces a host of a cluster that was set up by hand" {
	on_hosts host1 host2 host3 host4 <<-'end'
		follow 'Set up by hand'
		allow_setup host1 host2 host4
		on host2 'raft-setup reset; [ $? = 7 ]'
		on host1 'raft-setup authority save >/mnt/authority.tar'
		lose host1
		on host2 'raft-setup authority load </mnt/authority.tar && raft-setup -q remove 1'
		# raft-member prints blanks, and a mail program wraps and quotes them.
		on host2 'raft-member welcome -e localhost:7400 | fold -w 40 | sed "s/^/> /" >/mnt/invitation'
		on host4 'raft-setup -q join - </mnt/invitation && raft-status --wait=healthy'
		allow_setup host3
		on host3 'raft-setup invite ann >/mnt/invitation'
		on client 'raft-setup client - </mnt/invitation && raft-append x'
	end
}

@test "setup: it reads and replaces settings in every form that raft-node accepts" {
	on_hosts host1 <<-'end'
		allow_setup host1
		conf=/etc/raftkit/1.conf
		on host1 "raft-setup -q new && cp $conf /srv/plain"
		for edit in 's/= \(.*\)/= "\1"/' 's/^[a-z]/  &/' 's/ = /\t= /' 's/^[a-z]/--&/'; do
			on host1 "sed '$edit' /srv/plain >$conf && raft-setup -q new | grep -x 'nothing to do'"
		done
		on host1 "sed 's/^[a-z]/ &/; s/ = /\t= /' /srv/plain >$conf && echo 'witness = Off' >>$conf &&
			raft-setup -q new --address=10.9.0.2:7500 && raft-append x"
		on host1 "[ \$(grep -c advertise $conf) = 1 ]"
		# A member that was set up by hand.
		on host1 "sed -i '/^#/d; s/= \(.*\)/= \"\1\"/' $conf && raft-setup invite alice >/dev/null"
	end
}

@test "setup: settings that raft-node refuses stop every change but a reset" {
	on_hosts host1 <<-'end'
		allow_setup host1
		on host1 'raft-setup new --address=host1:99999; [ $? = 2 ] && [ ! -e /etc/raftkit/1.conf ]'
		on host1 'raft-setup -q new && echo "advertise = host1:7500" >>/etc/raftkit/1.conf &&
			cp /etc/raftkit/1.conf /srv/before'
		for command in new 'invite alice'; do
			on host1 "raft-setup $command 2>/mnt/said; [ \$? = 7 ] && cmp /etc/raftkit/1.conf /srv/before"
			grep 'advertise = host1:7500.* conflicts with' mnt/said
		done
		on host1 'raft-setup reset && [ ! -e /etc/raftkit/1.conf ]'
	end
}

@test "setup: a data member that joins gets the cluster's keep, as text" {
	cat >"$BATS_TEST_TMPDIR/rules" <<-'end'
		keep = 30d
		keep = logs/*=7d
		keep = "a ""b"" #c,'d'],\t\c$(touch x)`y`&=forever"
	end
	printf 'keep = "\xe2\x80\x9c/*\t=\t1d"\n' >>"$BATS_TEST_TMPDIR/rules"
	on_hosts host1 host2 host3 host4 <<-'end'
		allow_setup host1 host2 host3 host4
		cp rules mnt
		on host1 'raft-setup -q new --share-key && cat /mnt/rules >>/etc/raftkit/1.conf &&
			systemctl restart raftkit@1'
		show='raft-node serve --config="$(echo /etc/raftkit/?.conf)" --print-config |
			sed -n "/^keep/s/  # [^#]*\$//p"'
		on host1 "$show >/mnt/wanted && [ \$(wc -l </mnt/wanted) = 4 ]"
		join host2
		on host2 "$show | diff /mnt/wanted -"
		on host2 'raft-setup -q join - </mnt/invitation | grep "nothing to do"'
		on host1 'raft-setup invite >/mnt/invitation'
		on host3 'raft-setup -q join --witness - </mnt/invitation && ! grep keep /etc/raftkit/3.conf'
		# The first member is replaced.
		lose host1
		on host2 'raft-setup -q remove 1 && raft-setup invite >/mnt/invitation'
		on host4 'raft-setup -q join - </mnt/invitation'
		on host4 "$show | diff /mnt/wanted -"
	end
}

@test "setup: only a cluster that signs heads gives sign-head to a member that joins" {
	on_hosts host1 host2 host3 <<-'end'
		allow_setup host1 host2 host3
		on host1 'raft-setup -q new && ! grep sign-head /etc/raftkit/1.conf'
		join host2
		on host2 '! grep sign-head /etc/raftkit/2.conf'
		for id in 1 2; do
			on host$id "echo sign-head = 48h >>/etc/raftkit/$id.conf &&
				systemctl restart raftkit@$id && raft-status --wait=healthy"
		done
		join host3
		on host3 'grep -x "sign-head = 2d" /etc/raftkit/3.conf'
	end
}

@test "setup: join says so if no member reports its keep" {
	on_hosts host1 host2 host3 <<-'end'
		allow_setup host1 host2 host3
		on host1 'raft-setup -q new && raft-setup invite >/mnt/invitation'
		on host2 'raft-setup join - </mnt/invitation >/srv/said 2>&1 && ! grep keep /srv/said /etc/raftkit/2.conf'
		# A witness has no such field.
		cat >mnt/raft-status <<-'script'
			#!/bin/bash
			set -o pipefail
			raft-status.real "$@" | sed 's/^\([a-z]*\t\)\[\]\t/\1-\t/'
		script
		on host1 'raft-setup invite >/mnt/invitation'
		on host3 'mv /usr/local/bin/raft-status{,.real} && install /mnt/raft-status /usr/local/bin'
		on host3 'raft-setup join - </mnt/invitation 2>/srv/said && grep "copy it to /etc/raftkit/3.conf" /srv/said'
	end
}

@test "setup: the timer compresses if it is told to, and a restore reads that" {
	on_hosts host1 <<-'end'
		allow_setup host1
		on host1 'raft-setup -q new && raft-append saved && systemctl start raftkit-backup@1'
		on host1 'echo BACKUP_OPTIONS=-z >/etc/raftkit/1.backup && systemctl start raftkit-backup@1'
		on host1 'ls /var/lib/raftkit/backup/*.snap && mv /var/lib/raftkit/backup/*.snap.zst /srv/x.snap.zst'
		on host1 'raft-setup reset && head -c -1 /srv/x.snap.zst >/srv/cut'
		on host1 'raft-setup restore /srv/cut; [ $? = 9 ]'
		on host1 'raft-setup restore /srv/x.snap.zst && raft-dump --raw | grep -x saved'
	end
}

@test "setup: the timer fails rather than take a member's margin" {
	on_hosts host1 <<-'end'
		allow_setup host1
		# mount would repeat the option uid=, whose user is unknown in a user's namespace.
		on host1 'resize() { mount --options-mode=ignore -o "remount,size=$1" /var/lib; }'
		on host1 'resize 1g && raft-setup -q new && systemctl start raftkit-backup@1'
		on host1 'b=/var/lib/raftkit/backup && ls $b >/srv/before'
		on host1 'head -c 9000000 /dev/urandom | base64 -w 10000 | raft-append --print=none'
		# A disk of less than 512 MiB would have a smaller margin.
		on host1 'fallocate -l 320M /var/lib/filler'
		# Make the disk so large that so many MiB are free.
		on host1 'leave() { resize $(($(df -m --output=used /var/lib | tail -n 1) + $1))m; }'
		# The backup begins above the margin, or below it.
		for free in 260 200; do
			for option in '' -z; do
				on host1 "leave $free && echo BACKUP_OPTIONS=$option >/etc/raftkit/1.backup"
				on host1 '! systemctl start raftkit-backup@1 && ls $b | diff /srv/before -'
			done
		done
		on host1 '[ "$(grep -c "less than 256 MiB" /var/log/raftkit-backup@1*)" = 4 ]'
		on host1 'raft-backup $b; [ $? = 7 ]'
		on host1 'rm "$(BACKUP_MARGIN_FOR=/srv raft-backup $b)"'
		# A disk without a member has no margin.
		on host1 'mkdir /srv/small && mount -t tmpfs -o size=20m none /srv/small'
		on host1 'echo BACKUP_DIR=/srv/small >/etc/raftkit/1.backup && systemctl start raftkit-backup@1'
		# Only the compressed file has to fit.
		on host1 'leave 999 && seq -f %010000g 4000 | raft-append --print=none'
		# The member takes more space after that append, and for its first snapshot of it.
		on host1 'raft-snapshot save -o /srv/settled.snap && rm /srv/settled.snap && leave 276'
		on host1 'echo BACKUP_OPTIONS=-z >/etc/raftkit/1.backup && systemctl start raftkit-backup@1'
	end
}
