# Host h1 reports the queues of cluster a.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: one job keeps failing, and another succeeds after two minutes
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="stuck"}'
        values: 1x9
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="stuck"}'
        values: 1 1 0x7
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkitQueueJobKeepsFailing}
      - eval_time: 5m
        alertname: RaftkitQueueJobKeepsFailing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, name: mail}
            exp_annotations:
              summary: A job of queue mail of cluster a keeps failing, and holds up its worker.
              description: >-
                Run raft-status --work: it shows the job, and the host that has its
                output. If the worker has --message, it shows the last line.
                The worker goes on by itself once you have corrected the cause.

  - name: the cluster's finding raises this alert alone
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="stuck"}'
        values: 1x9
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="stuck"}'
        values: 0x9
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="RaftkitQueueJobKeepsFailing",name="mail"}', value: 1}]
