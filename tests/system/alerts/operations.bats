#!/usr/bin/env bats
#
# How raftkit-operations(7) tells to watch a cluster.

load ../../programs/helpers
load ../operations/on_hosts

@test "operations: Prometheus watches a cluster, and hears of backups and jobs" {
	PROMETHEUS=$(command -v prometheus)
	export PROMETHEUS
	on_hosts host1 host2 host3 host4 <<-'end'
		set_up
		# As the packages of Prometheus and node_exporter have them.
		on host4 'mkdir -p /etc/prometheus'
		on host1 'mkdir -p /var/lib/prometheus/node-exporter'
		on host4 'install -D -m 644 -t /usr/local/share/raftkit \
			cmd/files/share/raftkit/*.*'
		follow 'Watch a cluster'
		follow 'Back up'
		on host4 'sed -i "1i global: {scrape_interval: 1s}" \
			/etc/prometheus/prometheus.yml'
		on host4 '$PROMETHEUS --config.file=/etc/prometheus/prometheus.yml \
			--storage.tsdb.path=/srv/tsdb 2>/srv/trace & prometheus=$!'
		on host4 'ask() {
				curl -sS "localhost:9090/api/v1/$1" | jq "$2"
			}
			until [ "$(ask "query?query=count(raftkit_info)" \
				".data.result[0].value[1]")" = "\"3\"" ]; do
				sleep 1
			done
			ask "query?query=raftkit_info" \
				".data.result[0].metric.cluster" >/mnt/cluster
			[ "$(ask rules ".data.groups[].rules | length")" = \
				"$(grep -c "alert:" /usr/local/share/raftkit/alerts.yml)" ]'
		on host4 'kill $prometheus'
		# As node_exporter reads it.
		on host1 'promtool=$(dirname "$PROMETHEUS")/promtool
			cd /var/lib/prometheus/node-exporter &&
			$promtool check metrics <raftkit-*.prom &&
			grep -F "{cluster=$(cat /mnt/cluster)} " raftkit-*.prom'
		on host1 'mkdir -p /etc/cron.d'
		follow 'Watch jobs and queues'
		# As cron runs it.
		on host1 'raft-once nightly -- true &&
			env -i $(grep "^[A-Z_]*=" /etc/cron.d/raftkit-work) \
				sh -c "$(sed -n "s/.* root //p" /etc/cron.d/raftkit-work)" &&
			grep "^raftkit_job_failed.*nightly.* 0$" \
				/var/lib/prometheus/node-exporter/raftkit-work-*.prom'
	end
}
