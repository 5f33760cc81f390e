# One broker on localhost:9093 that requires TLS and SCRAM and enforces ACLs. Run ./make-secrets.sh first.
services:
  # ZooKeeper stores the credentials and the ACLs, so it is on a network that only these three services join.
  zookeeper:
    image: kz-zookeeper
    networks: [metadata]
    volumes: ["zookeeper:/data"]

  # The broker authenticates to itself as admin, so that user must exist before it starts.
  create-admin:
    image: kz-kafka
    networks: [metadata]
    depends_on: [zookeeper]
    healthcheck:
      disable: true
    command: >-
      kafka-configs --zookeeper zookeeper:2181 --alter --entity-type users --entity-name admin
      --add-config SCRAM-SHA-512=[password=${ADMIN_PASSWORD:?run ./make-secrets.sh first}]

  kafka:
    image: kz-kafka
    networks: [default, metadata]
    depends_on:
      create-admin:
        condition: service_completed_successfully
    ports: ["127.0.0.1:9093:9093"]
    volumes:
      - kafka:/var/lib/kafka/data
      - ./secrets/broker:/etc/kafka/secrets:ro,z
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: SASL_SSL://localhost:9093
      KAFKA_SECURITY_INTER_BROKER_PROTOCOL: SASL_SSL
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0

      # These name files in /etc/kafka/secrets.
      KAFKA_SSL_KEYSTORE_FILENAME: broker.p12
      KAFKA_SSL_KEYSTORE_CREDENTIALS: keystore-password
      KAFKA_SSL_KEY_CREDENTIALS: keystore-password
      KAFKA_SSL_KEYSTORE_TYPE: PKCS12
      KAFKA_SSL_TRUSTSTORE_LOCATION: /etc/kafka/secrets/ca.pem
      KAFKA_SSL_TRUSTSTORE_TYPE: PEM

      KAFKA_SASL_ENABLED_MECHANISMS: SCRAM-SHA-512
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: SCRAM-SHA-512
      # In a variable's name, two underscores stand for "_" and three for "-".
      KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___512_SASL_JAAS_CONFIG: >-
        org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="${ADMIN_PASSWORD}";

      KAFKA_AUTHORIZER_CLASS_NAME: kafka.security.authorizer.AclAuthorizer
      KAFKA_SUPER_USERS: User:admin

networks:
  metadata:

volumes:
  zookeeper:
  kafka:
