# For files that the member cannot read, or that others refuse.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: for five minutes
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x10}
      - {series: 'raftkit_certificate_error{instance="h1"}', values: 1x10}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkitCertificateRefused}
      - eval_time: 5m
        alertname: RaftkitCertificateRefused
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, node: 1, instance: h1}
            exp_annotations:
              summary: Member 1 of cluster a cannot use its certificates.
              description: >-
                It cannot read its files with certificates, revocations and tokens, and
                keeps using the old ones: newly revoked clients still have access. Or
                other members refuse its certificate. Run raft-status: it has the
                reason. Then correct the files, and reload them: systemctl reload
                raftkit@ID, or send the member SIGHUP.

  - name: only while the files are replaced, and on another member never
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x20}
      - {series: 'raftkit_info{instance="h2",cluster="a",node="2"}', values: 1x20}
      - {series: 'raftkit_certificate_error{instance="h1"}', values: 0 1 1 0x17}
      - {series: 'raftkit_certificate_error{instance="h2"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 3m, alertname: RaftkitCertificateRefused}
      - {eval_time: 15m, alertname: RaftkitCertificateRefused}
