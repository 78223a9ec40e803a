# For prometheus.yml: scrapes an operator with one replica through its Service.
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: raftsman
    honor_labels: true   # the metrics of a cluster keep that cluster's namespace
    static_configs:
      - targets: ["raftsman-metrics.raftsman-system.svc:8080"]
        labels: {namespace: raftsman-system}
