# For clocks and rules that differ, and for entries that do not expire.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: a wrong clock, also when another member leads; not a small difference
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x20}
      - {series: 'raftkit_clock_difference_seconds{instance="h1",member="2"}', values: 3x2 stale}
      - {series: 'raftkit_clock_difference_seconds{instance="h1",member="3"}', values: 90x2 stale}
      - {series: 'raftkit_clock_difference_seconds{instance="h2",member="1"}', values: _x3 3x17}
      - {series: 'raftkit_clock_difference_seconds{instance="h2",member="3"}', values: _x3 90x5 0x10}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkitClockDiffers}
      - eval_time: 6m
        alertname: RaftkitClockDiffers
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, member: 3}
            exp_annotations:
              summary: The clock of member 3 of cluster a differs from the others.
              description: >-
                If another member fails, entries may get wrong times, and may not expire.
                Run raft-status: it says by how much. Check the time synchronization of
                that host, and of the leader.
      - {eval_time: 10m, alertname: RaftkitClockDiffers}

  - name: after an hour, and one alert for each cause
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x70}
      - {series: 'raftkit_keep_differs{instance="h1"}', values: 1x70}
      - {series: 'raftkit_keep_waiting{instance="h1"}', values: 1x70}
      - {series: 'raftkit_info{instance="h2",cluster="b",node="1"}', values: 1x70}
      - {series: 'raftkit_keep_differs{instance="h2"}', values: 0x70}
      - {series: 'raftkit_keep_waiting{instance="h2"}', values: 1x70}
    alert_rule_test:
      - {eval_time: 59m, alertname: RaftkitKeepDiffers}
      - {eval_time: 59m, alertname: RaftkitKeepWaiting}
      - eval_time: 61m
        alertname: RaftkitKeepDiffers
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: The members of cluster a have different rules for keeping entries.
              description: >-
                Nothing is forgotten, so the disks fill. Run raft-status: it names the
                members. Give all the same keep, and restart those that you change.
      - eval_time: 61m
        alertname: RaftkitKeepWaiting
        exp_alerts:
          - exp_labels: {severity: warning, cluster: b}
            exp_annotations:
              summary: Entries of cluster b do not expire.
              description: >-
                The cluster keeps more than its setting keep allows. Run raft-status: it
                says what forgetting waits for.
