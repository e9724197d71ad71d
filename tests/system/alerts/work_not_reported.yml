# Hosts h1 and h2 should run raft-status --metrics every minute.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: no file is refreshed
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0x12}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0x12}
      - {series: 'raftkit_work_error{instance="h2"}', values: 1x12}
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftkitWorkNotReported}
      - &fires
        eval_time: 11m
        alertname: RaftkitWorkNotReported
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: Jobs and queues of cluster a are not being reported.
              description: &description >-
                A job that fails now raises no alert. Run raft-status --metrics as its
                crontab does: it says what is wrong. If it succeeds, check cron and
                node_exporter on that host. If the cluster no longer exists, delete its
                file in the directory of the metrics. A raft-status of 0.8.0 or older
                reports no problems: upgrade it.

  - name: the only host that reported is gone
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h3",cluster="a",node="1"}', values: 1x12}
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0 stale}
    alert_rule_test:
      - *fires

  - name: raft-status has never reached the cluster
    interval: 1m
    input_series:
      - {series: 'raftkit_work_error{instance="h1"}', values: 1x6}
      - {series: 'raftkit_work_error{instance="h2"}', values: 1x6}
    alert_rule_test:
      - eval_time: 5m
        alertname: RaftkitWorkNotReported
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Jobs and queues are not being reported.
              description: *description

  - name: one host is enough, and a retired cluster is not missed
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x12}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0x12}
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="b"}', values: 0 stale}
      - {series: 'raftkit_work_error{instance="h2"}', values: 1x12}
    alert_rule_test:
      - {eval_time: 12m, alertname: RaftkitWorkNotReported}

  - name: the only file is from the future
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 31536000x12}
    alert_rule_test:
      - *fires

  - name: a file from the future is ignored beside a current one
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 31536000x12}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0+60x12}
    alert_rule_test:
      - {eval_time: 12m, alertname: RaftkitWorkNotReported}

  - name: only the report of cluster b says whether its jobs have problems
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x12}
      - {series: 'raftkit_job_failed{instance="h1",cluster="a",name="x"}', values: 0x12}
      - {series: 'raftkit_queue_failed_entries{instance="h1",cluster="a",name="x"}', values: 0x12}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="b"}', values: 0+60x12}
      - {series: 'raftkit_job_failed{instance="h2",cluster="b",name="x"}', values: 0x12}
      - {series: 'raftkit_queue_failed_entries{instance="h2",cluster="b",name="x"}', values: 0x12}
      - {series: 'raftkit_job_problem{instance="h2",cluster="b",name="x",kind="hung"}', values: 0x12}
      - {series: 'raftkit_queue_problem{instance="h2",cluster="b",name="x",kind="hung"}', values: 0x12}
    alert_rule_test:
      - *fires
