global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

# The alert rules and the dashboard depend on these job names.
scrape_configs:
  - job_name: kafka
    static_configs:
      - targets: ["kafka:9404"]
  - job_name: zookeeper
    static_configs:
      - targets: ["zookeeper:7000"]
