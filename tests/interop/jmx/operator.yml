# In Strimzi's style: the attributes of the socket server, fractions of time, and histograms as summaries.
lowercaseOutputName: true
rules:
  - pattern: "kafka.server<type=(.+), clientSoftwareName=(.+), clientSoftwareVersion=(.+), listener=(.+), networkProcessor=(.+)><>connections"
    name: kafka_$1_software
    labels: {clientSoftwareName: $2, clientSoftwareVersion: $3, listener: $4, networkProcessor: $5}
  - &socket
    pattern: "kafka.server<type=(.+), listener=(.+), networkProcessor=(.+)><>(.+-total):"
    name: kafka_$1_$4
    type: COUNTER
    labels: {listener: $2, networkProcessor: $3}
  - <<: *socket
    pattern: "kafka.server<type=(.+), listener=(.+), networkProcessor=(.+)><>(.+):"
    type: GAUGE
  - pattern: kafka.(\w+)<type=(.+), name=(.+)Percent\w*><>(MeanRate|Value)
    name: kafka_$1_$2_$3_percent
    valueFactor: 100
  - pattern: kafka.(\w+)<type=(.+), name=(.+), topic=(.+), partition=(.+)><>Value
    name: kafka_$1_$2_$3
    labels: {topic: $4, partition: $5}
  - pattern: kafka.(\w+)<type=(.+), name=(\w+), (\w+)=([^,]+)><>Count
    name: kafka_$1_$2_$3_count
    type: COUNTER
    labels: {$4: $5}
  - pattern: kafka.(\w+)<type=(.+), name=(\w+Ms)(, request=(.+))?><>(\d+)thPercentile
    name: kafka_$1_$2_$3
    labels: {request: $5, quantile: "0.$6"}
  - pattern: "kafka.server<type=KafkaServer, name=ClusterId><>Value: (.+)"
    name: kafka_cluster_info
    value: 1
    labels: {cluster: $1}
  - pattern: "org.apache.ZooKeeperService<name0=ReplicatedServer_id(\\d+)><>(\\w+)"
    name: zookeeper_$2
  - pattern: "org.apache.ZooKeeperService<name0=ReplicatedServer_id\\d+, name1=replica.(\\d+)><>(\\w+)"
    name: zookeeper_$2
    labels: {replicaId: $1}
  - pattern: "org.apache.ZooKeeperService<.*name\\d=InMemoryDataTree><>(\\w+)"
    name: zookeeper_tree_$1
    attrNameSnakeCase: true
