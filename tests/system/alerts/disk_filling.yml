# For how long the space lasts, and how much there is.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: it lasts for just under three days
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_disk_lasts_seconds{instance="h1"}', values: 259000x20}
      - {series: 'raftkit_disk_free_bytes{instance="h1"}', values: 50x20}
      - {series: 'raftkit_disk_size_bytes{instance="h1"}', values: 100x20}
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftkitDiskFilling}
      - &fires
        eval_time: 10m
        alertname: RaftkitDiskFilling
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, node: 1, instance: h1}
            exp_annotations:
              summary: The disk of member 1 of cluster a is filling up.
              description: >-
                It will be full within three days, or almost full now. Once the disks of a
                majority are full, clients can append nothing. Run raft-status -v: FREE
                and LASTS tell how much time is left. Remove what does not belong to the
                cluster, or forget old entries, for example with raft-forget --keep=30d.

  - name: 4 % are free, and nobody knows for how long
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_disk_free_bytes{instance="h1"}', values: 4x20}
      - {series: 'raftkit_disk_size_bytes{instance="h1"}', values: 100x20}
    alert_rule_test:
      - *fires

  - name: it is full for the member, though others have space
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_disk_free_bytes{instance="h1"}', values: 50x20}
      - {series: 'raftkit_disk_size_bytes{instance="h1"}', values: 100x20}
      - {series: 'raftkit_disk_state{instance="h1",state="full"}', values: 1x20}
    alert_rule_test:
      - *fires

  - name: it lasts for just over three days, and 5 % are free
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_disk_lasts_seconds{instance="h1"}', values: 260000x20}
      - {series: 'raftkit_disk_free_bytes{instance="h1"}', values: 5x20}
      - {series: 'raftkit_disk_size_bytes{instance="h1"}', values: 100x20}
      - {series: 'raftkit_disk_state{instance="h1",state="full"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 20m, alertname: RaftkitDiskFilling}
