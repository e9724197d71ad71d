# Host h1 reports the queues of cluster a.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: one job hangs after an hour, and those of another queue do not
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="hung"}'
        values: 0x59 1x10
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="hung"}'
        values: 0x70
    alert_rule_test:
      - {eval_time: 59m, alertname: RaftkitQueueJobHangs}
      - eval_time: 60m
        alertname: RaftkitQueueJobHangs
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, name: mail}
            exp_annotations:
              summary: A job of queue mail of cluster a has run for too long.
              description: >-
                Run raft-status --work: it shows the job, its host and its worker's
                process. To end a job that hangs, run raft-each --cancel. If jobs
                need that long, allow it with raft-each --warn-after.

  - name: the cluster's findings count, as queues have limits of their own
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_queue_longest_run_seconds{instance="h1",cluster="a",name="mail"}'
        values: 60x9
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="hung"}'
        values: 1x9
      - series: 'raftkit_queue_longest_run_seconds{instance="h1",cluster="a",name="films"}'
        values: 9000x9
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="films",kind="hung"}'
        values: 0x9
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="RaftkitQueueJobHangs",name="mail"}', value: 1}]
