rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: two members report the same client
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x70}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x70}
      - series: 'raftkit_client_certificate_lasts_seconds{instance="h1",client="web"}'
        values: 2509200-60x70
      - series: 'raftkit_client_certificate_lasts_seconds{instance="h2",client="web"}'
        values: 176400-60x70
    alert_rule_test:
      - {eval_time: 59m, alertname: RaftkitClientCertificateEnding}
      - eval_time: 60m
        alertname: RaftkitClientCertificateEnding
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, client: web}
            exp_annotations:
              summary: The certificate of the client web of cluster a ends in 2d 0h 0m 0s.
              description: >-
                On each host with a copy, run raft-dump -e HOST --tls=DIR -n 1 as its owner,
                and check with raft-cert owner DIR. One that was made with --for is not
                renewed. If nobody needs it, revoke it. See "Renewal" in raft-cert(1).
