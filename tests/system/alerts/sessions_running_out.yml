# For clients that begin sessions so fast that they expire before a retry.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: above four fifths for five minutes
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_sessions_recent{instance="h1"}', values: 7900x9 8100x10}
      - {series: 'raftkit_sessions_limit{instance="h1"}', values: 10000x20}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftkitSessionsRunningOut}
      - eval_time: 15m
        alertname: RaftkitSessionsRunningOut
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: Sessions of cluster a expire within about a minute.
              description: >-
                A client that retries later cannot learn whether its write was applied. Append many
                entries with each run of raft-append, or reuse the session of Idempotency-Key.
