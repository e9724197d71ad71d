# 100 writes a minute.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: two of 100 writes take up to half a second
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x30}
      - {series: 'raftkit_log_write_seconds_bucket{instance="h1",le="0.25"}', values: 0+98x30}
      - {series: 'raftkit_log_write_seconds_bucket{instance="h1",le="0.5"}', values: 0+100x30}
      - {series: 'raftkit_log_write_seconds_bucket{instance="h1",le="+Inf"}', values: 0+100x30}
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftkitDiskSlow}
      - &fires
        eval_time: 12m
        alertname: RaftkitDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, node: 1, instance: h1}
            exp_annotations:
              summary: The disk of member 1 of cluster a is slow.
              description: >-
                One of 100 writes takes more than 0.25 s, or a write does not end. While
                a majority has fast disks, clients notice little; else every append
                waits, and elections may fail. Run raft-status: if this member leads,
                run raft-member transfer. Then look on its host with iostat -x 1 for
                what else uses the disk, and in the kernel's log for errors of the disk.

  - name: a write does not end, so that no other is counted
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x30}
      - {series: 'raftkit_log_write_seconds_bucket{instance="h1",le="0.25"}', values: 5x30}
      - {series: 'raftkit_log_write_seconds_bucket{instance="h1",le="+Inf"}', values: 5x30}
      - {series: 'raftkit_log_write_pending_seconds{instance="h1"}', values: 0x1 60+60x30}
    alert_rule_test:
      - {<<: *fires, eval_time: 12m}

  - name: one of 200 writes is as slow
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x30}
      - {series: 'raftkit_log_write_seconds_bucket{instance="h1",le="0.25"}', values: 0+199x30}
      - {series: 'raftkit_log_write_seconds_bucket{instance="h1",le="0.5"}', values: 0+200x30}
      - {series: 'raftkit_log_write_seconds_bucket{instance="h1",le="+Inf"}', values: 0+200x30}
      - {series: 'raftkit_log_write_pending_seconds{instance="h1"}', values: 0.3x30}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftkitDiskSlow}

  - name: writes wait because the disk is full
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x30}
      - {series: 'raftkit_log_write_pending_seconds{instance="h1"}', values: 0+60x30}
      - {series: 'raftkit_disk_state{instance="h1",state="full"}', values: 1x30}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftkitDiskSlow}
