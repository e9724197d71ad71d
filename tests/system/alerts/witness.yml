# For a witness that fills up, passes its limit, and then has to lead.
rule_files: [../../../cmd/files/share/raftkit/alerts.yml]
evaluation_interval: 1m

tests:
  - name: one after the other, and only for the witness
    interval: 1m
    input_series:
      - {series: 'raftkit_info{instance="h1",cluster="a",node="1"}', values: 1x40}
      - {series: 'raftkit_witness{instance="h1"}', values: 0x40}
      - {series: 'raftkit_witness_kept_bytes{instance="h1"}', values: 0x40}
      - {series: 'raftkit_witness_limit_bytes{instance="h1"}', values: 0x40}
      - {series: 'raftkit_role{instance="h1",role="leader"}', values: 1x29 0x10}
      - {series: 'raftkit_commit_index{instance="h1"}', values: 900x40}
      - {series: 'raftkit_info{instance="h3",cluster="a",node="3"}', values: 1x40}
      - {series: 'raftkit_witness{instance="h3"}', values: 1x40}
      - {series: 'raftkit_witness_kept_bytes{instance="h3"}', values: 32x9 33x30}
      - {series: 'raftkit_witness_limit_bytes{instance="h3"}', values: 64x40}
      - {series: 'raftkit_witness_dropped_entries{instance="h3"}', values: 0x19 7x20}
      - {series: 'raftkit_role{instance="h3",role="leader"}', values: 0x29 1x10}
      - {series: 'raftkit_applied_index{instance="h3"}', values: 5x40}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftkitWitnessFilling}
      - {eval_time: 20m, alertname: RaftkitWitnessFilling}
      - {eval_time: 24m, alertname: RaftkitOnlyOneCopy}
      - {eval_time: 31m, alertname: RaftkitWitnessLeads}
      - {eval_time: 30m, alertname: RaftkitMemberBehind}
      - eval_time: 15m
        alertname: RaftkitWitnessFilling
        exp_alerts:
          - exp_labels: {severity: warning, cluster: a, node: 3, instance: h3}
            exp_annotations:
              summary: Witness 3 of cluster a has used half of its space.
              description: >-
                It keeps the entries that a data member lacks. When its space is used
                up, only one disk has all entries. Run raft-status: it names the member
                that is away, and the time that is left. Start that member, or restart
                the witness with a larger --witness-space.
      - eval_time: 25m
        alertname: RaftkitOnlyOneCopy
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, node: 3, instance: h3}
            exp_annotations:
              summary: Only one member of cluster a has all entries.
              description: >-
                The witness has dropped entries that the other data member lacks. If
                the member that has them fails, the cluster stops; if its disk fails,
                they are lost. Run raft-status: it names the member and the entries.
                Start the other data member, or take a copy with raft-snapshot save.
      - eval_time: 32m
        alertname: RaftkitWitnessLeads
        exp_alerts:
          - exp_labels: {severity: critical, cluster: a, node: 3, instance: h3}
            exp_annotations:
              summary: No data member of cluster a can lead.
              description: >-
                Clients can append nothing. The data member that is up lacks entries
                that the witness no longer has. Run raft-status: it names the member
                that has them. Start it, and keep its directory: it has the only copy.
