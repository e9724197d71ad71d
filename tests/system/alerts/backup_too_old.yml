# Time begins at 0 here, so 7200 is two o'clock in the first night.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 10m

tests:
  - name: nightly backups have stopped, and the job's host still tells of the last
    interval: 10m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x600}
      - {series: 'raftkit_backup_timestamp_seconds{instance="h9",cluster="a"}', values: _x12 7200x600}
    alert_rule_test:
      - {eval_time: 37h, alertname: RaftkitBackupTooOld}
      - &fires
        eval_time: 39h
        alertname: RaftkitBackupTooOld
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: No backup of cluster a is known from the last 36 hours.
              description: >-
                If all members were lost now, newer entries would be gone. Save a backup
                at once: systemctl start raftkit-backup@ID, or raft-backup DIR. Then find out
                why the nightly job did not, or did not report it to Prometheus, as "Watch a
                cluster" in raftkit-operations(7) describes.

  - name: the job's host is gone, or there never was one
    interval: 10m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x600}
      - {series: 'raftkit_backup_timestamp_seconds{instance="h9",cluster="b"}', values: _x12 7200x600}
    alert_rule_test:
      - *fires

  # The last backup of the second host is older, and its member was restarted.
  - name: one host saves a backup each night
    interval: 10m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x200 stale _x5 1x300}
      - {series: 'raftkit_backup_timestamp_seconds{instance="h8",cluster="a"}', values: 0x600}
      - {series: 'raftkit_backup_timestamp_seconds{instance="h9",cluster="a"}', values: _x12 7200x143 93600x143 180000x143}
    alert_rule_test:
      - {eval_time: 37h, alertname: RaftkitBackupTooOld}
      - {eval_time: 49h, alertname: RaftkitBackupTooOld}
      - {eval_time: 73h, alertname: RaftkitBackupTooOld}

  - name: the cluster is not a day and a half old
    interval: 10m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: _x100 1x600}
    alert_rule_test:
      - {eval_time: 52h, alertname: RaftkitBackupTooOld}

  - name: the last backup was saved under a clock that was ahead
    interval: 10m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x600}
      - {series: 'raftkit_backup_timestamp_seconds{instance="h9",cluster="a"}', values: 31536000x240 144000x60}
    alert_rule_test:
      - *fires
      - {eval_time: 41h, alertname: RaftkitBackupTooOld}
