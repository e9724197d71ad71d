#!/usr/bin/env bats
#
# The rules and the board, with a real Prometheus that scrapes a real cluster.

load ../../programs/helpers

SHARE=$BATS_TEST_DIRNAME/../../../cmd/files/share/raftkit
OF_WORK='^raftkit_(work|job|queue)_'

# Three members with certificates, of which one can sign, and a Prometheus that has
# the rules.
setup() {
	local port
	cd "$BATS_TEST_TMPDIR" || return
	SAFE=1 cluster_start 3 --sign-head=1d
	cp "$RAFT_TLS/ca-key.pem" "$RAFT_TLS/member-1"
	kill -HUP "$(<"$RAFT_CLUSTER_DIR/1.pid")"
	port=$(free_port)
	prometheus=http://127.0.0.1:$port
	cat >prometheus.yml <<-end
		global: {scrape_interval: 1s, evaluation_interval: 1s}
		rule_files: [$(realpath "$SHARE/alerts.yml")]
		scrape_configs:
		  - job_name: any
		    honor_labels: true
		    scheme: https
		    tls_config:
		      ca_file: $RAFT_TLS/ca.pem
		      cert_file: $RAFT_TLS/cert.pem
		      key_file: $RAFT_TLS/key.pem
		    static_configs:
		      - targets: [$(sed 's|.*//||' "$RAFT_CLUSTER_DIR/members" |
			paste -sd ,)]
	end
	prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb \
		--web.listen-address="127.0.0.1:$port" >prometheus.log 2>&1 3>&- &
	prometheus_pid=$!
	wait_for has_data 'count(raftkit_info) == 3'
}

teardown() {
	# Until it has ended it writes to its directory.
	kill "$prometheus_pid" || true
	wait "$prometheus_pid" || true
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 5 prometheus.log
	cluster_stop
}

# What Prometheus answers to a query, an object for each series; nothing for
# those that are no number.
ask() { # QUERY
	curl -sS --data-urlencode "query=$1" "$prometheus/api/v1/query" |
		jq -c '.data.result[] | select(.value[1] != "NaN")'
}

has_data() { # QUERY
	[ -n "$(ask "$1")" ]
}

# The panels' queries as Grafana would send them, each with its panel's title and
# the labels in its legend.
board_queries() {
	jq -c --arg cluster "$(ask raftkit_info | jq -rs '.[0].metric.cluster')" '
		.panels[] | .title as $title | .targets[] | {
			title: $title,
			labels: [.legendFormat | scan("{{(\\w+)}}") | .[0]],
			query: .expr | gsub("\\$cluster"; $cluster)
				| gsub("\\$member"; ".*")
				| gsub("\\$__rate_interval"; "10s")
		}' "$SHARE/grafana.json"
}

rule_queries() {
	curl -sS "$prometheus/api/v1/rules" |
		jq -c '.data.groups[].rules[] | {title: .name, query: .query}'
}

@test "alerts: promtool is content with all metrics" {
	while read -r id _; do
		curl -sS --cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/cert.pem" \
			--key "$RAFT_TLS/key.pem" \
			"$(url_of "$id" | sed s/http/https/)/metrics" >text
		grep -q '^raftkit_info' text
		run -0 promtool check metrics <text
		[ -z "$output" ]
	done <"$RAFT_CLUSTER_DIR/members"
}

@test "alerts: members have all series that the rules and the board use" {
	local series
	# Only a certificate that ends soon has a series.
	skewed -350 raft-cert client "$RAFT_TLS" laptop
	mkdir -p "$RAFT_TLS/member-1/issued"
	cp "$RAFT_TLS"/issued/* "$RAFT_TLS/member-1/issued"
	kill -HUP "$(<"$RAFT_CLUSTER_DIR/1.pid")"
	{ board_queries && rule_queries; } | jq -r .query >queries
	[ "$(wc -l <queries)" -gt 20 ]
	# How long the disk lasts is not known yet. Backups, jobs and queues are
	# reported through node_exporter; only they have the label `name`.
	grep -oE 'raftkit_[a-z_]+(\{[^}]*\})?' queries | sort -u |
		grep -vE '^raftkit_(disk_lasts|backup_timestamp)_seconds' |
		grep -vE "$OF_WORK" >wanted
	while read -r series; do
		wait_for has_data "$series"
	done <wanted
	grep -oE '(on|by|group_left|group_right) \([^)]*\)' queries |
		grep -oE '[a-z_]+' | grep -vE '^(on|by|group_.*|name)$' |
		sort -u >used
	curl -sS "$prometheus/api/v1/labels" | jq -r '.data[]' | sort >labels
	prints_nothing comm -23 used labels
}

@test "alerts: raft-status --metrics writes all series that the rules use" {
	local file
	raft-once 'a"b\c' -- true
	raft-each -g mailers --drain --no-newline -- true
	repeat_after 4,5 raft-lock deploy -- raft-status --metrics=.
	run -4 raft-status --metrics=. -e "127.0.0.1:$(free_port)"
	for file in raftkit-work-*.prom; do
		run -0 promtool check metrics <"$file"
		[ -z "$output" ]
	done
	rule_queries | grep -oE 'raftkit_[a-z_]+' | grep -E "$OF_WORK" | sort -u >wanted
	[ -s wanted ]
	grep -ohE '^raftkit_[a-z_]+' raftkit-work-*.prom | sort -u >written
	prints_nothing comm -23 wanted written
}

# Whether this panel has data, and each series of it what its legend names.
panel_has_data() { # TITLE
	board_queries | jq -c --arg title "$1" 'select(.title == $title)' |
		while read -r target; do
			ask "$(jq -r .query <<<"$target")" |
				jq -c --argjson target "$target" \
					'[.metric[$target.labels[]]]'
		done >answers
	[ -s answers ] && ! grep null answers
}

@test "alerts: each panel of the board has data" {
	local title
	while [ ! -e enough ]; do
		seq 10 | raft-append --print=none || break
	done 3>&- &
	jq -r '.panels[].title' "$SHARE/grafana.json" >titles
	[ "$(wc -l <titles)" -gt 10 ]
	while read -r title; do
		wait_for panel_has_data "$title"
	done <titles
	touch enough
	wait $!
}

# Whether Prometheus sees a reason for just these alerts; how full the disk of this
# machine is does not matter.
alerts_are() { # [ALERT [MEMBER]]...
	curl -sS "$prometheus/api/v1/alerts" | jq -r '.data.alerts[].labels |
		select(.alertname | test("Disk") | not) |
		[.alertname, .node] | map(values) | join(" ")' | sort |
		diff - <([ $# -eq 0 ] || printf '%s\n' "$@")
}

@test "alerts: a lost member is seen, and then a lost leader" {
	wait_for alerts_are
	raft-cluster kill 2
	wait_for alerts_are 'RaftkitMemberDown 2'
	raft-cluster kill 3
	wait_for alerts_are 'RaftkitMemberDown 2' 'RaftkitMemberDown 3' \
		RaftkitNoLeader
	raft-cluster kill 1
	wait_for alerts_are RaftkitNoLeader
	raft-cluster up >/dev/null
	wait_for alerts_are
}
