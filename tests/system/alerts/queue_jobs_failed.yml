# Host h1 reports the queues of cluster a.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: one queue has failed jobs, and those of another were put back
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="failed"}'
        values: 1x9
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="failed"}'
        values: 1 0x8
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkitQueueJobsFailed}
      - eval_time: 5m
        alertname: RaftkitQueueJobsFailed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, name: mail}
            exp_annotations:
              summary: Jobs of queue mail of cluster a have failed.
              description: >-
                raft-each --failed lists them, each with the host that has its output. If
                the workers have --message, it shows the last line. Correct the cause and
                run raft-each --retry, or delete them with raft-each --drop --all.

  - name: the cluster's finding raises this alert alone
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="failed"}'
        values: 1x9
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="failed"}'
        values: 0x9
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="RaftkitQueueJobsFailed",name="mail"}', value: 1}]
