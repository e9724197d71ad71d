#!/usr/bin/env bats
# A registry of services for HAProxy, with the real HAProxy.

# shellcheck disable=SC2016 # The host's own shell expands them.

load hosts
# shellcheck disable=SC2034 # For hosts.bash.
export RECIPE='A registry of services for HAProxy'

# What the package installs, with a page that lists the servers. The hosts have no
# other user than root, and the package may be only unpacked.
install_haproxy() { # HOST
	on "$1" 'install -D -m 644 /dev/stdin /etc/haproxy/haproxy.cfg' <<-'end'
		global
		  maxconn 100
		  nbthread 1
		defaults
		  mode http
		  timeout connect 20s
		  timeout client 1m
		  timeout server 1m
		frontend stats
		  bind 127.0.0.1:81
		  stats uri /
	end
	on "$1" 'cat >/usr/local/lib/systemd/system/haproxy.service' <<-'end'
		[Service]
		ExecStart=haproxy -W -db -f /etc/haproxy/haproxy.cfg
		ExecReload=sh -c 'rm /srv/ignore 2>/dev/null || kill -USR2 $$MAINPID'
		Restart=always
	end
	on "$1" 'systemctl start haproxy'
	wait_for servers_are ''
}

# The running HAProxy has exactly these servers, whether they are up or not.
servers_are() { # LAST_BYTES
	local page
	page=$(on host1 'curl -fsS "127.0.0.1:81/;csv"') || return
	[ "$(sed -En 's/^web,192\.0\.2\.([0-9]+):8080,.*/\1/p; t; /^web,(FRONT|BACK)END,/d; /^web,/p' \
		<<<"$page" | sort | paste -sd' ')" = "$1" ]
}

answers_come_from() { # HOST...
	local host
	[ "$(on host1 'curl -fsS -m 60 "127.0.0.1/name?[1-6]"' | sort -u)" = \
		"$(for host; do name_of "$host"; done | sort)" ]
}

has_instances() { # COUNT
	[ "$(on host1 "raft-dump --latest -k '@lock/web/*' --format='%k\n'" | wc -l)" = "$1" ]
}

@test "haproxy: the servers are the living instances, whatever else is registered" {
	local host value n=0 log=$HOSTS/host1/var/log/backends.service.log
	local config=$HOSTS/host1/etc/haproxy
	needs_program haproxy
	hosts_start
	for host in host1 host2 host3; do
		on "$host" 'hostname >/srv/name; install /dev/stdin /usr/local/bin/serve' <<-'end'
			#!/bin/sh
			exec /usr/bin/python3 -m http.server -d /srv 8080
		end
	done
	put_file /etc/systemd/system/web@.service host1 host2 host3
	follow 'enable --now "web@'
	wait_for has_instances 3
	for value in $'192.0.2.9:8080\n  server forged 192.0.2.8:8080' \
		$'x\n@lock/web/forged\t192.0.2.7:8080' '192.0.2.6:8080 backup' \
		192.0.2.256:8080 192.0.2.5:65536 192.0.2.08:8080 '$(touch /srv/forged)' '' \
		192.0.2.1:8080; do
		n=$((n + 1))
		printf %s "$value" | on host1 "cd /var/lib/raftkit/tls
			curl -fsS --cacert ca.pem --cert cert.pem --key key.pem -X PUT --data-binary @- \
			--retry 20 'https://localhost:7400/v1/keys/@lock/web/bad%20$n?reserved=1'"
	done

	install_haproxy host1
	put_file /usr/local/sbin/set-backends host1
	put_file /etc/systemd/system/backends.service host1
	follow 'enable --now backends'
	wait_for servers_are '1 2 3'
	wait_for answers_come_from host1 host2 host3
	[ "$(grep 'not an address' "$log" | sort -u | wc -l)" = 8 ]

	host_kill host2
	wait_for servers_are '1 3'
	wait_for answers_come_from host1 host3

	# A configuration that HAProxy rejects is not installed, and is tried again.
	echo nonsense >>"$config/base.cfg"
	host_boot host2
	wait_for grep nonsense "$log"
	run -1 grep nonsense "$config/haproxy.cfg"
	wait_for answers_come_from host1 host3
	sed -i /nonsense/d "$config/base.cfg"
	wait_for servers_are '1 2 3'
	wait_for answers_come_from host1 host2 host3

	# So is a reload that HAProxy has ignored.
	touch "$HOSTS/host1/srv/ignore"
	on host3 'systemctl stop web@192.0.2.3'
	wait_for test ! -e "$HOSTS/host1/srv/ignore"
	wait_for servers_are '1 2'
}
