#!/usr/bin/env bats
#
# The steps of raftkit-upgrade(7), by hand, on a site that the last release has set up: two
# servers, a witness and a client, with certificates and under load.

load ../../programs/helpers
load installed

setup() {
	needs_installed
	[ "$SYSTEM" = systemd ] || skip "$(cat "$MADE/system")"
}

@test "upgrade: a site with a witness loses nothing, and can go back" {
	cat "$HERE/playbook.bash" - <<-'end' | IMAGE=bare on_unrelated ash birch cedar web
		mkdir mnt/new
		cp site/packages/*.deb mnt/new
		install_release ash birch cedar web
		on ash 'raft-setup new --share-key' >said
		on birch "$(next_line)" >said
		on cedar "$(next_line) --witness"
		on ash 'raft-setup invite --scope=admin web' | on web 'raft-setup client -'

		unit() { # NAME COMMAND
			printf '[Service]\nExecStart=%s\nKillMode=mixed\n' "$2" |
				on web "cat >/etc/systemd/system/$1.service && systemctl start $1"
		}
		echo 'read -r job; [ $job != 2 ] || [ -e /mnt/mended ] && echo $job >>/mnt/done' >mnt/job
		touch mnt/app.log
		unit shipper 'raft-ship -f -k app --state=/var/lib/shipper /mnt/app.log'
		unit worker 'raft-each -g work -k jobs --tries=1 --newline -- sh /mnt/job'
		on web 'i=0; while [ ! -e /mnt/enough ]; do echo $((++i)); sleep 0.2; done |
			tee -a /mnt/app.log | raft-append -k jobs --print=none' &
		load=$!
		on web 'raft-lock held -- sh -c "until [ -e /mnt/enough ]; do sleep 0.2; done"' &
		holder=$!
		nightly='raft-once --every=1d nightly -- sh -c "echo ran >>/mnt/nightly"'
		on web "$nightly"
		on web "until raft-each -g work --failed -J | grep '\"data\":\"2\"'; do sleep 0.2; done"

		on ash 'raft-snapshot save -o /mnt/before.snap && raft-setup authority save >/mnt/authority.tar'
		saved=$(on ash 'raft-dump -k jobs --raw /mnt/before.snap' | wc -l)
		take() { # DIR HOST
			# Only a terminal gets that line.
			on "$2" "until script -qec raft-status /dev/null | grep 'any one member may fail'; do sleep 1; done"
			on "$2" "apt-get install -y --allow-downgrades /$1/*.deb >/dev/null"
			on "$2" 'raft-status --wait=healthy'
			has_version_of "$1" "$2"
		}
		take mnt/new cedar
		take mnt/new ash
		take mnt/new birch
		for name in cedar ash; do
			take mnt "$name"
			take mnt/new "$name"
		done
		take mnt/new web
		on web 'systemctl restart worker shipper'
		touch mnt/enough mnt/mended
		wait "$load"
		wait "$holder"

		on web "$nightly"
		[ "$(cat mnt/nightly)" = ran ]
		on web 'raft-each -g work --retry 2>&1 && raft-status --wait=healthy'
		until sort -nu mnt/done | cmp -s - mnt/app.log; do sleep 0.2; done
		on web 'until raft-dump -k app --raw | cmp -s - /mnt/app.log; do sleep 0.2; done'
		on web 'raft-dump -k jobs --raw | cmp - /mnt/app.log && raft-status --work'

		# The witness still stands in for a server.
		on ash 'systemctl stop raftkit@1'
		on web 'raft-append -k late one'

		# The last release opens the directories, and restores the backup.
		on ash 'systemctl start raftkit@1'
		take mnt ash
		on ash 'raft-dump -k late --raw --stale' | grep -x one
		on web 'systemctl stop worker shipper'
		for name in birch cedar ash; do on "$name" 'raft-setup reset'; done
		install_release birch cedar web
		on ash 'raft-setup restore --authority=/mnt/authority.tar /mnt/before.snap' >said
		on birch "$(next_line)" >said
		on cedar "$(next_line) --witness"
		on web 'raft-status --wait=healthy'
		[ "$(on web 'raft-dump -k jobs --raw' | wc -l)" -eq "$saved" ]
		on web "raft-each -g work --failed -J | grep '\"data\":\"2\"'"
	end
}
