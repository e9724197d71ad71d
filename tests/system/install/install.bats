#!/usr/bin/env bats
#
# What prepare.sh has made: packages, and a Debian that has them. Hosts are copies of
# it, where systemd runs the services, if it can run here.

load ../../programs/helpers
load installed

setup() {
	needs_installed
}

@test "install: lintian finds nothing in the packages" {
	lintian --allow-root --fail-on error,warning "$MADE"/builder/raftkit-*/build/*.changes
}

@test "install: the packages create their user, and do not pull in systemd" {
	chroot "$MADE/builder" id raftkit
	[ ! -e "$MADE/builder/lib/systemd/systemd" ]
}

@test "install: programs of a tarball tell version and commit, and look nowhere else" {
	commit=$(git -C "$HERE" rev-parse --short HEAD)
	# shellcheck disable=SC2016 # For dpkg-query.
	version=$(chroot "$MADE/installed" dpkg-query -W -f '${Version}' raftkit)
	run -0 chroot "$MADE/installed" raft-node --version
	[[ "$output" == "raft-node $version ($commit), "* ]]
	dpkg-deb --fsys-tarfile "$MADE"/builder/raftkit-*/build/libraftkit-dev_*.deb |
		tar -xO --wildcards '*/raftkit.pc' | grep -xF "Version: $version"
	run -1 grep -E 'R(UN)?PATH' <(readelf -d "$MADE"/installed/usr/bin/raft-*)
}

@test "install: systemd finds nothing wrong with the units, nor too open" {
	cd "$MADE/installed/usr/lib/systemd/system"
	units=(raftkit*)
	[ "${#units[@]}" -eq 4 ]
	run -0 chroot "$MADE/installed" systemd-analyze verify --man=no \
		raftkit@1.service raftkit-backup@1.timer
	[ -z "$output" ]
	chroot "$MADE/installed" systemd-analyze security --offline=yes \
		--threshold=15 /usr/lib/systemd/system/raftkit{,-backup}@.service
}

@test "install: a backup is made in every night of the year" {
	timer=$MADE/installed/usr/lib/systemd/system/raftkit-backup@.timer
	for zone in Europe/Berlin Europe/Helsinki America/New_York; do
		TZ=$zone chroot "$MADE/installed" systemd-analyze calendar --iterations=365 \
			--base-time=2027-01-01 "$(sed -n 's/^OnCalendar=//p' "$timer")" >nights
		[ "$(grep -v UTC nights | grep -oE '2027-[0-9-]+' | sort -u | wc -l)" -eq 365 ]
	done
}

@test "install: three hosts run members as the manual says" {
	on_installed host1 host2 host3 <<-'end'
		follow 'Set up by hand'
		follow 'Back up'
		commands_of 'Members without systemd' 2 | tr -d '\0' | sed '1d; 2s|.*|cat <<end|' | sh >mnt/job
		mkdir mnt/backup
		for name in host1 host2 host3; do cron_runs "$name" /mnt/job; done
		[ "$(ls mnt/backup/raft-*.snap | wc -l)" -eq 1 ]
		on host2 'raft-append "a word"'
		[ "$(on host3 'raft-dump --raw')" = 'a word' ]
		on host1 'RAFT_CONFIG= raft-append -e localhost:7400 open; [ $? = 8 ]'
		[ "$SYSTEM" = systemd ] || exit 0
		on host1 'raft-snapshot inspect --verify /var/lib/raftkit/backup/*.snap'
		# What a backup cannot do is seen.
		on host1 'echo BACKUP_DIR=/mnt/none >/etc/raftkit/1.backup
			! systemctl start raftkit-backup@1 &&
			systemctl is-failed raftkit-backup@1'
		# A member that was killed comes again; wrong settings end it.
		on host2 'kill -9 "$(systemctl show -P MainPID raftkit@2)"'
		on host1 'raft-status --wait=healthy'
		on host2 'systemctl reload raftkit@2'
		on host2 'echo "scrub = never ever" >>/etc/raftkit/2.conf
			! systemctl restart raftkit@2 &&
			[ "$(systemctl is-active raftkit@2)" = failed ] &&
			[ "$(systemctl show -P ExecMainStatus raftkit@2)" = 2 ]'
	end
}

@test "install: one edited file a host; a cluster is upgraded, and removed" {
	next_version
	on_installed host1 host2 host3 <<-'end'
		for id in 1 2 3; do
			on host$id "sed 's/^tls .*/insecure = yes/; /^require-tls/d' \
				/usr/share/doc/raftkit/examples/member.conf \
				>/etc/raftkit/$id.conf"
			on host$id "systemctl enable --now raftkit@$id"
			on host$id 'export RAFT_ENDPOINTS=host1:7400,host2:7400,host3:7400'
		done
		on host1 'raft-status --wait=healthy'
		on host3 'i=0; while [ ! -e /mnt/enough ]; do
			echo $((++i)); sleep 0.01
			done | tee /mnt/lines | raft-append --print=none' &
		load=$!
		cp *.deb mnt/
		for id in 1 2 3; do
			on host$id 'cp -r /etc/raftkit /mnt/before.$HOSTNAME &&
				apt-get install -y /mnt/*.deb >/mnt/apt 2>&1 &&
				diff -r /etc/raftkit /mnt/before.$HOSTNAME'
			# Without systemd nobody has restarted it.
			[ "$SYSTEM" = systemd ] ||
				on host$id "systemctl restart raftkit@$id"
			on host$id "! ls -l /proc/[0-9]*/exe | grep 'raft-node (deleted)'"
			on host1 'raft-status --wait=healthy'
		done
		touch mnt/enough
		wait $load
		on host1 'raft-dump --raw | cmp - /mnt/lines && [ -s /mnt/lines ]'
		[ "$SYSTEM" = systemd ] || on host1 'systemctl stop raftkit@1'
		on host1 'dpkg --purge raftkit libraftkit0 2>&1 | grep "still in /var/lib/raftkit"'
		on host1 '! ls -l /proc/[0-9]*/exe | grep raft-node'
		on host1 '[ -d /var/lib/raftkit/1/log ]'
		on host1 '[ "$(find / -xdev -name "*raftkit*")" = /var/lib/raftkit ]'
		on host2 'raft-append "goes on"'
	end
}

@test "install: a clone is installed with two commands" {
	git clone -q --bare "$HERE/../../.." url
	# shellcheck disable=SC2016 # For that shell.
	unshare --mount bash -euc '
		mount -t tmpfs none /usr/local
		export PATH=/usr/local/bin:$PATH LDCONFIG=true
		# Quick to compile, not to run.
		unset MAKEFLAGS MAKELEVEL MFLAGS WERROR
		export CFLAGS="-O0 -g0 -w" CPPFLAGS=-U_FORTIFY_SOURCE
		git clone -q url raftkit
		make -s -j2 -C raftkit install
		[ "$(command -v raft-node)" = /usr/local/bin/raft-node ]
		raft-cluster run -n 1 -- raft-append works
		cp -a /usr/local tree
		make -s -C raftkit uninstall
		[ -z "$(find /usr/local ! -type d)" ]'
	[ "$SYSTEM" = systemd ] || return 0
	on_installed host1 <<-'end'
		cp -a tree mnt/
		on host1 'dpkg --purge raftkit 2>/dev/null && cp -a /mnt/tree/. /usr/local'
		on host1 'systemd-sysusers && systemd-tmpfiles --create &&
			systemctl daemon-reload &&
			printf "%s = %s\n" new-cluster yes insecure yes listen 0.0.0.0:7400 \
				>/etc/raftkit/1.conf &&
			systemctl start raftkit@1 && raft-append "from a clone" &&
			raft-member list | grep -F " 10.9.0.1:7400 " &&
			[ "$(readlink /proc/[1-9]*/exe | grep raft-)" = /usr/local/bin/raft-node ]'
	end
}

@test "install: a service may have a low port and a socket, as the manual says" {
	[ "$SYSTEM" = systemd ] || skip "there is no systemd"
	on_installed host1 <<-'end'
		sed -n '/^\[Service\]/,/^UMask=/p' "$SOURCES/man/raftkit-operations.7.md" >mnt/more.conf
		on host1 'printf "%s = %s\n" new-cluster yes insecure yes \
				listen 0.0.0.0:443,unix:/run/raftkit/1 >/etc/raftkit/1.conf
			install -D -t /etc/systemd/system/raftkit@1.service.d /mnt/more.conf
			systemctl daemon-reload && systemctl start raftkit@1 &&
			setpriv --reuid=nobody --regid=raftkit --clear-groups \
				raft-append -e unix:/run/raftkit/1 "by the socket" &&
			raft-dump -e localhost:443 --raw | grep "by the socket"'
	end
}

@test "install: the example for runit runs a member" {
	on_installed host1 <<-'end'
		on host1 'cp -r /usr/share/doc/raftkit/examples/runit /etc/sv/raftkit-1
			echo "new-cluster = yes" >/etc/raftkit/1.conf
			ln -s /etc/sv/raftkit-1 /etc/service/
			runsvdir /etc/service >/dev/null 2>&1 &
			raft-status --wait=leader && raft-append "with runit" &&
			[ "$(stat -c %U /var/lib/raftkit/1)" = raftkit ] &&
			sv -w 60 force-stop raftkit-1 && ! raft-status -t 1s'
	end
}

# The same packages with a higher version, in the current directory.
next_version() {
	local name
	for name in raftkit libraftkit0; do
		dpkg-deb -R "$MADE"/builder/raftkit-*/build/${name}_*.deb $name
		sed -i -E 's/^Version: .*|libraftkit0 \(= [^)]*/&.1/' $name/DEBIAN/control
		dpkg-deb -Znone -b $name >/dev/null
	done
}
