# Hosts h1 and h2 report the jobs of cluster a.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: a job has failed, and the hosts take turns at being the newest
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0 0 120 120 240 240 360 360}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0 60 60 180 180 300 300 420}
      - {series: 'raftkit_job_problem{instance="h1",cluster="a",name="sync",kind="failed"}', values: 0 1x6}
      - {series: 'raftkit_job_problem{instance="h2",cluster="a",name="sync",kind="failed"}', values: 0 1x6}
      - {series: 'raftkit_job_problem{instance="h2",cluster="a",name="sync",kind="overdue"}', values: 0 1x6}
      - {series: 'raftkit_job_problem{instance="h2",cluster="a",name="backup",kind="failed"}', values: 0x7}
    alert_rule_test:
      - {eval_time: 5m, alertname: RaftkitJobFailed}
      - &fires
        eval_time: 6m
        alertname: RaftkitJobFailed
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, name: sync}
            exp_annotations:
              summary: Job sync of cluster a has failed, hangs, or has an unreadable record.
              description: >-
                Run raft-status --work: it shows the host, the time and the exit status.
                The job's output is in cron's mail or the journal of that host; with
                raft-once --message, the status would show its last lines. Correct
                the cause, then run the job with raft-once --run-now, or a single command
                with --force. Delete a job that is no longer needed with
                raft-once --remove; a further call would run it anew.

  - name: a job has not run
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x7}
      - {series: 'raftkit_job_problem{instance="h1",cluster="a",name="sync",kind="failed"}', values: 0x7}
      - {series: 'raftkit_job_problem{instance="h1",cluster="a",name="sync",kind="overdue"}', values: 0 1x6}
    alert_rule_test:
      - {eval_time: 0m, alertname: RaftkitJobOverdue}
      - {eval_time: 7m, alertname: RaftkitJobFailed}
      - &overdue
        eval_time: 1m
        alertname: RaftkitJobOverdue
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, name: sync}
            exp_annotations:
              summary: Job sync of cluster a has missed a run.
              description: >-
                Run raft-status --work: it shows when the job was due. Check that cron runs
                on the hosts, and look for raft-once in their syslog. Make up the run with
                raft-once --run-now, or for a single command with --force. Delete a job
                that is no longer needed with raft-once --remove.

  - name: the job was repaired, and the file of h2 is old
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x7}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 0x7}
      - {series: 'raftkit_job_problem{instance="h1",cluster="a",name="sync",kind="failed"}', values: 1 0x6}
      - {series: 'raftkit_job_problem{instance="h2",cluster="a",name="sync",kind="failed"}', values: 1x7}
    alert_rule_test:
      - {eval_time: 7m, alertname: RaftkitJobFailed}

  - name: the file of h2 is from the future, and does not hide the failure
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x7}
      - {series: 'raftkit_work_timestamp_seconds{instance="h2",cluster="a"}', values: 31536000x7}
      - {series: 'raftkit_job_problem{instance="h1",cluster="a",name="sync",kind="failed"}', values: 1x7}
      - {series: 'raftkit_job_problem{instance="h2",cluster="a",name="sync",kind="failed"}', values: 0x7}
    alert_rule_test:
      - *fires

  - name: a job of every three minutes always fails
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_job_problem{instance="h1",cluster="a",name="sync",kind="failed"}'
        values: 1x8
      - series: 'raftkit_job_problem{instance="h1",cluster="a",name="backup",kind="failed"}'
        values: 0x8
    alert_rule_test:
      - *fires

  - name: a run hangs, and then becomes overdue
    interval: 1m
    input_series:
      - {series: 'raftkit_work_timestamp_seconds{instance="h1",cluster="a"}', values: 0+60x70}
      - series: 'raftkit_job_problem{instance="h1",cluster="a",name="sync",kind="hung"}'
        values: 1x3 0x4
      - series: 'raftkit_job_problem{instance="h1",cluster="a",name="sync",kind="overdue"}'
        values: 0x3 1x4
    alert_rule_test:
      - {<<: *overdue, eval_time: 4m}
