#!/usr/bin/env bats
#
# The example playbook, with real Ansible, on hosts with systemd that lack the packages.

load ../../programs/helpers
load installed

setup() {
	needs_installed
	[ "$SYSTEM" = systemd ] || skip "$(cat "$MADE/system")"
}

on_site() {
	cat "$HERE/playbook.bash" - | IMAGE=bare on_unrelated ash birch cedar web
}

@test "playbook: it sets up a site, changes nothing the second time, and repairs clients" {
	on_site <<-'end'
		UNREACHABLE=cedar play_fails 'No member works'
		play_fails 'without --limit' --limit raftkit_members
		sed -i 's|raftkit_logs: \[|&"/var/log/a %b $c/*", |
			s|raftkit_nightly: .*|raftkit_nightly: cd /; printf %s "done" \| raft-append -k nightly|' site/inventory.yml
		play -vvv
		voters_are '1 2 3'
		[ "$(on ash 'raft-status -J' | grep -cF '"keep":["logs/*=30d,20GiB"]')" -eq 3 ]
		on cedar 'systemctl is-active raftkit-backup@3.timer && systemctl start raftkit-backup@3 &&
			ls /var/lib/raftkit/backup/*.snap.zst | xargs -n 1 raft-snapshot inspect --verify'
		for name in ash web; do
			ships $name first
			on $name '[ "$(stat -c %U /proc/$(systemctl show -P MainPID raftkit-ship))" = raftkit-ship ]'
			fails 8 $name 'runuser -u raftkit-ship -- raft-append -k logs/birch/dpkg.log forged'
			on ash "raft-cert list /var/lib/raftkit/tls | grep '^ship-$name '"
			on $name 'systemctl is-active raftkit-nightly.timer && systemctl start raftkit-nightly'
		done
		[ "$(on web 'raft-dump -k nightly --raw')" = done ]
		on web 'mkdir "/var/log/a %b \$c" && echo odd >"/var/log/a %b \$c/log" && chmod -R a+rX /var/log/a\ *'
		on ash 'timeout 600 sh -c "until raft-dump -k \"logs/web/a*\" --raw | grep -x odd; do sleep 1; done"'
		play_changes_nothing
		play_changes_nothing --check

		# Both certificates of web expire, and the set-up of cedar's shipper was interrupted.
		# The first member is unreachable, which must not keep the others from being repaired.
		own=/var/lib/raftkit-ship/.config/raftkit
		on ash 'cd /var/lib/raftkit/tls && raft-cert client --for=1s . brief && cp brief/{cert,key}.pem /mnt'
		on web "for dir in /etc/raftkit $own; do cp /mnt/*.pem \$dir/tls; done
			while raft-dump -t 10s -n 1; do sleep 1; done; systemctl restart raftkit-ship"
		on cedar "sed -i '2,\$d' $own/client.conf && systemctl restart raftkit-ship"
		UNREACHABLE=ash play_fails UNREACHABLE -vvv
		on web 'raft-append repaired'
		ships web second
		ships cedar second
		no_log_has_a_secret
	end
}

@test "playbook: it heals the cluster after a member is wiped, and never begins a second one" {
	on_site <<-'end'
		# The first wipe meets members that still need an upgrade.
		install_release ash birch cedar
		three ash birch cedar --share-key
		on ash 'raft-append before && cp -r /var/lib/raftkit/tls /mnt/old'
		cluster=$(cluster_of ash)
		rebuild ash
		UNREACHABLE='birch cedar' play_fails 'No member works'
		on birch 'systemctl stop raftkit@2'
		play_fails 'No member works' --limit ash
		on ash '[ ! -e /var/lib/raftkit ]'
		on birch 'systemctl start raftkit@2'

		play -vvv
		voters_are '2 3 4'
		has_version_of site/packages ash birch cedar web
		fails 8 birch "raft-dump --tls=/mnt/old -e only=$(address_of cedar)"

		on cedar 'systemctl stop raftkit@3 && rm -r /var/lib/raftkit'
		play_fails 'raft-setup reset' -vvv
		on cedar 'raft-setup reset'
		play -vvv
		on cedar 'grep "^keep = \"" /etc/raftkit/5.conf && ! journalctl -u raftkit@5 | grep Stopping'
		voters_are '2 4 5'
		for name in ash birch cedar; do [ "$(cluster_of $name)" = "$cluster" ]; done
		on web 'raft-dump --raw | grep -x before'
		on cedar 'systemctl is-active raftkit-backup@5.timer'
		ships cedar healed
		no_log_has_a_secret

		# Only one member remembers the cluster, and then only the client.
		on ash 'raft-snapshot save -o /mnt/backup.snap'
		for name in ash birch; do rebuild $name; done
		sed -i 's/^\( *\)web:/#&/' site/inventory.yml
		play_fails 'No member works'
		sed -i 's/^#\( *web:\)/\1/' site/inventory.yml
		rebuild cedar
		play_fails 'No member works'
		on ash '[ ! -e /var/lib/raftkit ]'
		on birch 'dpkg -i /var/cache/raftkit/*.deb && raft-setup -q restore --share-key /mnt/backup.snap'
		play
		voters_are '1 2 3'
		on web 'raft-dump --raw | grep -x before'
		ships web restored
	end
}

@test "playbook: it upgrades the last release under load, and loses no line and no job" {
	on_site <<-'end'
		dpkg-deb -x mnt/raftkit_*.deb release
		take_inventory release
		install_release ash birch cedar web
		on ash 'raft-setup new --share-key' >said
		on birch "$(next_line)" >said
		play_fails 'fewer than three voters' --limit ash
		has_version_of mnt ash
		on cedar "$(next_line)"

		on ash 'raft-setup invite web' | on web 'raft-setup client -'
		unit() { # NAME COMMAND
			printf '[Service]\nExecStart=%s\nKillMode=mixed\n' "$2" |
				on web "cat >/etc/systemd/system/$1.service && systemctl start $1"
		}
		touch mnt/app.log
		unit app-ship 'raft-ship -f -k app --state=/var/lib/app-ship /mnt/app.log'
		unit worker 'raft-each -g work -k jobs --newline -- tee -a /mnt/done'
		on web 'i=0; while [ ! -e /mnt/enough ]; do echo $((++i)); sleep 0.5; done |
			tee -a /mnt/app.log | raft-append -k jobs --print=none' &
		load=$!
		until [ -s mnt/done ]; do sleep 0.1; done
		sed -i 's/raftkit_services: .*/raftkit_services: [app-ship, worker]/' site/inventory.yml
		play
		touch mnt/enough
		wait $load

		has_version_of site/packages ash birch cedar web
		for name in ash birch cedar web; do
			on $name '! ls -l /proc/[0-9]*/exe | grep "raft-.* (deleted)"'
		done
		for name in ash birch cedar; do
			on $name 'journalctl -q -o short-unix -u "raftkit@*" _PID=1' >>events
		done
		# Each member stopped twice, for the packages and for `keep', and never two at once.
		[ "$(sort -n events | grep -oE 'Stopping|Started' | xargs)" = \
			"Started Started Started$(printf ' Stopping Started%.0s' {1..6})" ]
		on web 'systemctl is-active app-ship && systemctl is-active worker'
		on web 'timeout 600 sh -c "until raft-dump -k app --raw | cmp - /mnt/app.log &&
			sort -nu /mnt/done | cmp - /mnt/app.log; do sleep 1; done"'
	end
}

@test "playbook: it returns to the last release only if it is told to" {
	on_site <<-'end'
		dpkg-deb -x mnt/raftkit_*.deb release
		take_inventory release
		install_release ash birch cedar
		on ash 'raft-setup new --share-key' >said
		on birch "$(next_line)" >said
		on cedar "$(next_line)"
		play --limit ash
		has_version_of site/packages ash

		rm site/packages/*
		cp mnt/*.deb site/packages
		play_fails allow-downgrades --limit ash
		play --limit ash -e raftkit_downgrade=true
		has_version_of mnt ash
	end
}

@test "playbook: it needs no variable, fails on a broken site, and leaves units that tell of trouble" {
	on_site <<-'end'
		set_variables
		play_fails 'without --check' --check
		# A variable may be empty, and a list may be one word.
		sed -i 's/birch:/& {raftkit_backup: , raftkit_address: , raftkit_wait: , raftkit_services: worker}/' \
			site/inventory.yml
		play
		on birch 'systemctl is-active raftkit-backup@2.timer'
		sed -i 's/birch:.*/birch:/' site/inventory.yml

		# The client uses another cluster, which works.
		on web 'eval "$(raft-cluster up -s -n 1 -d /root/other)" && cp $RAFT_TLS/*.pem /etc/raftkit/tls &&
			echo $RAFT_ENDPOINTS >/etc/raftkit/members'
		[ "$(cluster_of web)" != "$(cluster_of ash)" ]
		play --limit web
		[ "$(cluster_of web)" = "$(cluster_of ash)" ]
		on web 'raft-lock deploy -- true && ! id raftkit-ship && ! ls /etc/systemd/system/raftkit*'
		on ash '! grep ^keep /etc/raftkit/1.conf && systemctl start raftkit-watch'
		on ash 'systemctl is-active raftkit-backup@1.timer && systemctl is-active raftkit-watch.timer'

		# Each host has a fault of its own.
		set_variables 'raftkit_logs: ["/srv/**/*.log"]' 'raftkit_logs_exclude: [private]' \
			'raftkit_backup: {BACKUP_DIR: /srv/backup}' 'raftkit_nightly: echo no luck; false' \
			'raftkit_on_failure: cat >>"/srv/told-$1"'
		on ash 'install -d -o raftkit /srv/metrics && echo BACKUP_METRICS=/srv/metrics >/etc/raftkit/1.backup'
		fault=/run/systemd/system/raftkit-ship.service.d
		printf '[Service]\nExecStart=\nExecStart=raft-ship --wrong\n' | on ash "mkdir $fault && cat >$fault/a.conf"
		on birch 'mkdir /srv/backup && mount -t tmpfs -o size=8m,mode=755 none /srv/backup'
		# The real pager would wait for a key.
		printf '#!/bin/sh\necho paged\n' | on birch 'install /dev/stdin /usr/bin/less'
		on web 'mkdir /srv/{app,private} && umask 077 && touch /srv/{app,private}/"a b.log"'
		play --check
		grep '^web .* changed=[1-9]' played
		on web '! id raftkit-ship && ! ls /etc/systemd/system/raftkit*'
		sed -i "s/cedar:/& {raftkit_address: '$(address_of cedar):7401'}/" site/inventory.yml
		play_fails 'cannot read /srv/app/a b.log'
		! grep 'cannot read /srv/private\|paged' played || exit
		grep '^fatal: .ash.*the probe line has not arrived' played
		grep '^fatal: .birch.*the backup to /srv/backup has failed' played
		on ash "ls /srv/backup/*.snap /srv/metrics/*.prom && rm -r $fault && systemctl daemon-reload"
		fails 1 birch raftkit-watch >said
		grep 'the last backup has failed' said
		on birch 'chown raftkit /srv/backup'
		for name in ash birch cedar web; do follow_advice $name; done
		play

		# The disk has filled up since the last backup, and two patterns can match no log.
		fails 1 birch 'cat /dev/zero >/srv/backup/filler'
		play_fails 'the backup to /srv/backup has failed' --limit birch,web \
			-e '{raftkit_logs: [/srv/app, "/srv/{a,b}.log"]}'
		grep '^fatal: .web.*/srv/app ships nothing.*b}.log ships nothing' played
		on birch 'rm /srv/backup/filler && systemctl start raftkit-backup@2'

		is_told() { # HOST UNIT TEXT
			fails 1 $1 "systemctl start $2"
			on $1 "timeout 600 sh -c 'until grep -s \"$3\" /srv/told-$2.service; do sleep 1; done'"
		}
		on web 'systemctl is-active raftkit-probe.timer'
		on ash raftkit-watch
		fails 1 ash 'raftkit-watch "-1 hour"' >said
		grep '^web is silent' said
		is_told web raftkit-nightly 'no luck'
		is_told ash raftkit-watch 'WARNING.*nightly'

		# A member is dead, which does not concern a run that turns all off on two other hosts.
		on cedar 'systemctl stop raftkit@3'
		set_variables 'raftkit_backup: false' 'raftkit_wait: 5s'
		play --limit ash,web
		on web '! ls /etc/systemd/system/raftkit* && ! systemctl is-active raftkit-{ship,nightly.timer}'
		on web '! systemctl --failed | grep raftkit'
		fails 3 ash 'systemctl is-active raftkit-backup@1.timer'
		fails 1 ash 'raftkit-watch "-1 hour"' >said
		[ "$(awk '/is silent/ { print $1 }' said | sort | xargs)" = 'birch cedar' ]
		sed -i '/web:/d' site/inventory.yml
		UNREACHABLE='birch cedar' play_fails 'the cluster is not healthy'
		sed -i '/cedar:/d' site/inventory.yml
		play_fails 'raft-setup remove ID'
		grep -F 'not in the inventory: ship-cedar, ship-web, web.' played
	end
}

@test "playbook: a witness gets no backups and no key of the CA, and stays a witness" {
	on_site <<-'end'
		is_witness() { # ID
			on birch 'raft-status --wait=healthy'
			[ "$(on birch 'raft-status --fields=id,witness' | grep true | cut -f 1)" = "$1" ]
			on ash '[ -z "$(find /var/lib/raftkit -name "ca-key*" -o -name "raft-*.snap*")" ]'
			on ash "! systemctl is-enabled raftkit-backup@$1.timer && systemctl start raftkit-watch"
		}
		# The first host would otherwise begin the cluster.
		sed -i 's/ash:/& {raftkit_witness: true}/' site/inventory.yml
		play
		is_witness 2
		on cedar 'ls /var/lib/raftkit/tls/ca-key.pem /var/lib/raftkit/backup/*.snap.zst'

		# The inventory does not name the witness, as those of 0.8.0 cannot.
		sed -i 's/ash:.*/ash:/' site/inventory.yml
		play_changes_nothing
		sed -i 's/cedar:/& {raftkit_witness: true}/' site/inventory.yml
		play_fails 'only one witness, but this would have ash and cedar'
		sed -i 's/cedar:.*/cedar:/' site/inventory.yml
		rebuild ash
		sed -i.kept 's/ ash:/ web:/; /raftkit_clients:/,/web:/d' site/inventory.yml
		play_fails 'witness 2 does not answer'
		on web '[ ! -e /etc/raftkit/[0-9]*.conf ]'

		# The new rule restarts the data members, for which the witness must count as a voter.
		sed 's/30d,20GiB/7d/' site/inventory.yml.kept >site/inventory.yml
		play -vvv
		is_witness 4
		on birch 'raft-cert list /var/lib/raftkit/tls | grep "^member 2 .*revoked"'
		[ "$(on ash 'raft-status --fields=status.keep.0' | xargs)" = 'logs/*=7d logs/*=7d -' ]
		no_log_has_a_secret
	end
}

@test "playbook: a run and the timer notice the same faults" {
	on_site <<-'end'
		set_variables 'raftkit_logs: ["/var/log/*.log", "/var/log/shop/*.log"]'
		cp mnt/raftkit_*.deb site/packages/raftkit_0.1_all.deb
		play_fails 'of one version'
		rm site/packages/raftkit_0.1_all.deb
		on ash 'ip address add 10.9.1.1/24 dev eth0'
		play_fails 'add raftkit_address=HOST'
		! grep -e --address played || exit
		on ash 'ip address delete 10.9.1.1/24 dev eth0'
		play
		for name in ash web; do on $name 'systemctl start raftkit-watch'; done

		# A failed job fails only the timer. The timer notices a disabled member, which a run enables.
		fails 3 web 'raft-once -q --every=1d report -- sh -c "exit 3"'
		on birch 'systemctl disable raftkit@2'
		fails 1 birch raftkit-watch >said
		grep 'would not start at boot' said
		grep 'WARNING.*report' said
		play
		grep 'WARNING.*report' played
		on web 'raft-once --remove report'
		on birch 'raftkit-watch'

		# One log of web is stuck, while its probe lines arrive. The backups of birch are old,
		# and the next one hangs.
		on web 'systemctl stop raftkit-ship && state=$(echo /var/lib/raftkit-ship/state/dpkg.log.*/state) &&
			cp -p $state /root && : >$state && systemctl start raftkit-ship'
		fault=/run/systemd/system/raftkit-backup@2.service.d
		printf '[Service]\nExecStart=\nExecStart=sleep infinity\n' | on birch "mkdir $fault && cat >$fault/a.conf"
		on birch 'touch -d "37 hours ago" /var/lib/raftkit/backup/* && systemctl daemon-reload &&
			systemctl restart raftkit-backup@2.timer && systemctl start --no-block raftkit-backup@2'
		[ "$(on birch 'systemctl show -P TimeoutStartUSec raftkit-backup@2')" = 20h ]
		both_fail web 'a log is not shipped'
		grep '^fatal: .birch.*the one that is running may hang' played
		grep '^ *"a log is not shipped.*systemctl restart raftkit-ship"$' played
		fails 1 birch raftkit-watch >said
		grep 'the one that is running may hang' said
		on birch "rm -r $fault && systemctl daemon-reload"
		on web 'cp -p /root/state /var/lib/raftkit-ship/state/dpkg.log.*/'
		for name in birch web; do
			follow_advice $name
			on $name raftkit-watch
		done

		# web cannot list a directory. Then it loses a line while its shipper is down.
		on web 'install -d -m 711 /var/log/shop'
		fails 1 web raftkit-watch >said
		grep '/var/log/shop is not shipped' said
		on web 'chmod 755 /var/log/shop && echo 1 >/var/log/app.log'
		on ash 'timeout 600 sh -c "until raft-dump -k logs/web/app.log --raw | grep -x 1; do sleep 1; done"'
		on web 'systemctl stop raftkit-ship && cd /var/log && echo 2 >>app.log && rm app.log &&
			echo 3 >app.log && systemctl start raftkit-ship'
		both_fail web 'lines may be missing'
		follow_advice web
		on web raftkit-watch

		on cedar 'rm /var/lib/raftkit/backup/*'
		fails 1 cedar raftkit-watch >said
		grep 'has no backup' said

		# web reaches only ash, and the inventory takes a data member for a witness.
		for name in birch cedar; do on web "ip route add unreachable $(address_of $name)"; done
		sed -i 's/cedar:/& {raftkit_witness: true}/' site/inventory.yml
		play_fails 'this host reaches only one member'
		grep '^fatal: .cedar.*member 3 is a data member' played
		for name in birch cedar; do on web "ip route delete unreachable $(address_of $name)"; done

		# web is renamed.
		sed -i 's/cedar:.*/cedar:/; s/ web:/ shop: {ansible_host: web}/' site/inventory.yml
		play
		on web 'echo renamed >>/var/log/dpkg.log'
		on ash 'timeout 600 sh -c "until raft-dump -k logs/shop/dpkg.log --raw | grep -x renamed; do sleep 1; done"'
		fails 1 ash 'raftkit-watch "-1 hour"' >said
		[ "$(awk '/is silent/ { print $1 }' said | sort | xargs)" = 'ash birch cedar shop' ]

		for name in ash birch cedar; do
			on $name 'rm /var/lib/raftkit/tls/ca-key.pem && systemctl reload "raftkit@*"'
		done
		on ash 'timeout 600 sh -c "while raft-status --plugin; do sleep 1; done"'
		both_fail ash 'no member can sign'
	end
}

@test "playbook: restarts call no failure command, and uninstalling leaves nothing running" {
	on_site <<-'end'
		sed -i 's|raftkit_on_failure: .*|raftkit_on_failure: echo "$1" >>/srv/told|' site/inventory.yml
		play
		commands_of 'Test the failure command' | sed -z 's/^host1/cedar/' >commands
		run_commands
		[ "$(on cedar 'cat /srv/told && rm /srv/told')" = test ]

		# The shipper is about to be restarted. Debian 13's systemd then starts the failure unit.
		setting=/run/systemd/system/raftkit-ship.service.d
		printf '[Service]\nRestartSec=1h\n' | on cedar "mkdir $setting && cat >$setting/a.conf"
		on cedar 'systemctl daemon-reload && systemctl kill -s KILL raftkit-ship &&
			until [ "$(systemctl show -P SubState raftkit-ship)" = auto-restart ]; do sleep 0.1; done
			systemctl start raftkit-on-failure@raftkit-ship.service.service && [ ! -e /srv/told ]'
		# After exit status 2, it stays failed.
		printf '[Service]\nExecStart=\nExecStart=raft-ship --wrong\n' | on cedar "cat >$setting/a.conf"
		on cedar 'systemctl daemon-reload && systemctl restart raftkit-ship &&
			timeout 600 sh -c "until grep -sx raftkit-ship.service /srv/told; do sleep 1; done"'
		on cedar "rm -r $setting /srv/told"

		# What was not uninstalled returns after a reboot. The host seems to have been off for a day.
		on cedar 'touch -d "38 hours ago" /var/lib/raftkit/backup/* /var/lib/systemd/timers/stamp-raftkit-*'
		reboot cedar
		on cedar 'systemctl is-active raftkit-ship && systemctl is-active raftkit-watch.timer'
		voters_are '1 2 3'
		on cedar 'timeout 60 sh -c "until systemctl show -P ExecMainPID raftkit-probe | grep -vx 0; do sleep 1; done"'
		on cedar raftkit-watch

		is_clean() { # HOST
			on $1 '! systemctl list-units --all --no-legend "raftkit*" | grep -E "running|waiting|activating|failed"'
			on $1 '! ls -l /proc/[0-9]*/exe | grep /raft-'
			on $1 '! find /etc /usr/local /var/cache /var/log -name "raftkit*" | grep .'
			on $1 '! grep -rl "PRIVATE KEY" /var/lib/raftkit-ship'
			on $1 '[ ! -e /srv/told ]'
		}
		commands_of Uninstall | sed -z 's/^host1/ash/; s/host3/cedar/g' >member
		# A client needs the same steps, except for those of raft-setup.
		sed -z '/raft-setup/d; s/cedar/web/g' member | cat member - >commands
		run_commands
		for name in cedar web; do
			is_clean $name
			reboot $name
			is_clean $name
		done
		voters_are '1 2'
		fails 1 ash 'raftkit-watch "-1 hour"' >said
		[ "$(awk '/is silent/ { print $1 }' said | sort | xargs)" = 'ash birch' ]
	end
}
