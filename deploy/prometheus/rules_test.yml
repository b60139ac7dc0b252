# `promtool test rules rules_test.yml`: each alert fires when it should, and not otherwise.
rule_files: [rules.yml]
evaluation_interval: 30s
tests:
  - name: all targets of a are down, the list of b is old, and one target of c is left
    interval: 1m
    input_series:
      - { series: 'up{job="plantao", network="a", instance="centro"}', values: '0x5' }
      - { series: 'up{job="plantao", network="b", instance="centro"}', values: '1x5' }
      - { series: 'plantao_findings_age_seconds{network="b", instance="centro"}', values: '200+60x5' }
      - { series: 'up{job="plantao", network="c", instance="centro"}', values: '0x5' }
      - { series: 'up{job="plantao", network="c", instance="cofre"}', values: '1x5' }
      - { series: 'plantao_findings_age_seconds{network="c", instance="cofre"}', values: '0x5' }
    promql_expr_test:
      - expr: count by (alertname, severity, network) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="PlantaoUnreachable", severity="critical", network="a"}', value: 1 }
          - { labels: '{alertname="PlantaoUnreachable", severity="critical", network="b"}', value: 1 }
  - name: a has lost its majority, and only one target of b is cut off
    interval: 1m
    input_series:
      - { series: 'plantao_work_stopped{network="a", instance="centro"}', values: '1x5' }
      - { series: 'plantao_work_stopped{network="a", instance="cofre"}', values: '1x5' }
      - { series: 'plantao_work_stopped{network="b", instance="centro"}', values: '1x5' }
      - { series: 'plantao_work_stopped{network="b", instance="cofre"}', values: '0x5' }
    promql_expr_test:
      - expr: count by (alertname, severity, network) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="PlantaoNoLeader", severity="critical", network="a"}', value: 1 }
  - name: two targets report one failed backup, a late import, an urgent task and a risk
    interval: 1m
    input_series:
      - series: 'plantao_findings{network="a", instance="centro", kind="copy-failed", class="fault", urgency="today"}'
        values: '1x300'
      - series: 'plantao_findings{network="a", instance="cofre", kind="copy-failed", class="fault", urgency="today"}'
        values: '1x300'
      - series: 'plantao_findings{network="a", instance="cofre", kind="import-late", class="fault", urgency="soon"}'
        values: '1x300'
      - series: 'plantao_findings{network="a", instance="cofre", kind="no-backup", class="task", urgency="today"}'
        values: '1x300'
      - series: 'plantao_findings{network="a", instance="cofre", kind="volume-plain", class="task", urgency="risk"}'
        values: '1x300'
    promql_expr_test:
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="PlantaoFault", kind="copy-failed"}', value: 1 }
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 5h
        exp_samples:
          - { labels: '{alertname="PlantaoFault", kind="copy-failed"}', value: 1 }
          - { labels: '{alertname="PlantaoAttention", kind="import-late"}', value: 1 }
          - { labels: '{alertname="PlantaoAttention", kind="no-backup"}', value: 1 }
