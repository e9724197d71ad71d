#!/usr/bin/env bats
#
# raft-setup with the real packages under real systemd. The hosts do not know one
# another's names, and get every secret through a pipe or an argument.

load ../../programs/helpers
load installed

setup() {
	needs_installed
	[ "$SYSTEM" = systemd ] || skip "$(cat "$MADE/system")"
}

@test "setup: three commands make a healthy cluster, and each can be repeated" {
	on_unrelated alpha beta nas laptop <<-'end'
		twice alpha 'raft-setup new'
		line=$(next_line)
		twice beta "$line"
		twice nas "$(next_line) --witness"
		! next_line || exit
		on nas 'raft-status --wait=healthy && raft-status | grep "member 3 is a witness"'
		on beta 'raft-append one && raft-dump -n 1 -J | grep root@beta'
		fails 8 laptop "$line"
		on laptop '[ -z "$(ls /etc/raftkit)" ]'
		fails 7 beta 'raft-setup new'
		fails 7 beta "$line --witness"

		# As from a mail, to an ordinary user.
		on alpha 'raft-setup invite --keys=notes ann' | fold -w 50 | sed 's/^/> /; s/$/\r/' >mail
		on laptop 'useradd -m ann'
		as_ann() { on laptop "setpriv --reuid=ann --regid=ann --clear-groups env HOME=~ann $1"; }
		as_ann 'raft-setup client -' <mail | grep '^changed: '
		[ "$(as_ann 'raft-setup client -' <mail)" = 'nothing to do' ]
		as_ann 'raft-append -k notes two'
		[ "$(on laptop 'wc -l <~ann/.config/raftkit/members')" -eq 3 ]

		# The manual's nightly job is silent, and a user's unit stops before the member.
		sed -n '/^PATH=\/usr/,/^0 3 /p' "$SOURCES/man/raft-once.1.md" >mnt/job
		mkdir mnt/backup
		mail=$(cron_runs beta /mnt/job 2>&1)
		[ -z "$mail" ]
		on beta 'raft-snapshot inspect --verify /mnt/backup/raft-*.snap'
		on beta 'systemctl show -P After raftkit@2 | grep -w time-sync.target'
		on beta 'systemd-run -u holder -p User=nobody -p Group=raftkit -p Wants=raftkit.target \
			-p After=raftkit.target raft-lock --ttl=1h held -- sleep infinity'
		on alpha 'until raft-status --work | grep held; do sleep 0.2; done'
		# As at shutdown: in one transaction.
		on beta 'systemd-run -p Conflicts="raftkit@2.service raftkit.target holder.service" \
			-p After=raftkit@2.service true && ! systemctl is-active raftkit@2'
		on alpha 'raft-lock --no-wait held true'
		on alpha 'until journalctl -q -p warning -u raftkit@1 | grep "member 2"; do sleep 1; done'
		on alpha '! journalctl -q -u raftkit@1 | grep "raft-node.*: raft-node:"'
		twice beta "$line"
		on alpha 'raft-status --wait=healthy'
	end
}

@test "setup: a command that was killed at any moment finishes when it is repeated" {
	on_unrelated alpha beta <<-'end'
		persist() { # HOST COMMAND
			local limit=1
			until on "$1" "timeout -s KILL $((limit * 15))e-3 $2" >said; do
				[ $? -eq 137 ] && [ $((limit += 1 + limit / 12)) -lt 4000 ] || return
			done
			[ "$limit" -gt 3 ]
		}
		persist alpha 'raft-setup new'
		line=$(next_line)
		persist beta "$line"
		on beta 'raft-status --wait=healthy && raft-status --wait=voter=2'
		[ "$(on alpha 'raft-member list -J | wc -l')" -eq 2 ]
	end
}

@test "setup: after README's commands, each host in turn is destroyed and replaced" {
	on_unrelated ash birch cedar dogwood elm fir laptop <<-'end'
		tls=/var/lib/raftkit/tls
		# A new data disk belongs to root, as does what an earlier version has left there.
		on ash 'mkdir -p /var/lib/raftkit && mount -t tmpfs -o mode=755 disk /var/lib/raftkit &&
			mkdir -m 700 /var/lib/raftkit/tls.new && touch /var/lib/raftkit/tls.new/key.pem'
		on birch 'raft-setup -q new && raft-setup reset' # By mistake.
		three ash birch cedar "$(sed -n 's/^    host1# raft-setup new//p' "$SOURCES/README.md")"
		on birch 'setpriv --reuid=nobody --regid=raftkit --clear-groups raft-lock job true'
		for name in app one two; do
			on ash "raft-setup invite $name" | on laptop "raft-cert join /root/$name"
		done
		on cedar 'raft-setup invite app' | on laptop 'raft-setup client -'
		id=0
		for step in 'ash birch dogwood' 'birch cedar elm' 'cedar elm fir'; do
			read -r lost signer new <<<"$step"
			destroy "$lost"
			twice "$signer" "raft-setup remove $((++id))"
			twice "$new" "$(next_line)"
			on laptop "raft-append $id"
		done
		on fir 'raft-status --wait=healthy && raft-status --plugin'
		[ "$(on laptop 'raft-dump --raw' | xargs)" = '1 2 3' ]

		on fir "until raft-cert list $tls | grep ^two; do sleep 0.2; done"
		on dogwood "raft-cert revoke $tls one" &
		on fir "raft-cert revoke $tls two"
		wait $!
		for name in dogwood elm fir; do
			on laptop "echo $(address_of $name) $name >>/etc/hosts"
			on laptop "raft-dump -n 1 --tls=/root/app -e only=$name"
			fails 8 laptop "raft-dump -n 1 --tls=/root/one -e only=$name"
			fails 8 laptop "raft-dump -n 1 --tls=/root/two -e only=$name"
		done
	end
}

@test "setup: all hosts are lost, and the clients of a saved authority go on" {
	on_unrelated ash birch cedar dogwood elm fir laptop <<-'end'
		tls=/var/lib/raftkit/tls
		three ash birch cedar --share-key
		on birch 'raft-setup invite app' | on laptop 'raft-setup client -'
		on ash 'raft-setup invite gone' | on laptop 'raft-cert join /root/gone'
		on ash "raft-cert token $tls bot" | on laptop 'cat >/root/token'
		on ash "raft-cert revoke $tls gone"
		on laptop 'raft-append 1 && raft-snapshot save -o /root/x.snap'
		on laptop 'cat /root/x.snap' | on dogwood 'umask 077; cat >/root/x.snap'
		on cedar 'raft-setup authority save' | on dogwood 'umask 077; cat >/root/a.tar'
		for name in ash birch cedar; do destroy "$name"; done
		twice dogwood 'raft-setup restore --authority=/root/a.tar /root/x.snap'
		twice elm "$(next_line)"
		twice fir "$(next_line)"
		on fir 'raft-status --wait=healthy && raft-status --plugin && raft-setup authority save | wc -c'
		on laptop "echo $(address_of elm):7400 >/etc/raftkit/members"
		on laptop 'raft-append 2 &&
			raft-append --tls= --cacert=/root/gone/ca.pem --token-file=/root/token 3'
		fails 8 laptop 'raft-append --tls=/root/gone 4'
		[ "$(on laptop 'raft-dump --raw' | xargs)" = '1 2 3' ]
	end
}

@test "setup: with one signer, hosts are lost and replaced, until a client knows none of the first" {
	on_unrelated ash birch cedar dogwood elm fir laptop <<-'end'
		three ash birch cedar
		on ash 'raft-setup authority save' >authority
		on birch 'raft-setup invite app' | on laptop 'raft-setup client -'
		on laptop 'raft-append 1'

		on cedar 'tar -c -C /var/lib/raftkit tls' | on laptop 'tar -x -C /root'
		destroy cedar
		fails 3 birch 'raft-setup remove 3'
		twice ash 'raft-setup remove 3'
		twice dogwood "$(next_line)"
		fails 8 laptop "raft-dump --tls=/root/tls -e $(address_of ash)"
		on laptop 'raft-append 2'

		# The copy is older than member 4.
		destroy ash
		on birch 'raft-status --wait=leader && raft-status -v 2>&1 | grep "no member that is up can sign"'
		twice birch 'raft-setup authority load' authority
		twice birch 'raft-setup remove 1'
		twice elm "$(next_line)"
		on laptop 'raft-append 3'

		fails 7 birch 'raft-setup authority drop' <authority
		on birch 'raft-setup authority save' | on elm 'raft-setup authority load'
		fails 7 birch 'raft-setup authority drop' <authority # It lacks members 4 and 5.
		on birch 'raft-setup authority save' >authority
		sed 's/END PRIVATE KEY/END PRIVATE KEX/' authority >damaged
		fails 7 elm 'raft-setup authority load' <damaged
		twice birch 'raft-setup authority drop' authority
		twice birch 'raft-setup reset'
		twice elm 'raft-setup remove 2'
		twice fir "$(next_line)"
		destroy birch
		on fir 'raft-status --wait=healthy'
		[ "$(on fir 'raft-member list' | awk '/voter/ { print $1 }' | xargs)" = '4 5 6' ]
		[ "$(on laptop 'raft-dump --raw' | xargs)" = '1 2 3' ]
	end
}

@test "setup: all hosts are lost, and a backup is restored on new ones" {
	on_unrelated ash birch cedar dogwood elm fir laptop <<-'end'
		three ash birch cedar
		on birch 'raft-setup invite app' | on laptop 'raft-setup client -'
		on laptop 'seq 1000 | raft-append --print=none && raft-snapshot save -o /root/x.snap'
		old=$(cluster_of ash)
		for name in ash birch cedar; do destroy "$name"; done
		on laptop 'cat /root/x.snap' | on dogwood 'umask 077; cat >/root/x.snap'
		on dogwood 'head -c 999 /root/x.snap >/root/cut.snap'
		fails 9 dogwood 'raft-setup restore /root/cut.snap'
		twice dogwood 'raft-setup restore /root/x.snap'
		twice elm "$(next_line)"
		twice fir "$(next_line)"
		on fir 'raft-status --wait=healthy && raft-status --plugin'
		[ "$(cluster_of dogwood)" != "$old" ]
		on elm 'raft-setup invite app' | on laptop 'raft-setup client -'
		on laptop 'raft-append 1001 && raft-dump --raw | cmp - <(seq 1001)'

		# In the end only one host is left.
		on elm 'raft-dump -n 1'
		twice dogwood 'raft-setup reset'
		fails 3 dogwood 'raft-setup restore /var/empty-no-such'
		on dogwood 'mkdir -m 700 /root/private && ! raft-setup restore /root/private'
		twice dogwood 'raft-setup restore /root/x.snap'
		fails 7 elm "$(next_line)" # The same address, but another cluster.
		destroy dogwood
		destroy fir
		twice elm 'raft-setup reset'
		twice elm 'raft-setup restore /var/lib/raftkit/2.old-*'
		on elm 'raft-dump --raw | cmp - <(seq 1001)'
	end
}

@test "setup: after a restore, the manual's steps bring back a rule of keep, and a shipper" {
	on_unrelated ash birch cedar laptop <<-'end'
		three ash birch cedar --share-key
		on birch 'raft-setup invite app' | on laptop 'raft-setup client -'
		ship='raft-ship --many -k logs --state=/root/state /mnt/app.log'
		echo saved >mnt/app.log
		on laptop "$ship"
		on ash 'raft-snapshot save -o /root/x.snap && raft-setup authority save >/root/a.tar'
		echo lost >>mnt/app.log
		on laptop "$ship"
		for name in ash birch cedar; do on "$name" 'raft-setup reset'; done

		on ash 'raft-setup restore --authority=/root/a.tar /root/x.snap'
		on ash 'conf=$(echo /etc/raftkit/[0-9]*.conf) && echo "keep = 30d" >>$conf &&
			systemctl restart raftkit@$(basename $conf .conf) && raft-setup invite' >invitation
		on birch 'raft-setup join -' <invitation >said
		on cedar "$(next_line)"
		on cedar 'raft-status --wait=healthy && grep "^keep" /etc/raftkit/[0-9]*.conf'

		echo later >>mnt/app.log
		fails 8 laptop "$ship" 2>said
		id=$(cluster_of ash | cut -d '"' -f 4)
		grep "$id" said
		ship+=" --cluster-id=$id"
		on laptop "$ship"
		echo last >>mnt/app.log
		on laptop "$ship"
		[ "$(on laptop 'raft-dump --raw -k "logs/*"' | xargs)" = 'saved later last' ]
	end
}

@test "setup: a name that the others do not know is corrected; a lost disk begins no cluster" {
	on_unrelated ash birch cedar <<-'end'
		on ash 'ip address add 10.8.0.1/24 dev eth0'
		fails 2 ash 'raft-setup new'
		fails 2 ash "raft-setup new --address=$(address_of ash):75000"
		on ash 'raft-setup new --address=typo.invalid:7500'
		on ash "raft-setup new --address=$(address_of ash):7500" >said
		line=$(next_line)
		fails 7 ash 'raft-setup new --for=1h'
		fails 5 cedar "$(on ash 'echo raft-setup join $(raft-setup invite)') --witness --address=10.9.0.99"
		on cedar 'raft-setup reset'
		on ash 'raft-setup remove 2'
		on birch 'echo "10.9.0.2 only-here" >>/etc/hosts'
		fails 5 birch "RAFT_TIMEOUT=5s $line --address=only-here"
		twice birch "$line --address=$(address_of birch)"
		on cedar "$(next_line)"
		on ash 'raft-status --wait=healthy'
		old=$(cluster_of ash)
		on ash 'systemctl stop raftkit@1 && rm -r /var/lib/raftkit/1'
		fails 1 ash 'raft-setup new'
		on ash '[ ! -e /var/lib/raftkit/1/log ]'
		[ "$(cluster_of birch)" = "$old" ]
	end
}

@test "setup: reset turns the backup timer off, and its undo turns it on" {
	on_unrelated ash birch cedar <<-'end'
		three ash birch cedar
		on cedar 'systemctl enable --now raftkit-backup@3.timer && raft-setup reset' 2>told
		fails 1 cedar 'systemctl is-enabled raftkit-backup@3.timer'
		fails 3 cedar 'systemctl is-active raftkit-backup@3.timer'
		on cedar "$(sed '1,/to undo this/d' told)"
		on cedar 'systemctl is-active raftkit-backup@3.timer'
	end
}

@test "setup: certificates of a minute renew for five, without the first host" {
	on_unrelated first ash birch cedar laptop <<-'end'
		three first birch cedar '--share-key --for=1m'
		destroy first
		on birch 'raft-setup remove 1' >said
		on ash "$(next_line)"
		on cedar 'raft-setup invite app' | on laptop 'raft-setup client -'
		on cedar 'raft-setup invite idle' | on laptop 'raft-cert join /root/idle'
		on laptop 'raft-dump -f --raw >/root/followed 2>&1 &'
		on laptop 'raft-lock held -- sleep 300' &
		holder=$!
		count=0 end=$((SECONDS + 300))
		while [ $SECONDS -lt $end ]; do
			on laptop "raft-append --print=none $((++count))"
			on birch 'raft-status -t 10s' | tail -n 1 >>verdicts
			sleep 2
		done
		wait $holder
		grep 'certificate of idle expires' verdicts >/dev/null
		! grep 'certificate of app\|has expired' verdicts || exit
		on ash 'raft-status --wait=healthy'
		on laptop "until [ \$(wc -l </root/followed) -ge $count ]; do sleep 1; done
			seq $count | cmp - /root/followed"
		for name in app 'member 2' 'member 3' 'member 4'; do
			[ "$(on ash 'raft-cert list /var/lib/raftkit/tls' | grep -c "^$name ")" -ge 6 ]
		done
	end
}
