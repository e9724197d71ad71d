# For a member that has committed entries which its leader lacks.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: after a minute, and it is not called behind
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x30}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x30}
      - {series: 'raftkit_diverged_index{instance="h1"}', values: 0 1234567x29}
      - {series: 'raftkit_diverged_index{instance="h2"}', values: 0x30}
      - {series: 'raftkit_applied_index{instance="h1"}', values: 1234567x30}
      - {series: 'raftkit_applied_index{instance="h2"}', values: 2000000x30}
      - {series: 'raftkit_commit_index{instance="h2"}', values: 2000000x30}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkitMemberDiverged}
      - {eval_time: 30m, alertname: RaftkitMemberBehind}
      - eval_time: 2m
        alertname: RaftkitMemberDiverged
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, node: 1, instance: h1}
            exp_annotations:
              summary: Member 1 of cluster a has entries that the others lost.
              description: >-
                It has committed entries up to 1234567 that the leader lacks, as the
                directories of other members were put back. It keeps them, and takes no
                part. Keep its directory: it may have the only copy. Run raft-status: it
                names the entries. Then follow "Entries that others lost" in
                raftkit-operations(7).
