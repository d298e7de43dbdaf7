# Start the managers with --http-port 7372. Put the certificate next to this file, readable by the Prometheus user:
#   mure swarm client-certificate --renewable -o prometheus.pem prometheus
rule_files:
  - alerts.yml

scrape_configs:
  - job_name: mure
    scrape_interval: 15s
    scheme: https
    tls_config: &tls
      server_name: mure-manager
      ca_file: prometheus.pem
      cert_file: prometheus.pem
      key_file: prometheus.pem
    static_configs: &managers
      - targets: [manager1:7372, manager2:7372, manager3:7372]
        labels:
          cluster: production

  # Resource usage of tasks. Each manager reports the whole cluster. /metrics/usage/tasks has two series per task.
  - job_name: mure-usage
    scrape_interval: 1m
    metrics_path: /metrics/usage
    scheme: https
    tls_config: *tls
    static_configs: *managers
