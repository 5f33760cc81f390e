# ZooKeeper and a broker on localhost:9092, with Prometheus on localhost:9090 and Grafana on localhost:3000.
# The alert rules and the dashboard are those of ../monitoring.
services:
  zookeeper:
    image: kz-zookeeper
    environment:
      ZOO_CFG_EXTRA: >-
        metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
        metricsProvider.httpPort=7000

  kafka:
    image: kz-kafka
    depends_on: [zookeeper]
    ports: ["127.0.0.1:9092:9092"]
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,INTERNAL://kafka:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_KZ_METRICS_HOST: 0.0.0.0
      KAFKA_KZ_METRICS_PORT: 9404

  prometheus:
    image: docker.io/prom/prometheus:v2.53.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro,z
      - ../monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro,z

  grafana:
    image: docker.io/grafana/grafana:11.1.0
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?choose a password for Grafana and put it in .env}
    volumes:
      - ./grafana/datasource.yml:/etc/grafana/provisioning/datasources/kz.yml:ro,z
      - ./grafana/dashboards.yml:/etc/grafana/provisioning/dashboards/kz.yml:ro,z
      - ../monitoring/grafana-dashboard.json:/etc/grafana/dashboards/kz.json:ro,z
