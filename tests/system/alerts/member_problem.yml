# For problems that have no rule of their own.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: each error that lasts, also of a new kind, but no exception
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="machine",level="error"}', values: 1x5 0}
      - {series: 'raftkit_problem{instance="h1",kind="new",level="error"}', values: 1x5 0}
      - {series: 'raftkit_problem{instance="h1",kind="brief",level="error"}', values: 1x4 0 0}
      - {series: 'raftkit_problem{instance="h1",kind="joining",level="error"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="removed",level="error"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="diverged",level="error"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="certificate-refused",level="error"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="disk-full",level="error"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="head-differs",level="error"}', values: 1x70}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkitMemberProblem}
      - eval_time: 5m
        alertname: RaftkitMemberProblem
        exp_alerts:
          - exp_labels:
              {severity: critical, cluster: a, node: 1, instance: h1, level: error, kind: machine}
            exp_annotations:
              summary: Member 1 of cluster a reports the error machine.
              description: Run raft-status, and see "Kinds of problems" in raftkit-troubleshooting(7).
          - exp_labels:
              {severity: critical, cluster: a, node: 1, instance: h1, level: error, kind: new}
            exp_annotations:
              summary: Member 1 of cluster a reports the error new.
              description: Run raft-status, and see "Kinds of problems" in raftkit-troubleshooting(7).
      - {eval_time: 6m, alertname: RaftkitMemberProblem}
  - name: each warning that lasts, also of a new kind, but no exception
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="head-waits",level="warning"}', values: 1x60 0}
      - {series: 'raftkit_problem{instance="h1",kind="new",level="warning"}', values: 1x60 0}
      - {series: 'raftkit_problem{instance="h1",kind="brief",level="warning"}', values: 1x59 0 0}
      - {series: 'raftkit_problem{instance="h1",kind="disk-filling",level="warning"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="key-limits",level="warning"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="keep-waits",level="warning"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="clock",level="warning"}', values: 1x70}
      - {series: 'raftkit_problem{instance="h1",kind="certificate",level="warning"}', values: 1x70}
    alert_rule_test:
      - {eval_time: 59m, alertname: RaftkitMemberWarning}
      - eval_time: 60m
        alertname: RaftkitMemberWarning
        exp_alerts:
          - exp_labels:
              {severity: warning, cluster: a, node: 1, instance: h1, level: warning, kind: head-waits}
            exp_annotations:
              summary: Member 1 of cluster a reports the warning head-waits.
              description: Run raft-status, and see "Kinds of problems" in raftkit-troubleshooting(7).
          - exp_labels:
              {severity: warning, cluster: a, node: 1, instance: h1, level: warning, kind: new}
            exp_annotations:
              summary: Member 1 of cluster a reports the warning new.
              description: Run raft-status, and see "Kinds of problems" in raftkit-troubleshooting(7).
      - {eval_time: 61m, alertname: RaftkitMemberWarning}
