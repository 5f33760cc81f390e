# Prometheus alert rules for one kz cluster. docs/monitoring.md describes how to respond to each alert.
groups:
  - name: kz
    rules:
      - alert: ServerDown
        expr: up{job=~"kafka|zookeeper"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."

      - alert: KafkaControllerCount
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster has {{ $value }} active controllers instead of 1."

      - alert: KafkaOfflinePartitions
        expr: sum(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions have no leader."

      - alert: KafkaUnderMinIsr
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions are below min.insync.replicas."

      - alert: KafkaUnderReplicated
        expr: sum(kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} partitions are under-replicated."

      - alert: KafkaLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has an offline log directory."

      - alert: KafkaStalledWork
        expr: kz_stalled_work > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has stalled {{ $labels.work }} work in {{ $labels.logDirectory }}."

      - alert: KafkaRecordsSetAside
        expr: kz_replicas_with_set_aside_records > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} saved committed records that a leader has lost."

      - alert: KafkaConsumerLag
        expr: sum by (consumergroup) (kafka_consumergroup_lag_sum) > 100000
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.consumergroup }} is {{ $value }} records behind."

      - alert: KafkaConsumerLagUnknown
        expr: kafka_consumergroup_current_offset_sum unless kafka_consumergroup_lag_sum
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The lag of group {{ $labels.consumergroup }} in topic {{ $labels.topic }} is unknown."

      - alert: KafkaZooKeeperSessionExpired
        expr: increase(kafka_server_sessionexpirelistener_zookeeperexpires_total[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The ZooKeeper session of {{ $labels.instance }} has expired."

      - alert: ZooKeeperRequestBacklog
        expr: outstanding_requests{job="zookeeper"} > 100
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} queued requests."
