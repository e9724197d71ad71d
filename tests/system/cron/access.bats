#!/usr/bin/env bats
# raft-setup crontab gives the users of a crontab their certificates.
# shellcheck disable=SC2016 # The hosts expand these.

load site

# The functions that the tests call on the hosts.
export ACCESS='
	exits() { "${@:2}" >/mnt/out 2>&1; local status=$?; cat /mnt/out >&2; [ $status -eq "$1" ]; }
	keys_of() { raft-cert owner "/etc/raftkit/users/$(id -u "$1")/tls" | sed "s/ .* keys=/ /"; }'

@test "access: a user keeps the patterns of each crontab, until its name is revoked" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		crontab_with shop root backup www-data >mnt/shop
		echo '@reboot postgres echo up' >>mnt/shop
		crontab_with blog www-data backup >mnt/blog
		on host2 "$ACCESS"
		on host2 "raft-setup invite --keys='a \"b\\' backup.host2 | raft-setup client --user=backup -"
		on host2 'exits 0 raft-setup crontab /mnt/shop'
		[ "$(grep -c '^changed: ' mnt/out) $(wc -l <mnt/out)" = '2 2' ]
		on host2 'raft-setup crontab /mnt/blog && { keys_of backup; keys_of www-data; } >/mnt/keys'
		printf '%s\n' 'backup.host2 a "b\\,blog/backup/*,shop/backup/*' \
			'www-data.host2 blog/*,shop/www-data/*' | diff - mnt/keys
		on host2 '[ ! -e "/etc/raftkit/users/$(id -u postgres)" ]'
		for file in shop blog; do
			on host2 "exits 0 raft-setup crontab /mnt/$file"
			[ "$(<mnt/out)" = 'nothing to do' ]
		done

		on host2 'raft-cert revoke /var/lib/raftkit/tls backup.host2'
		on host2 'raft-setup crontab /mnt/blog && keys_of backup >/mnt/keys'
		[ "$(<mnt/keys)" = 'backup.host2 blog/backup/*' ]

		# A certificate that the user has made itself adds no pattern.
		on host2 'raft-cert new /srv/ca && raft-cert client --keys="secret/*" /srv/ca backup.host2 &&
			cp /srv/ca/backup.host2/{cert,key}.pem "/etc/raftkit/users/$(id -u backup)/tls"'
		on host2 'raft-setup crontab /mnt/shop && keys_of backup >/mnt/keys'
		[ "$(<mnt/keys)" = 'backup.host2 blog/backup/*,shop/backup/*' ]
	end
}

@test "access: other certificates stay, and a file that cannot be used changes nothing" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		on host1 "$ACCESS"
		crontab_with shop root backup nosuch >mnt/shop
		on host1 'exits 1 raft-setup crontab /mnt/shop'
		grep 'no user "nosuch"' mnt/out
		on host1 'exits 1 raft-setup crontab /mnt/absent'
		echo '* * * * * root true' >mnt/shop
		on host1 'exits 1 raft-setup crontab /mnt/shop'
		crontab_with a,b root backup >mnt/shop
		on host1 'exits 1 raft-setup crontab /mnt/shop'
		crontab_with shop root backup www-data postgres >mnt/shop
		on host1 'install -m 666 /mnt/shop /srv/open && exits 7 raft-setup crontab /srv/open'
		# Its owner could name another crontab in it, and get all keys of that one.
		crontab_with shop backup backup >mnt/own
		on host1 'install -m 644 -o backup /mnt/own /srv/own && exits 7 raft-setup crontab /srv/own'
		grep 'backup .* other than root can write' mnt/out
		on host1 '[ ! -e /etc/raftkit/users ]'

		on host1 'raft-setup invite --keys="logs/*" shipper | raft-setup client --user=backup -'
		on host1 'raft-setup invite --scope=read --keys="books/*" postgres.host1 | raft-setup client --user=postgres -'
		on host1 'exits 7 raft-setup crontab /mnt/shop'
		grep 'backup .* has the name shipper' mnt/out
		grep 'postgres .* another scope' mnt/out
		on host1 '{ keys_of backup; keys_of postgres; keys_of www-data; } >/mnt/keys'
		printf '%s\n' 'shipper logs/*' 'postgres.host1 books/*' 'www-data.host1 shop/www-data/*' | diff - mnt/keys

		# Users who have access in another way are not limited.
		on host1 'raft-setup invite shipper | raft-setup client --user=backup -'
		on host1 'raft-setup invite postgres.host1 | raft-setup client --user=postgres -'
		on host1 'exits 0 raft-setup crontab /mnt/shop'
		[ "$(<mnt/out)" = 'nothing to do' ]

		for id in 1 2 3; do on "host$id" "systemctl stop raftkit@$id"; done
		on host1 'exits 4 raft-setup crontab /mnt/shop'
	end
}

@test "access: an unusual name stops no other user, and a crontab that a user cannot read is a fault" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		on host1 "$ACCESS"
		on host1 'echo al@corp:x:61003:61003::/:/bin/false >>/etc/passwd'
		crontab_with shop root al@corp backup >mnt/shop
		on host1 'exits 7 raft-setup crontab /mnt/shop'
		grep 'al@corp .* cannot be the name' mnt/out
		on host1 '[ "$(keys_of backup)" = "backup.host1 shop/backup/*" ]'

		crontab_with shop root www-data >mnt/shop
		on host1 'install -m 600 /mnt/shop /etc/cron.d && exits 1 raft-setup crontab /etc/cron.d/shop'
		grep 'www-data cannot read' mnt/out
	end
}

@test "access: a host without a member, or without the CA's key, prints what to run" {
	with_cron <<-'end'
		site_begin '2027-02-01 11:59'
		crontab_with shop root backup >mnt/shop
		crontab_with blog root backup >mnt/blog
		on client "$ACCESS"
		on client 'exits 3 raft-setup crontab /mnt/shop'
		for user in root backup; do
			on host1 "$(sed -n "s/.*member's host: *\(.* $user.client\)\$/\1/p" mnt/out) >/mnt/invitation"
			on client "$(sed -n "s/.*this host: *\(.*=$user -\)\$/\1/p" mnt/out) </mnt/invitation"
		done
		on client 'exits 0 raft-setup crontab /mnt/shop'

		on host3 "$ACCESS"
		on host3 'raft-setup authority save >/srv/ca.tar && raft-setup authority drop </srv/ca.tar'
		on host3 'exits 0 raft-setup crontab /mnt/shop && exits 3 raft-setup crontab /mnt/blog'
		on host3 '[ "$(keys_of backup)" = "backup.host3 shop/backup/*" ]'
	end
}
