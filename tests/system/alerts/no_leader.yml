# No member of cluster a knows a leader, or none answers; b is well.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: an election does not end, whatever a learner still believes
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x10}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x10}
      - {series: 'raftkit_info{instance="h3",cluster="b",node="1"}', values: 1x10}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",address="h2:7400"}', values: 1x10}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",address="h1:7400"}', values: 1x10}
      - {series: 'raftkit_member_info{instance="h2",cluster="a",address="h1:7400"}', values: 1x10}
      - {series: 'raftkit_member_info{instance="h2",cluster="a",address="removed:7400"}', values: 1 stale}
      - {series: 'raftkit_member_info{instance="h3",cluster="b",address="h3:7400"}', values: 1x10}
      - {series: 'raftkit_leader_id{instance="h1"}', values: 3x3 0x6}
      - {series: 'raftkit_leader_id{instance="h2"}', values: 3x10}
      - {series: 'raftkit_role{instance="h2",role="learner"}', values: 1x10}
      - {series: 'raftkit_leader_id{instance="h3"}', values: 1x10}
    alert_rule_test:
      - {eval_time: 5m, alertname: RaftkitNoLeader}
      - eval_time: 6m
        alertname: RaftkitNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a}
            exp_annotations: &texts
              summary: Cluster a (h1:7400, h2:7400) has no leader.
              description: >-
                Clients can append nothing, and cannot read the newest entries. What
                was acknowledged is safe. Run raft-status -e with these addresses: it
                names the members that are down. Start them; the cluster works again once a majority is up.
                If a majority is lost for good, see "Restore a backup" in
                raftkit-operations(7). If
                there is a leader, Prometheus cannot reach the members: its certificate
                may have expired.

  - name: all members have been down for two days
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x10 stale}
      - {series: 'raftkit_leader_id{instance="h1"}', values: 1x10 stale}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",address="h1:7400"}', values: 1x10 stale}
      - {series: 'raftkit_member_info{instance="h1",cluster="a",address="h2:7400"}', values: 1x10 stale}
      - {series: 'up{instance="h1"}', values: 1x10 0x2900}
    alert_rule_test:
      - {eval_time: 12m, alertname: RaftkitNoLeader}
      - eval_time: 2d
        alertname: RaftkitNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a}
            exp_annotations: *texts

  - name: another member leads, and is scraped a minute later
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x3 stale}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x10}
      - {series: 'raftkit_leader_id{instance="h1"}', values: 1x3 stale}
      - {series: 'raftkit_leader_id{instance="h2"}', values: 1x3 0x1 2x5}
    alert_rule_test:
      - {eval_time: 5m, alertname: RaftkitNoLeader}
      - {eval_time: 7m, alertname: RaftkitNoLeader}

  - name: the cluster was restored, and has another id
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x3 stale}
      - {series: 'raftkit_info{instance="h1",cluster="b",node="1"}', values: _x4 1x10}
      - {series: 'raftkit_leader_id{instance="h1"}', values: 1x3 stale 1x10}
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftkitNoLeader}
