# For a table of keys that fills up, by their number or by their length.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: above four fifths for five minutes
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_keys{instance="h1"}', values: 790x9 810x10}
      - {series: 'raftkit_keys_limit{instance="h1"}', values: 1000x20}
      - {series: 'raftkit_info{instance="h2",cluster="b",node="1"}', values: 1x20}
      - {series: 'raftkit_keys_bytes{instance="h2"}', values: 7900x9 8100x10}
      - {series: 'raftkit_keys_bytes_limit{instance="h2"}', values: 10000x20}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftkitKeysRunningOut}
      - eval_time: 15m
        alertname: RaftkitKeysRunningOut
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: Cluster a is running out of keys.
              description: &description >-
                Beyond the limit, new keys and delayed entries are refused. To see the keys, run
                raft-dump --latest -k '*'; for the delayed entries, -k '@later/*'. Delete those that
                are not needed; see raft-append(1).
          - exp_labels: {severity: warning, cluster: b}
            exp_annotations:
              summary: Cluster b is running out of keys.
              description: *description
