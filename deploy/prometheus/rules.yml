# One alert for each thing that a person must act on; docs/operations/alerts has a page for each, which
# `plantao explain NAME` prints. Labels of the scrape configuration beside this file: network, place (unit, off-site).
groups:
  - name: plantao
    rules:
      - alert: PlantaoNoLeader
        expr: max by (network) (plantao_raft_leader_known) == 0 or max by (network) (up{job="plantao"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No node knows a leader: nothing can be written."
          runbook: plantao explain PlantaoNoLeader
      - alert: PlantaoClaimFails
        expr: max by (network, claim) (plantao_claims{claim=~"saves|mail|restorable",state="fails"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A node does not save or cannot send e-mail, or a backup cannot be restored."
          runbook: plantao explain PlantaoClaimFails
      - alert: PlantaoNodeDown
        expr: up{job="plantao"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A node does not answer Prometheus."
          runbook: plantao explain PlantaoNodeDown
      - alert: PlantaoNodeCutOff
        expr: plantao_raft_leader_contact_seconds > 30
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "A node has not heard from a leader for 30 s."
          runbook: plantao explain PlantaoNodeCutOff
      - alert: PlantaoLinkCut
        expr: max by (network) (plantao_links_cut) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Two nodes that are both up do not reach each other."
          runbook: plantao explain PlantaoLinkCut
      - alert: PlantaoLeaderChanges
        expr: max by (network) (changes(plantao_raft_term[1h])) > 4
        labels: { severity: warning }
        annotations:
          summary: "The leader changed more than four times within an hour."
          runbook: plantao explain PlantaoLeaderChanges
      - alert: PlantaoNodeBehind
        expr: >-
          max by (network) (plantao_raft_committed_index) - on (network) group_right ()
          plantao_raft_applied_index > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A node is more than 1,000 entries behind for five minutes."
          runbook: plantao explain PlantaoNodeBehind
      - alert: PlantaoRestarts
        expr: resets(plantao_uptime_seconds[1h]) > 2
        labels: { severity: warning }
        annotations:
          summary: "A node started more than twice within an hour."
          runbook: plantao explain PlantaoRestarts
      - alert: PlantaoArchiveStalled
        expr: plantao_archive_stalled == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A node does not write its archive."
          runbook: plantao explain PlantaoArchiveStalled
      - alert: PlantaoTaskFailed
        expr: increase(plantao_task_failures_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "A background task of a node failed within the last hour."
          runbook: plantao explain PlantaoTaskFailed
      - alert: PlantaoTimeAhead
        expr: max by (network) (plantao_network_time_ahead_seconds) > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The cluster's time is ahead of the clocks."
          runbook: plantao explain PlantaoTimeAhead
      - alert: PlantaoPageDown
        expr: plantao_pages_silent > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A web app has stopped, or cannot use its node."
          runbook: plantao explain PlantaoPageDown
      - alert: PlantaoOutboxStalled
        expr: >-
          plantao_outbox_requests + plantao_outbox_files > 0 and plantao_raft_leader_known == 1
          unless resets(plantao_outbox_requests[5m]) + resets(plantao_outbox_files[5m]) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A node knows a leader, but has delivered none of its provisional work for 30 minutes."
          runbook: plantao explain PlantaoOutboxStalled
      - alert: PlantaoOutboxMirrorFailing
        expr: plantao_outbox_mirror_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A node cannot write the mirror of its outbox."
          runbook: plantao explain PlantaoOutboxMirrorFailing
      - alert: PlantaoPendingOpen
        expr: max by (network) (plantao_pending_items and plantao_raft_leader_known == 1) > 0
        for: 4h
        labels: { severity: warning }
        annotations:
          summary: "Pending items have waited for a person for four hours."
          runbook: plantao explain PlantaoPendingOpen
      - alert: PlantaoSourceLate
        expr: max by (network) (plantao_sources_late and plantao_raft_leader_known == 1) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A regular import is late, so the cluster lacks the newest changes of another program."
          runbook: plantao explain PlantaoSourceLate
      - alert: PlantaoUnitSealed
        expr: plantao_keyring_unsealed{place!="off-site"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A unit's node runs without its root key, so it cannot open patient data."
          runbook: plantao explain PlantaoUnitSealed
      - alert: PlantaoDiskFilling
        expr: plantao_disk_free_bytes < 0.1 * plantao_disk_size_bytes
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Less than a tenth of a disk of a node is free."
          runbook: plantao explain PlantaoDiskFilling
      - alert: PlantaoDiskNearlyFull
        expr: plantao_disk_free_bytes < 2 * 1024 * 1024 * 1024
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Less than 2 GiB of a disk of a node is free."
          runbook: plantao explain PlantaoDiskNearlyFull
      - alert: PlantaoCertificateRenewalDue
        expr: plantao_certificate_renewal_seconds < -86400
        labels: { severity: warning }
        annotations:
          summary: "A third of a certificate's life is left, and it was not replaced."
          runbook: plantao explain PlantaoCertificateRenewalDue
      - alert: PlantaoCertificateExpires
        expr: plantao_certificate_life_left_ratio < 1 / 6
        labels: { severity: critical }
        annotations:
          summary: "A node's certificate has less than a sixth of its life left."
          runbook: plantao explain PlantaoCertificateExpires
      - alert: PlantaoCertificateReloadFailed
        expr: plantao_certificate_reload_failed == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A node refused its new certificate files and keeps using the old ones."
          runbook: plantao explain PlantaoCertificateReloadFailed
      - alert: PlantaoJournalBacklog
        expr: plantao_journal_backlog_entries > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A node cannot send its log of record reads to the audit trail; it will refuse reads when that log is full."
          runbook: plantao explain PlantaoJournalBacklog
      - alert: PlantaoRequestsFailing
        expr: >-
          sum by (network, instance, plane)
          (rate(plantao_requests_total{result=~"internal|data_loss|unavailable|deadline_exceeded"}[5m]))
          > 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A node fails more than one request in five seconds, for five minutes."
          runbook: plantao explain PlantaoRequestsFailing
      - alert: PlantaoRequestsSlow
        expr: plantao_request_seconds{plane="public",quantile="0.99"} > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One request in a hundred takes longer than a second on a node."
          runbook: plantao explain PlantaoRequestsSlow
      - alert: PlantaoImageCopiesBad
        expr: increase(plantao_chunks_bad[1d]) > 0
        labels: { severity: warning }
        annotations:
          summary: "A node found bad copies of images within a day; they are fetched again."
          runbook: plantao explain PlantaoImageCopiesBad
      - alert: PlantaoImageCopiesWithoutSource
        expr: plantao_image_copies_without_source_chunks > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "No node that answers has a good copy of parts of images."
          runbook: plantao explain PlantaoImageCopiesWithoutSource
      - alert: PlantaoImageCopiesLate
        expr: >-
          (plantao_image_copies_backlog_chunks > 0) unless (plantao_image_copies_backlog_seconds < 4 *
          3600)
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A node needs hours to fetch its copies of images, or cannot estimate the time."
          runbook: plantao explain PlantaoImageCopiesLate
      - alert: PlantaoImageCopiesUnchecked
        expr: plantao_image_copies_oldest_check_seconds > 45 * 86400
        labels: { severity: warning }
        annotations:
          summary: "A node has not checked a copy of an image for 45 days."
          runbook: plantao explain PlantaoImageCopiesUnchecked
