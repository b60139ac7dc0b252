# `promtool test rules rules_test.yml`: alerts that combine series fire when they should, and not otherwise.
rule_files: [rules.yml]
evaluation_interval: 30s
tests:
  - name: nobody knows a leader
    interval: 30s
    input_series:
      - series: 'plantao_raft_leader_known{network="a", instance="centro"}'
        values: '1x4 0x20'
      - series: 'plantao_raft_leader_known{network="a", instance="cofre"}'
        values: '1x4 0x20'
      - series: 'plantao_raft_leader_known{network="b", instance="outra"}'
        values: '1x24'
    alert_rule_test:
      - { alertname: PlantaoNoLeader, eval_time: 2m, exp_alerts: [] }
      - alertname: PlantaoNoLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, network: a }
            exp_annotations:
              summary: "No node knows a leader: nothing can be written."
              runbook: plantao explain PlantaoNoLeader
  - name: all nodes of one cluster are down, and one of another
    interval: 1m
    input_series:
      - { series: 'up{job="plantao", network="a", instance="centro"}', values: '0x5' }
      - { series: 'up{job="plantao", network="b", instance="outra"}', values: '0x5' }
      - { series: 'up{job="plantao", network="b", instance="cofre"}', values: '1x5' }
    alert_rule_test:
      - alertname: PlantaoNoLeader
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, network: a }
            exp_annotations:
              summary: "No node knows a leader: nothing can be written."
              runbook: plantao explain PlantaoNoLeader
  - name: a backup has failed, and another cluster has never made one
    interval: 1m
    input_series:
      - { series: 'plantao_claims{network="a", claim="restorable", state="fails"}', values: '1x20' }
      - { series: 'plantao_claims{network="b", claim="restorable", state="limit"}', values: '1x20' }
    alert_rule_test:
      - alertname: PlantaoClaimFails
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, network: a, claim: restorable }
            exp_annotations:
              summary: "A node does not save or cannot send e-mail, or a backup cannot be restored."
              runbook: plantao explain PlantaoClaimFails
  - name: one node behind the others
    interval: 1m
    input_series:
      - series: 'plantao_raft_committed_index{network="a", instance="centro"}'
        values: '5000+0x20'
      - series: 'plantao_raft_applied_index{network="a", instance="centro"}'
        values: '5000+0x20'
      - series: 'plantao_raft_applied_index{network="a", instance="moema"}'
        values: '3000+0x20'
      - series: 'plantao_raft_applied_index{network="b", instance="outra"}'
        values: '10+0x20'
      - series: 'plantao_raft_committed_index{network="b", instance="outra"}'
        values: '10+0x20'
    alert_rule_test:
      - alertname: PlantaoNodeBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, network: a, instance: moema }
            exp_annotations:
              summary: "A node is more than 1,000 entries behind for five minutes."
              runbook: plantao explain PlantaoNodeBehind
  - name: a unit is sealed, the off-site node always is
    interval: 1m
    input_series:
      - series: 'plantao_keyring_unsealed{instance="jardins", place="unit"}'
        values: '0x20'
      - series: 'plantao_keyring_unsealed{instance="cofre", place="off-site"}'
        values: '0x20'
    alert_rule_test:
      - alertname: PlantaoUnitSealed
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, instance: jardins, place: unit }
            exp_annotations:
              summary: "A unit's node runs without its root key, so it cannot open patient data."
              runbook: plantao explain PlantaoUnitSealed
  - name: a page that stays down, and one that comes back
    interval: 1m
    input_series:
      - series: 'plantao_pages_silent{instance="jardins"}'
        values: '0 0 1 1 1'
      - series: 'plantao_pages_silent{instance="centro"}'
        values: '0 0 1 0 0'
    alert_rule_test:
      - alertname: PlantaoPageDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, instance: jardins }
            exp_annotations:
              summary: "A web app has stopped, or cannot use its node."
              runbook: plantao explain PlantaoPageDown
  - name: a certificate that nobody renews, by shares of its own life
    interval: 1h
    input_series:
      - series: 'plantao_certificate_life_left_ratio{instance="centro"}'
        values: '0.34 0.3 0.17 0.16'
      - series: 'plantao_certificate_renewal_seconds{instance="centro"}'
        values: '3600 -3600 -90000 -93600'
      - series: 'plantao_certificate_life_left_ratio{instance="jardins"}'
        values: '0.9x3'
      - series: 'plantao_certificate_renewal_seconds{instance="jardins"}'
        values: '90000x3'
    alert_rule_test:
      - { alertname: PlantaoCertificateRenewalDue, eval_time: 1h, exp_alerts: [] }
      - alertname: PlantaoCertificateRenewalDue
        eval_time: 2h
        exp_alerts:
          - exp_labels: { severity: warning, instance: centro }
            exp_annotations:
              summary: "A third of a certificate's life is left, and it was not replaced."
              runbook: plantao explain PlantaoCertificateRenewalDue
      - { alertname: PlantaoCertificateExpires, eval_time: 2h, exp_alerts: [] }
      - alertname: PlantaoCertificateExpires
        eval_time: 3h
        exp_alerts:
          - exp_labels: { severity: critical, instance: centro }
            exp_annotations:
              summary: "A node's certificate has less than a sixth of its life left."
              runbook: plantao explain PlantaoCertificateExpires
  - name: copies that are late, that are soon there, and that nobody can tell about
    interval: 1m
    input_series:
      - series: 'plantao_image_copies_backlog_chunks{instance="late"}'
        values: '100x90'
      - series: 'plantao_image_copies_backlog_seconds{instance="late"}'
        values: '36000x90'
      - series: 'plantao_image_copies_backlog_chunks{instance="soon"}'
        values: '100x90'
      - series: 'plantao_image_copies_backlog_seconds{instance="soon"}'
        values: '60x90'
      - series: 'plantao_image_copies_backlog_chunks{instance="nobody"}'
        values: '100x90'
      - series: 'plantao_image_copies_backlog_seconds{instance="nobody"}'
        values: 'NaN+0x90'
      - series: 'plantao_image_copies_backlog_chunks{instance="none"}'
        values: '0x90'
      - series: 'plantao_image_copies_backlog_seconds{instance="none"}'
        values: '0x90'
    alert_rule_test:
      - alertname: PlantaoImageCopiesLate
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, instance: late }
            exp_annotations: &late
              summary: "A node needs hours to fetch its copies of images, or cannot estimate the time."
              runbook: plantao explain PlantaoImageCopiesLate
          - exp_labels: { severity: warning, instance: nobody }
            exp_annotations: *late
  - name: the lead goes round, and changes once
    interval: 1m
    input_series:
      - series: 'plantao_raft_term{network="a", instance="centro"}'
        values: '1+1x10'
      - series: 'plantao_raft_term{network="b", instance="outra"}'
        values: '1x5 2x5'
    alert_rule_test:
      - alertname: PlantaoLeaderChanges
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, network: a }
            exp_annotations:
              summary: "The leader changed more than four times within an hour."
              runbook: plantao explain PlantaoLeaderChanges
  - name: a task fails once, and a node finds bad copies once
    interval: 1m
    input_series:
      - series: 'plantao_task_failures_total{instance="centro", task="tls"}'
        values: '0x9 1x2000'
      - series: 'plantao_task_failures_total{instance="centro", task="repair"}'
        values: '0x2000'
      - series: 'plantao_chunks_bad{instance="centro"}'
        values: '0x9 2x2000'
    alert_rule_test:
      - alertname: PlantaoTaskFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: centro, task: tls }
            exp_annotations:
              summary: "A background task of a node failed within the last hour."
              runbook: plantao explain PlantaoTaskFailed
      - { alertname: PlantaoTaskFailed, eval_time: 80m, exp_alerts: [] }
      - alertname: PlantaoImageCopiesBad
        eval_time: 20h
        exp_alerts:
          - exp_labels: { severity: warning, instance: centro }
            exp_annotations:
              summary: "A node found bad copies of images within a day; they are fetched again."
              runbook: plantao explain PlantaoImageCopiesBad
      - { alertname: PlantaoImageCopiesBad, eval_time: 25h, exp_alerts: [] }
  - name: one outbox stands still, one drains, and one is cut off
    interval: 1m
    input_series:
      - series: 'plantao_outbox_requests{network="a", instance="jardins"}'
        values: '40x60'
      - series: 'plantao_outbox_files{network="a", instance="jardins"}'
        values: '0x60'
      - series: 'plantao_raft_leader_known{network="a", instance="jardins"}'
        values: '1x60'
      - series: 'plantao_outbox_requests{network="a", instance="moema"}'
        values: '900-10x60'
      - series: 'plantao_outbox_files{network="a", instance="moema"}'
        values: '0x60'
      - series: 'plantao_raft_leader_known{network="a", instance="moema"}'
        values: '1x60'
      - series: 'plantao_outbox_requests{network="a", instance="sul"}'
        values: '40x60'
      - series: 'plantao_outbox_files{network="a", instance="sul"}'
        values: '0x60'
      - series: 'plantao_raft_leader_known{network="a", instance="sul"}'
        values: '0x60'
    alert_rule_test:
      - alertname: PlantaoOutboxStalled
        eval_time: 45m
        exp_alerts:
          - exp_labels: { severity: warning, network: a, instance: jardins }
            exp_annotations:
              summary: "A node knows a leader, but has delivered none of its provisional work for 30 minutes."
              runbook: plantao explain PlantaoOutboxStalled
