# Hosts h1 and h2 report the queues of cluster a.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: one of two queues has stalled
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x40}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0+60x40}
      - {series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="stalled"}', values: 0x25 1x14}
      - {series: 'raftkit_queue_problem{instance="h2",cluster="a",name="mail",kind="stalled"}', values: 0x25 1x14}
      - {series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="stalled"}', values: 0x40}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftkitQueueStalled}
      - eval_time: 31m
        alertname: RaftkitQueueStalled
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, name: mail}
            exp_annotations:
              summary: Queue mail of cluster a does not get its jobs done.
              description: >-
                None succeeds, the oldest has waited too long, or a record is unreadable.
                Run raft-status --work: it shows the cause. Start a worker if there is
                none. If the wait is normal, allow it with raft-each --warn-after. Delete a
                group that is no longer needed with raft-each --remove --force; that drops its
                jobs, and a new worker would repeat finished ones.

  - name: the queue has moved on, and the file of h2 is old
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x9}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0x9}
      - {series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="stalled"}', values: 1 0x8}
      - {series: 'raftkit_queue_problem{instance="h2",cluster="a",name="mail",kind="stalled"}', values: 1x9}
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftkitQueueStalled}

  - name: the cluster's findings count, also as their kind changes, but not a short outage
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="outage"}'
        values: 1x2 0x6
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="stalled"}'
        values: 0x2 1x2 0x3
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="mail",kind="other"}'
        values: _x6 1x3
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="thumbs",kind="outage"}'
        values: 0x3 1x5
      - series: 'raftkit_queue_stalled_seconds{instance="h1",cluster="a",name="daily"}'
        values: 80000x9
      - series: 'raftkit_queue_problem{instance="h1",cluster="a",name="daily",kind="stalled"}'
        values: 0x9
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="RaftkitQueueStalled",name="mail"}', value: 1}]
