# For a client that takes more and more leases.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: above four fifths for five minutes, once for a cluster
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x20}
      - {series: 'raftkit_key_leases{instance="h1"}', values: 8000x9 8300x10}
      - {series: 'raftkit_key_leases{instance="h2"}', values: 8000x9 8300x10}
      - {series: 'raftkit_key_leases_limit{instance="h1"}', values: 10240x20}
      - {series: 'raftkit_key_leases_limit{instance="h2"}', values: 10240x20}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftkitLeasesRunningOut}
      - eval_time: 15m
        alertname: RaftkitLeasesRunningOut
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: Cluster a is running out of leases.
              description: >-
                Beyond the limit, keys with a lease are refused, and at last locks, too. Run
                raft-dump --latest -J -k '*' and look for ttl_ms, to see who writes them. Delete
                the keys that are not needed, or give them shorter leases.
