# For a member whose history differs from a signed head.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: at once, and not for a member that agrees or does not verify heads
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x10}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x10}
      - {series: 'raftkit_info{instance="h3",cluster="a",node="3"}', values: 1x10}
      - {series: 'raftkit_head_differs{instance="h1"}', values: 0x10}
      - {series: 'raftkit_head_differs{instance="h2"}', values: 0 0 1 1 0x6}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkitHeadDiffers}
      - eval_time: 2m
        alertname: RaftkitHeadDiffers
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, node: 2, instance: h2}
            exp_annotations:
              summary: The history of member 2 of cluster a differs from a signed head.
              description: >-
                Somebody may have changed entries, on this member or on the one that
                signed. Run raft-status before you restart the member: it names the
                signer and the entries. Keep the directories of both, and check them
                against a head that was kept elsewhere, as raftkit-audit(7) describes.
      - {eval_time: 4m, alertname: RaftkitHeadDiffers}
