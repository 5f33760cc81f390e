# Scrapes the cluster of docs/three-hosts.md. docs/monitoring.md shows how to enable the endpoints.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

# The alert rules and the dashboard depend on these job names.
scrape_configs:
  - job_name: kafka
    static_configs:
      - targets: ["kafka1:9404", "kafka2:9404", "kafka3:9404"]
  - job_name: zookeeper
    static_configs:
      - targets: ["kafka1:7000", "kafka2:7000", "kafka3:7000"]
