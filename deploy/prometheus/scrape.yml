# Part of prometheus.yml. `network` separates the clusters that one Prometheus watches; `place` is `unit` or `off-site`: an
# off-site node lacks the root key by design, so that raises no alert.
rule_files: [rules.yml]
scrape_configs:
  - job_name: plantao
    scrape_interval: 10s
    static_configs:
      - targets: ["centro.example:7403", "jardins.example:7403"]
        labels: { network: estetica-sul, place: unit }
      - targets: ["cofre.example:7403"]
        labels: { network: estetica-sul, place: off-site }
