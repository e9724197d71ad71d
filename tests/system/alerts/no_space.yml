# For a cluster whose leader refuses all entries, as too many disks are full.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: after two minutes, until there is space again
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x10}
      - {series: 'raftkit_problem{instance="h1",kind="no-space",level="warning"}', values: 1x3 0x6}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkitNoSpace}
      - eval_time: 2m
        alertname: RaftkitNoSpace
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a}
            exp_annotations:
              summary: Too few members of cluster a have disk space.
              description: >-
                Clients can append nothing, and get no locks. Run raft-status: it names the
                members. Free space there, or forget old entries with raft-forget.
      - {eval_time: 5m, alertname: RaftkitNoSpace}
