# Member 3 does not answer.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: it is down, and then there is no leader either
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x20}
      - {series: 'raftkit_info{instance="h3",cluster="a",node="3"}', values: 1x2 stale}
      - {series: 'up{instance="h3"}', values: 1x2 0x20}
      - {series: 'raftkit_role{instance="h1",role="leader"}', values: 1x11 0x9}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",node="1",address="h1:7400"}', values: 1x20}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",node="2",address="h2:7400"}', values: 1x20}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",node="3",address="h3:7400"}', values: 1x20}
    alert_rule_test:
      - {eval_time: 7m, alertname: RaftkitMemberDown}
      - &fires
        eval_time: 8m
        alertname: RaftkitMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, node: 3, address: 'h3:7400'}
            exp_annotations:
              summary: Member 3 (h3:7400) of cluster a is down.
              description: >-
                Clients notice nothing while a majority is up, but the next loss may
                stop the cluster. Run raft-status. If the member is down there, too,
                start it, or replace its host as raftkit-operations(7) says. If it is
                up, Prometheus cannot reach it, or has no target for it.
      - {<<: *fires, eval_time: 15m}

  - name: Prometheus has never had a target for it
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_role{instance="h1",role="leader"}', values: 1x20}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",node="1",address="h1:7400"}', values: 1x20}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",node="3",address="h3:7400"}', values: 1x20}
    alert_rule_test:
      - {<<: *fires, eval_time: 5m}

  - name: it is restarted, and back within five minutes
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_info{instance="h3",cluster="a",node="3"}', values: 1x2 stale _x3 1x20}
      - {series: 'raftkit_role{instance="h1",role="leader"}', values: 1x20}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",node="1",address="h1:7400"}', values: 1x20}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",node="3",address="h3:7400"}', values: 1x20}
    alert_rule_test:
      - {eval_time: 7m, alertname: RaftkitMemberDown}
      - {eval_time: 8m, alertname: RaftkitMemberDown}

  # Member 2 has not heard of it yet.
  - name: it was replaced, and Prometheus still has its target
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x20}
      - {series: 'up{instance="h3"}', values: 1x2 0x20}
      - {series: 'raftkit_role{instance="h1",role="leader"}', values: 1x20}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",node="1",address="h1:7400"}', values: 1x20}
      - {series: 'raftkit_member_info{instance="h2",cluster="a",node="3",address="h3:7400"}', values: 1x20}
    alert_rule_test:
      - {eval_time: 15m, alertname: RaftkitMemberDown}
