# Hosts h1 and h2 report the queues of cluster a.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: one of two queues has stalled
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x40}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0+60x40}
      - {series: 'raftkit_queue_stalled_seconds{instance="h1",cluster="a",name="mail"}', values: 0+60x40}
      - {series: 'raftkit_queue_stalled_seconds{instance="h2",cluster="a",name="mail"}', values: 0+60x40}
      - {series: 'raftkit_queue_stalled_seconds{instance="h1",cluster="a",name="thumbs"}', values: 3x40}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftkitQueueStalled}
      - eval_time: 31m
        alertname: RaftkitQueueStalled
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, name: mail}
            exp_annotations:
              summary: Queue mail of cluster a has made no progress for half an hour.
              description: >-
                Entries are waiting. Run raft-status --work: it shows how many, and the
                hosts of the workers. If the group is paused, resume it. If there are no
                workers, start one. Otherwise look for a command that hangs. Delete a
                group that is no longer needed with raft-each --remove.

  - name: the queue has moved on, and the file of h2 is old
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x9}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0x9}
      - {series: 'raftkit_queue_stalled_seconds{instance="h1",cluster="a",name="mail"}', values: 2000 0x8}
      - {series: 'raftkit_queue_stalled_seconds{instance="h2",cluster="a",name="mail"}', values: 2000x9}
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftkitQueueStalled}
