# Part of prometheus.yml. `network` separates the clusters that one Prometheus watches. Any node reports the whole cluster, so
# one target is enough. With a second one, the loss of the first is a fault of that node and wakes nobody.
rule_files: [rules.yml]
scrape_configs:
  - job_name: plantao
    scrape_interval: 10s
    static_configs:
      - targets: ["centro.example:7403", "cofre.example:7403"]
        labels: { network: estetica-sul }
