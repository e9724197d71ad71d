#!/usr/bin/env bats
# nginx and HAProxy on host4. The client host5 cannot reach the members.

# shellcheck disable=SC2016 # The host's own shell expands them.

load hosts
load ../../programs/curl
# shellcheck disable=SC2034 # For hosts.bash.
export RECIPE='nginx or HAProxy in front of the members'

start() {
	needs_program nginx
	needs_program haproxy
	hosts_start 5
	on host5 'for n in 1 2 3; do ip route add prohibit 192.0.2.$n; done'
	client_has "endpoints = 192.0.2.4:7401,192.0.2.4:7402,192.0.2.4:7403"
}

# A proxy with default settings speaks no TLS, nor do the examples of raft-http(5).
allow_clear_text() {
	at_prompt member "sed -i 's/^require-tls.*/insecure = yes/' /etc/raftkit/[0-9]*.conf
		systemctl restart 'raftkit@*'"
	on host1 'raft-status --wait=healthy'
}

kill_member() { # HOST
	on "$1" 'kill -KILL "$(ss -Hltnp "sport = :7400" | sed "s/.*pid=//; s/,.*//")"'
}

client_has() { # SETTING...
	printf '%s\n' "timeout = $RAFT_TIMEOUT" "$@" >"$HOSTS/host5/etc/raftkit/client.conf"
}

# Start it with default settings, but for its user and its files.
start_nginx() {
	on host4 'mkdir -p /etc/nginx/conf.d; cat >/etc/nginx/nginx.conf' <<-end
		daemon off; master_process off; user root; pid /run/nginx.pid; events {}
		http {
		access_log off; include /etc/nginx/conf.d/*.conf;
		$(printf '%s_temp_path /var/cache;' client_body proxy fastcgi uwsgi scgi)
		}
	end
	start_proxy 'nginx -e stderr -c /etc/nginx/nginx.conf'
}

start_haproxy() {
	start_proxy 'haproxy -db -n 100 -f /etc/haproxy/haproxy.cfg'
}

start_proxy() { # COMMAND
	printf '[Service]\nExecStart=%s\n' "$1" >"$HOSTS/host4/etc/systemd/system/proxy.service"
	on host4 'systemctl restart proxy'
}

# The bodies are larger than nginx accepts by default, and the replies are streams.
programs_work() {
	on host5 'rm -rf work; mkdir work; cd work
		seq -f "k/%0200g=$(printf %0300d 0)" 3000 | raft-append -K= --print=none
		[ "$(raft-dump -k "k/*" -n 3000 --raw | wc -l)" = 3000 ]
		[ "$(raft-dump -k "k/*" --latest --raw | wc -l)" = 3000 ]
		raft-lock lock -- true
		raft-once "job$RANDOM" -- touch once
		raft-append -k "$$" job
		raft-each -g "g$$" -k "$$" --drain --no-newline -- touch each
		ls once each
		raft-append --delete -k "$$"
		raft-backup -q .
		raft-dump -f -k news --raw >news &
		raft-each --latest -k news -- tee latest >/dev/null &
		jobs -p >pids' >/dev/null
	is_followed one
	is_followed two
	on host5 'xargs kill <work/pids'
}

revoking_works() {
	on host5 'export RAFT_TOKEN_FILE=/mnt/boss
		raft-cert token /mnt/authority guest >guest
		RAFT_TOKEN_FILE=guest raft-dump -n 1
		raft-cert revoke /mnt/authority guest 2>said
		grep "in effect on members 1, 2, 3" said'
	run -8 on host5 'RAFT_TOKEN_FILE=guest raft-dump -n 1'
}

is_followed() { # TEXT
	on host5 "echo $1$RANDOM | tee work/sent | raft-append -k news"
	wait_for on host5 'cd work; grep -f sent news; grep -f sent latest'
}

examples_work() {
	local n
	wait_for on host4 'curl -f localhost:7401/readyz localhost:7402/readyz localhost:7403/readyz'
	for n in 1 2 3; do
		run -0 on host4 "$(curl_examples "localhost:740$n")"
		examples_printed "$output"
	done
}

@test "proxy: programs and curl work behind nginx with default settings" {
	local n status=0
	start
	allow_clear_text
	for n in 1 2 3; do
		echo "server { listen 740$n; location / { proxy_pass http://192.0.2.$n:7400; } }"
	done | on host4 'install -D /dev/stdin /etc/nginx/conf.d/raftkit.conf'
	start_nginx
	examples_work
	programs_work

	on host4 'curl -sN "localhost:7401/v1/log?follow=1&key=news"' >"$MNT/followed" &
	wait_for grep two "$MNT/followed"
	kill_member host1
	wait $! || status=$?
	[ "$status" -eq 18 ]
}

@test "proxy: programs and curl work behind HAProxy with default settings" {
	local n
	start
	allow_clear_text
	for n in 1 2 3; do
		printf '%s\n' "listen m$n" 'mode http' "bind :740$n" 'option httpchk /livez' \
			"server m 192.0.2.$n:7400 check"
	done | on host4 'install -D /dev/stdin /etc/haproxy/haproxy.cfg'
	start_haproxy
	examples_work
	client_has 'endpoints = 192.0.2.4:7402'
	programs_work
}

@test "recipe: programs with a token work through each proxy, also after a host has died" {
	local host status=0
	start
	follow allow-host
	on host1 'cp token /mnt
		raft-cert token --scope=admin /var/lib/raftkit/tls boss >/mnt/boss
		cp -r /var/lib/raftkit/tls /mnt/authority'
	on host4 "raft-cert new -q /srv/web $(name_of host4); cp /srv/web/ca.pem /mnt/proxy-ca.pem
		cat /srv/web/cert.pem /srv/web/key.pem >/etc/ssl/proxy.pem
		cp /mnt/authority/ca.pem /etc/ssl/raftkit.pem"
	on host5 'cp /mnt/proxy-ca.pem /mnt/token .'
	client_has
	put_file /etc/nginx/conf.d/raftkit.conf host4
	put_file /etc/haproxy/haproxy.cfg host4

	start_haproxy
	follow token-file
	client_has "endpoints = $(name_of host4):7400" 'cacert = /mnt/proxy-ca.pem' \
		'token-file = /mnt/token'
	programs_work
	revoking_works
	start_nginx
	programs_work
	revoking_works

	# nginx must not pass a stream that was cut off as complete, whoever has sent it.
	on host5 "curl -sN --cacert proxy-ca.pem --oauth2-bearer \$(<token) \
		'https://$(name_of host4):7400/v1/log?follow=1&key=news'" >"$MNT/followed" &
	wait_for grep two "$MNT/followed"
	for host in host{1,2,3}; do kill_member "$host"; done
	wait $! || status=$?
	[ "$status" -eq 18 ]
	on host1 'raft-status --wait=healthy'

	host_kill host1
	on host5 'raft-append -k last word'
	[ "$(on host5 'raft-dump --latest -k last --raw')" = word ]
	start_haproxy
	[ "$(on host5 'raft-dump --latest -k last --raw')" = word ]
}
