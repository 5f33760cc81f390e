# In the style of the exporter's samples: generic patterns by the number of keys, and meters as counters with _total.
lowercaseOutputName: true
rules:
  - pattern: kafka.server<type=(Produce|Fetch|Request), client-id=(.+)><>([a-z-]+)
    name: kafka_quota_$3
    type: GAUGE
    labels: {kind: $1, client_id: $2}
  - pattern: kafka\.([\w.]+)<type=(.+), name=(.+)PerSec, (.+)=(.+), (.+)=(.+)><>Count
    name: kafka_$1_$2_$3_total
    type: COUNTER
    labels: {$4: $5, $6: $7}
  - pattern: kafka\.([\w.]+)<type=(.+), name=(.+)PerSec(?:, (.+)=(.+))?><>Count
    name: kafka_$1_$2_$3_total
    type: COUNTER
    labels: {$4: $5}
  - pattern: kafka\.([\w.]+)<type=(.+), name=(.+), (.+)=(.+), (.+)=(.+)><>Value
    name: kafka_$1_$2_$3
    type: GAUGE
    labels: {$4: $5, $6: $7}
  - pattern: kafka\.([\w.]+)<type=([^,]+), name=([^,]+)(?:, (.+)=(.+))?><>(?:Value|(\d+)thPercentile)
    name: kafka_$1_$2_$3
    type: GAUGE
    labels: {$4: $5, percentile: $6}
  - pattern: org.apache.ZooKeeperService<name0=StandaloneServer_port\d+(, name1=InMemoryDataTree)?><>(\w+)
    name: zookeeper_$2
    type: GAUGE
  - pattern: org.apache.ZooKeeperService<name0=ReplicatedServer_id(\d+), name1=replica.\d+, name2=(\w+)><>(Packets\w+)
    name: zookeeper_$3
    type: COUNTER
    labels: {id: $1, role: $2}
  - pattern: org.apache.ZooKeeperService<name0=ReplicatedServer_id(\d+), name1=replica.\d+, name2=(\w+)(, name3=InMemoryDataTree)?><>(\w+)
    name: zookeeper_$4
    labels: {id: $1, role: $2}
