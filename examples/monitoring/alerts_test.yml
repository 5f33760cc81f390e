# Run with: promtool test rules alerts_test.yml
# Each series is healthy until minute 20. The alert must be silent until then, and fire after its `for` duration.
rule_files:
  - alerts.yml

tests:
  - interval: 1m
    input_series:
      - series: 'up{job="kafka",instance="kafka1:9404"}'
        values: 1+0x19 0+0x20
    alert_rule_test:
      - alertname: ServerDown
        eval_time: 21m
      - alertname: ServerDown
        eval_time: 22m
        exp_alerts:
          - exp_labels: {severity: "critical", job: "kafka", instance: "kafka1:9404"}
            exp_annotations:
              summary: "Prometheus cannot scrape kafka1:9404."

  - interval: 1m
    input_series:
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="kafka1:9404"}'
        values: 1+0x19 0+0x20
    alert_rule_test:
      - alertname: KafkaControllerCount
        eval_time: 20m
      - alertname: KafkaControllerCount
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: "critical"}
            exp_annotations:
              summary: "The cluster has 0 active controllers instead of 1."

  - interval: 1m
    input_series:
      - series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka",instance="kafka1:9404"}'
        values: 0+0x19 3+0x20
    alert_rule_test:
      - alertname: KafkaOfflinePartitions
        eval_time: 20m
      - alertname: KafkaOfflinePartitions
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: "critical"}
            exp_annotations:
              summary: "3 partitions have no leader."

  - interval: 1m
    input_series:
      - series: 'kafka_server_replicamanager_underminisrpartitioncount{job="kafka",instance="kafka1:9404"}'
        values: 0+0x19 3+0x20
    alert_rule_test:
      - alertname: KafkaUnderMinIsr
        eval_time: 20m
      - alertname: KafkaUnderMinIsr
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: "critical"}
            exp_annotations:
              summary: "3 partitions are below min.insync.replicas."

  - interval: 1m
    input_series:
      - series: 'kafka_server_replicamanager_underreplicatedpartitions{job="kafka",instance="kafka1:9404"}'
        values: 0+0x19 3+0x20
    alert_rule_test:
      - alertname: KafkaUnderReplicated
        eval_time: 29m
      - alertname: KafkaUnderReplicated
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: "warning"}
            exp_annotations:
              summary: "3 partitions are under-replicated."

  - interval: 1m
    input_series:
      - series: 'kafka_log_logmanager_offlinelogdirectorycount{job="kafka",instance="kafka1:9404"}'
        values: 0+0x19 1+0x20
    alert_rule_test:
      - alertname: KafkaLogDirectoryOffline
        eval_time: 20m
      - alertname: KafkaLogDirectoryOffline
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: "critical", job: "kafka", instance: "kafka1:9404"}
            exp_annotations:
              summary: "kafka1:9404 has an offline log directory."

  - interval: 1m
    input_series:
      - series: 'kz_stalled_work{job="kafka",instance="kafka1:9404",logDirectory="/data",work="retention"}'
        values: 0+0x19 1+0x20
    alert_rule_test:
      - alertname: KafkaStalledWork
        eval_time: 20m
      - alertname: KafkaStalledWork
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: "warning", job: "kafka", instance: "kafka1:9404", logDirectory: "/data", work: "retention"}
            exp_annotations:
              summary: "kafka1:9404 has stalled retention work in /data."

  - interval: 1m
    input_series:
      - series: 'kz_replicas_with_set_aside_records{job="kafka",instance="kafka1:9404"}'
        values: 0+0x19 1+0x20
    alert_rule_test:
      - alertname: KafkaRecordsSetAside
        eval_time: 20m
      - alertname: KafkaRecordsSetAside
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: "critical", job: "kafka", instance: "kafka1:9404"}
            exp_annotations:
              summary: "kafka1:9404 saved committed records that a leader has lost."

  - interval: 1m
    input_series:
      - series: 'kafka_consumergroup_lag_sum{job="kafka",instance="kafka1:9404",consumergroup="billing",topic="orders"}'
        values: 500+0x19 200000+0x20
    alert_rule_test:
      - alertname: KafkaConsumerLag
        eval_time: 34m
      - alertname: KafkaConsumerLag
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: "warning", consumergroup: "billing"}
            exp_annotations:
              summary: "Group billing is 200000 records behind."

  - interval: 1m
    input_series:
      - series: 'kafka_consumergroup_current_offset_sum{job="kafka",instance="kafka1:9404",consumergroup="billing",topic="orders"}'
        values: 7+0x40
      - series: 'kafka_consumergroup_lag_sum{job="kafka",instance="kafka1:9404",consumergroup="billing",topic="orders"}'
        values: 0+0x19 stale
    alert_rule_test:
      - alertname: KafkaConsumerLagUnknown
        eval_time: 34m
      - alertname: KafkaConsumerLagUnknown
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: "warning", job: "kafka", instance: "kafka1:9404", consumergroup: "billing", topic: "orders"}
            exp_annotations:
              summary: "The lag of group billing in topic orders is unknown."

  - interval: 1m
    input_series:
      - series: 'outstanding_requests{job="zookeeper",instance="kafka1:7000"}'
        values: 2+0x19 500+0x20
    alert_rule_test:
      - alertname: ZooKeeperRequestBacklog
        eval_time: 24m
      - alertname: ZooKeeperRequestBacklog
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: "warning", job: "zookeeper", instance: "kafka1:7000"}
            exp_annotations:
              summary: "kafka1:7000 has 500 queued requests."

  - interval: 1m
    input_series:
      - series: 'kafka_server_sessionexpirelistener_zookeeperexpires_total{job="kafka",instance="kafka1:9404"}'
        values: 1+0x19 2+0x20
    alert_rule_test:
      - alertname: KafkaZooKeeperSessionExpired
        eval_time: 19m
      - alertname: KafkaZooKeeperSessionExpired
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: "warning", job: "kafka", instance: "kafka1:9404"}
            exp_annotations:
              summary: "The ZooKeeper session of kafka1:9404 has expired."
      - alertname: KafkaZooKeeperSessionExpired
        eval_time: 35m
