#!/usr/bin/env bats

load hosts

export RECIPE='Targets for Prometheus and Traefik'

targets_are() { # HOST...
	local host
	[ "$(on host3 'curl -sSf localhost:9090/api/v1/targets' |
		jq -r '.data.activeTargets[].labels.instance' | sort)" = \
		"$(for host; do echo "$(name_of "$host"):9100"; done | sort)" ]
}

# Whether exactly these hosts answer four requests in a row.
served_by() { # HOST...
	local answers
	answers=$(on host3 'curl -sSf --fail-early -m 10 localhost/{,,,}') || return
	[ "$(sort -u <<<"$answers" | xargs)" = "$*" ]
}

@test "recipe: Prometheus and Traefik follow their keys after a host has died" {
	local host
	needs_program prometheus
	needs_program traefik traefik
	hosts_start
	follow 'raft-setup invite'
	renewal_job_works host3 /etc/targets-tls
	follow 'raft-append -k prometheus/node'
	for host in "${ALL[@]}"; do
		on "$host" "echo $host >/srv/index.html
			/usr/bin/python3 -m http.server -d /srv 8000 &>/var/log/app &"
	done
	put_file /etc/prometheus/prometheus.yml host3
	put_file /etc/traefik/traefik.yml host3
	put_file /etc/systemd/system/traefik.service host3
	on host3 'systemctl enable --now traefik
		prometheus --config.file=/etc/prometheus/prometheus.yml &>/var/log/prometheus.log &'
	wait_for targets_are host1 host2
	wait_for served_by host1 host2

	host_kill host1
	wait_for served_by host2
	on host2 "$(block 'raft-append -k prometheus/node' |
		sed "s/^host1# //; s/$(name_of host1)/$(name_of host3)/")"
	wait_for targets_are host2 host3
	wait_for served_by host2 host3
}
