# 100 entries are committed each minute.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: member 2 has stopped to apply them; member 3 is new, and a learner
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x30}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x30}
      - {series: 'raftkit_info{instance="h3",cluster="a",node="3"}', values: 1x30}
      - {series: 'raftkit_commit_index{instance="h1"}', values: 0+100x30}
      - {series: 'raftkit_applied_index{instance="h1"}', values: 0+100x30}
      - {series: 'raftkit_applied_index{instance="h2"}', values: 0+100x2 200x30}
      - {series: 'raftkit_applied_index{instance="h3"}', values: 0x30}
      - {series: 'raftkit_role{instance="h3",role="learner"}', values: 1x30}
    alert_rule_test:
      # It is behind from minute 8 on.
      - {eval_time: 17m, alertname: RaftkitMemberBehind}
      - eval_time: 18m
        alertname: RaftkitMemberBehind
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, node: 2, instance: h2}
            exp_annotations:
              summary: Member 2 of cluster a is more than five minutes behind.
              description: >-
                It lacks 1100 older entries. Reads from it with --stale get old
                data, and if another member is lost, appends may have to wait for this
                one. Run raft-status -v: the columns CONTACT, FAILED and ERROR tell
                whether the network, the disk or the member is at fault.

  - name: member 2 was down for a while, and catches up in nine minutes
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x30}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x30}
      - {series: 'raftkit_commit_index{instance="h1"}', values: 10000+100x30}
      - {series: 'raftkit_applied_index{instance="h2"}', values: 0x13 12000x10}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftkitMemberBehind}
      - {eval_time: 16m, alertname: RaftkitMemberBehind}

  - name: member 2 is always a minute behind
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x30}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x30}
      - {series: 'raftkit_commit_index{instance="h1"}', values: 100+100x30}
      - {series: 'raftkit_applied_index{instance="h2"}', values: 0+100x30}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftkitMemberBehind}
