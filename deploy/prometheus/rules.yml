# The nodes judge, and these rules only pass their findings on. docs/operations/alerts has a page for each alert, which
# `plantao explain NAME` prints. The label `network` comes from scrape.yml.
groups:
  - name: plantao
    rules:
      - alert: PlantaoUnreachable
        expr: max by (network) (up{job="plantao"}) unless min by (network) (plantao_findings_age_seconds) < 120
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node tells Prometheus how the cluster is."
          runbook: plantao explain PlantaoUnreachable
      - alert: PlantaoNoLeader
        expr: min by (network) (plantao_work_stopped) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Work has stopped, or the cluster confirms none of it."
          runbook: plantao explain PlantaoNoLeader
      - alert: PlantaoFault
        expr: max by (network, kind, node) (plantao_findings{class="fault",urgency!~"soon|risk"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Something is broken, and has to be mended today."
          runbook: plantao explain PlantaoFault
      - alert: PlantaoAttention
        expr: >-
          max by (network, kind, node) (plantao_findings{class="fault",urgency=~"soon|risk"}
          or plantao_findings{class="task",urgency="today"}) > 0
        for: 4h
        labels: { severity: warning }
        annotations:
          summary: "A lesser fault or an urgent task has waited for four hours."
          runbook: plantao explain PlantaoAttention
