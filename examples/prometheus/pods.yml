# For prometheus.yml: scrapes each pod of an operator with several replicas.
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: raftsman
    honor_labels: true
    kubernetes_sd_configs:
      - role: pod
        namespaces: {names: [raftsman-system]}
    relabel_configs:
      - action: keep
        source_labels:
          - __meta_kubernetes_pod_label_app_kubernetes_io_name
          - __meta_kubernetes_pod_label_app_kubernetes_io_component
          - __meta_kubernetes_pod_container_port_name
        regex: raftsman;operator;http
      - source_labels: [__meta_kubernetes_namespace]
        target_label: namespace
