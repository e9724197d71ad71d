rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 5m

tests:
  - name: the signer of one cluster is lost after an hour
    interval: 5m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x11 stale}
      - {series: 'raftkit_can_sign{instance="h1"}', values: 1x11 stale}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x310}
      - {series: 'raftkit_can_sign{instance="h2"}', values: 0x310}
      - {series: 'raftkit_info{instance="h3",cluster="b",node="1"}', values: 1x310}
      - {series: 'raftkit_can_sign{instance="h3"}', values: 1x310}
      # One member of this cluster does not say whether it can sign.
      - {series: 'raftkit_info{instance="h4",cluster="c",node="1"}', values: 1x310}
      - {series: 'raftkit_info{instance="h5",cluster="c",node="2"}', values: 1x310}
      - {series: 'raftkit_can_sign{instance="h5"}', values: 0x310}
    alert_rule_test:
      - {eval_time: 24h55m, alertname: RaftkitNoSigner}
      - eval_time: 25h
        alertname: RaftkitNoSigner
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a}
            exp_annotations:
              summary: No member of cluster a can sign certificates.
              description: >-
                No certificate is renewed, and no host can join. Start the member that has
                the authority's key, or give another one your copy: raft-setup authority load.
