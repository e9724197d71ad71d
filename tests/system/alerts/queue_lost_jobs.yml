# Host h1 reports the queues of cluster a.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: one queue has lost jobs, and another seemed to for a moment
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x9}
      - {series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="lost"}', values: 1x9}
      - {series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="lost"}', values: 1 0x8}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkitQueueLostJobs}
      - eval_time: 5m
        alertname: RaftkitQueueLostJobs
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, name: mail}
            exp_annotations:
              summary: Entries were forgotten before queue mail of cluster a had done them.
              description: >-
                Run raft-status --work. Append the jobs again if you can. Then start a
                worker with raft-each --skip. Or delete the group with raft-each --remove --force;
                a new worker would then repeat finished jobs.

  - name: the cluster's finding raises this alert alone
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="lost"}'
        values: 1x9
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="lost"}'
        values: 0x9
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="RaftkitQueueLostJobs",name="mail"}', value: 1}]
