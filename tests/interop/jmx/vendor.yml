---
# In Confluent's style: cached rules, lowercase labels, and meters under Kafka's own names with their rates.
lowercaseOutputName: true
lowercaseOutputLabelNames: true
whitelistObjectNames:
  - "kafka.*:*"
  - "org.apache.ZooKeeperService:name0=*"
  - "org.apache.ZooKeeperService:name1=*,name0=*"
  - "org.apache.ZooKeeperService:name0=*,name1=replica*,name2=*"
rules:
  - pattern: kafka.([\w.]+)<type=(.+), name=(.+), (.+)=(.+), (.+)=(.+)><>(Count|Value)
    name: kafka_$1_$2_$3
    cache: true
    labels:
      "$4": "$5"
      "$6": "$7"
  - pattern: kafka.([\w.]+)<type=(.+), name=(.+), (.+)=(.+)><>(Count|Value)
    name: kafka_$1_$2_$3
    cache: true
    labels:
      "$4": "$5"
  - pattern: kafka.([\w.]+)<type=(.+), name=(.+)><>(Count|Value)
    name: kafka_$1_$2_$3
  # Version 1 tells the series of this rule apart by a label, and version 0 keeps one.
  - pattern: kafka.server<type=BrokerTopicMetrics, name=(?!Failed)(\w+)><>(One|Five|Fifteen)MinuteRate
    name: kafka_server_brokertopicmetrics_$1_rate
    type: GAUGE
    cache: true
  - pattern: 'kafka.server<type=(Produce|Fetch|Request), client-id=(.+)><>(.+):'
    name: kafka_server_$1_$3
    type: GAUGE
    cache: true
    labels:
      client-id: "$2"
  - pattern: 'org.apache.ZooKeeperService<name0=(.+), name1=replica.(\d+)><>(State|LearnerType|Leader): (.+)'
    name: zookeeper_status
    type: UNTYPED
    value: "1"
    labels:
      server_id: $2
      $3: $4
  - pattern: 'org.apache.ZooKeeperService<.*><>(\w+): (\d+)$'
    name: zookeeper_$1
    help: The attribute $1.
