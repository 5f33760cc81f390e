// The mapping of container variables, as tables. See check_mapping() for their notation.
#include <doctest/doctest.h>

#include <algorithm>

#include "cmd/container/mapping/mapping.h"
#include "cmd/container/mapping/topic_file.h"
#include "cmd/process/log_level_list.h"
#include "core/config/internal_replication.h"
#include "core/config/kraft_config.h"
#include "core/text/properties.h"
#include "core/zk/config/config.h"
#include "tests/unit/cmd/memory_host.h"

namespace kz::cmd::container {
namespace {

struct MappingCase {
  const char* title;
  const char* given;     // lines: variables, and those of MemoryHost::add()
  const char* expected;  // lines
};

Plan plan_for(Role role, const std::string& given, bool reversed = false) {
  MemoryHost host;
  std::vector<std::string> environment;
  for (const std::string& line : split_list(given, "\n")) {
    if (!host.add(line)) environment.push_back(line);
  }
  if (reversed) std::ranges::reverse(environment);
  return map_container(role, environment, host);
}

// One line per fact: "KEY=VALUE <- SOURCE", the same after "launch ", "file PATH: TEXT", "note: ", "warning: ", "error:
// ".
std::string plan_facts(const Plan& plan) {
  std::string out = "\n";
  for (const auto& server : {plan.broker, plan.zookeeper, plan.console}) {
    if (!server) continue;
    for (const auto& [key, s] : server->config) out += key + "=" + s.value + " <- " + s.source + "\n";
    for (const auto& [key, s] : server->launch) out += "launch " + key + "=" + s.value + " <- " + s.source + "\n";
  }
  for (const auto& [path, text] : plan.files) out += "file " + path + ": " + text + "\n";
  for (const std::string& text : plan.notes) out += "note: " + text + "\n";
  for (const std::string& text : plan.warnings) out += "warning: " + text + "\n";
  for (const std::string& text : plan.errors) out += "error: " + text + "\n";
  for (const std::string& line : split_list(plan.remedy, "\n")) out += "remedy: " + line + "\n";
  return out;
}

void check_servers_accept(const Plan& plan) {
  if (plan.broker) {
    config::ServerProperties properties;
    properties.add("file", *parse_properties(properties_text(plan.broker->config)));
    if (config::is_kraft_config(properties.values)) {
      const auto node = config::translate_kraft_config(properties);
      REQUIRE_MESSAGE(node.has_value(), node.error().to_string());
      properties = node->broker;
    }
    const auto loaded = config::load_config(properties);
    REQUIRE_MESSAGE(loaded.has_value(), loaded.error().to_string());
    CHECK(loaded->mistakes.empty());
  }
  if (plan.zookeeper) {
    zk::ConfigSource source;
    source.text = properties_text(plan.zookeeper->config);
    const auto parsed = zk::parse_zoo_config(source);
    REQUIRE_MESSAGE(parsed.has_value(), parsed.error().message);
    for (const std::string& notice : parsed->notices) CHECK_MESSAGE(!notice.contains("unknown key"), notice);
  }
}

// Each expected line must start a fact, or with "!" must not. A line "KEY=VALUE" must have the whole value. There must
// be no warning and no error unless one is expected. Without an error, the servers must accept the result.
void check_mapping(Role role, const std::string& common, std::initializer_list<MappingCase> cases) {
  for (const MappingCase& row : cases) {
    const Plan plan = plan_for(role, common + "\n" + row.given);
    const std::string facts = plan_facts(plan), expected = row.expected;
    INFO(std::string(row.title), facts);
    for (const std::string& line : split_list(expected, "\n")) {
      const bool is_setting = line.find('=') < line.find(": ") && !line.contains(" <- ");
      const bool holds = line.starts_with('!') ? !facts.contains("\n" + line.substr(1))
                                               : facts.contains("\n" + line + (is_setting ? " <- " : ""));
      CHECK_MESSAGE(holds, line);
    }
    CHECK(plan.errors.empty() != expected.contains("error: "));
    if (!plan.errors.empty()) continue;
    CHECK(plan.warnings.empty() != expected.contains("warning: "));
    CHECK(plan_facts(plan_for(role, common + "\n" + row.given, true)) == facts);
    check_servers_accept(plan);
  }
}

constexpr const char* kWithZooKeeper = "KAFKA_ZOOKEEPER_CONNECT=zk:2181";

// clang-format off
TEST_CASE("container: names and precedence") {
  check_mapping(Role::kKafka, kWithZooKeeper, {
    {"only ZooKeeper", "PATH=/bin\nKAFKA_HOME=/opt/kafka",
     "zookeeper.connect=zk:2181 <- KAFKA_ZOOKEEPER_CONNECT\nlisteners=PLAINTEXT://:9092\n!advertised\n!process.roles\n!note"},
    {"KAFKA_CFG_ wins", "KAFKA_CFG_BROKER_ID=5\nKAFKA_BROKER_ID=6\nBROKER_ID=7",
     "broker.id=5 <- KAFKA_CFG_BROKER_ID\nwarning: KAFKA_CFG_BROKER_ID overrides KAFKA_BROKER_ID"},
    {"underscores and dashes",
     "KAFKA_LISTENER_NAME_SASL__HOST_SCRAM___SHA___256_SASL_JAAS_CONFIG=a\nKAFKA_LISTENER_NAME_TC-0_SCRAM-SHA-512_SASL_JAAS_CONFIG=b\n"
     "KAFKA_CFG_LISTENER_NAME_SASL_SSL_PLAIN_SASL_JAAS_CONFIG=c\nKAFKA_ZOOKEEPER_CLIENT_CNXN_SOCKET=d",
     "listener.name.sasl_host.scram-sha-256.sasl.jaas.config=a\nlistener.name.tc-0.scram-sha-512.sasl.jaas.config=b\n"
     "listener.name.sasl_ssl.plain.sasl.jaas.config=c\nzookeeper.clientCnxnSocket=d"},
    {"an unescaped underscore", "KAFKA_LISTENER_NAME_SASL_HOST_PLAIN_SASL_JAAS_CONFIG=a",
     "warning: Ignoring the unknown variable KAFKA_LISTENER_NAME_SASL_HOST_PLAIN_SASL_JAAS_CONFIG. In the name of a listener"},
    {"_FILE", "KAFKA_CFG_BROKER_RACK_FILE=/run/rack\n/run/rack=r1|", "broker.rack=r1 <- KAFKA_CFG_BROKER_RACK_FILE"},
    {"a missing _FILE", "KAFKA_BROKER_RACK_FILE=/run/rack", "error: KAFKA_BROKER_RACK_FILE: cannot read /run/rack"},
    {"empty values", "KAFKA_LISTENERS=\nKAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM=",
     "listeners=PLAINTEXT://:9092\nssl.endpoint.identification.algorithm=\nnote: No effect (the value is empty): KAFKA_LISTENERS"},
    {"a typo", "KAFKA_LISTNERS=PLAINTEXT://:1", "warning: Ignoring the unknown variable KAFKA_LISTNERS. Did you mean KAFKA_LISTENERS?"},
    {"a typo in a special name", "KAFKA_CREATE_TOPIC=a", "warning: Ignoring the unknown variable KAFKA_CREATE_TOPIC. Did you mean KAFKA_CREATE_TOPICS?"},
    {"a typo in a security setting", "KAFKA_AUTORIZER_CLASS_NAME=x", "error: KAFKA_AUTORIZER_CLASS_NAME is a security setting"},
    {"not a client's setting", "KAFKA_INTER_BROKER_SECURITY_PROTOCOL=SSL", "error: KAFKA_INTER_BROKER_SECURITY_PROTOCOL is a security setting"},
    {"a client's setting", "KAFKA_CFG_SECURITY_PROTOCOL=SSL", "note: No effect (it is a setting of clients)"},
    {"properties beside the heap size", "KAFKA_HEAP_OPTS=-Xmx1g -Da=b", "note: No effect (kz has no JVM): the options other than -D in KAFKA_HEAP_OPTS"},
    {"a confirmation in quotes", "ALLOW_PLAINTEXT_LISTENER='yes'", "note: No effect (kz accepts clients without a login"},
    {"no confirmation", "ALLOW_PLAINTEXT_LISTENER=no", "error: ALLOW_PLAINTEXT_LISTENER is off"},
    {"options in a file", "KAFKA_OPTS_FILE=/run/opts", "error: KAFKA_OPTS_FILE is not supported"},
    {"no meaning", "KAFKA_HEAP_OPTS=-Xmx1g\nKAFKA_JMX_PORT=1\nJMX_PORT=1\nKAFKA_CONFLUENT_BALANCER_ENABLE=x\nZOO_MY_ID=1\nKAFKA_OPTS=-javaagent:a",
     "note: No effect (kz has no JVM): the options other than -D in KAFKA_OPTS, KAFKA_HEAP_OPTS\nnote: No effect (kz has no JMX\n"
     "note: No effect (Confluent\nnote: No effect (it is for a server that does not run in this container): ZOO_MY_ID"},
    {"Kubernetes", "KAFKA_PORT=tcp://10.0.0.1:9092\nKAFKA_PORT_9092_TCP_ADDR=10.0.0.1\nKAFKA_SERVICE_HOST=10.0.0.1",
     "listeners=PLAINTEXT://:9092 <- default\nnote: No effect (Kubernetes"},
    {"log levels", "KAFKA_LOG4J_ROOT_LOGLEVEL=warn\nKAFKA_LOG4J_LOGGERS=kafka.controller=INFO\nLOG4J_LOGGER_KAFKA_AUTHORIZER_LOGGER=DEBUG, a",
     "launch log.levels=warn,kafka.authorizer.logger=DEBUG,kafka.controller=INFO"},
    {"an unknown level", "KAFKA_LOG4J_ROOT_LOGLEVEL=LOUD", "warning: Ignoring KAFKA_LOG4J_ROOT_LOGLEVEL: 'LOUD'\n!launch log"},
    {"Apache's mounted file", "/mnt/shared/config/server.properties=num.partitions=4|broker.id=1\nKAFKA_BROKER_ID=2",
     "num.partitions=4 <- /mnt/shared/config/server.properties:1\nbroker.id=2"},
    {"Bitnami's mounted file", "/bitnami/kafka/config/server.properties=zookeeper.connect=other\nKAFKA_CFG_BROKER_ID=2",
     "zookeeper.connect=other\n!broker.id\nnote: No effect (/bitnami/kafka/config/server.properties replaces the variables): KAFKA_CFG_BROKER_ID"},
    {"security beside that file", "/bitnami/kafka/config/server.properties=zookeeper.connect=other\nKAFKA_CFG_SSL_CLIENT_AUTH=required",
     "error: KAFKA_CFG_SSL_CLIENT_AUTH has no effect"},
    {"security against that file", "/bitnami/kafka/config/server.properties=zookeeper.connect=z|ssl.client.auth=none\nKAFKA_CFG_SSL_CLIENT_AUTH=required",
     "error: KAFKA_CFG_SSL_CLIENT_AUTH has no effect"},
  });
}

TEST_CASE("container: listeners") {
  check_mapping(Role::kKafka, kWithZooKeeper, {
    {"two advertised", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092, PLAINTEXT_HOST://[::1]:9092",
     "listeners=PLAINTEXT://0.0.0.0:29092,PLAINTEXT_HOST://0.0.0.0:9092 <- derived from KAFKA_ADVERTISED_LISTENERS"},
    {"one advertised", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9093", "listeners=PLAINTEXT://0.0.0.0:9093"},
    {"Bitnami does not derive", "KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://host:19092", "listeners=PLAINTEXT://:9092"},
    {"no protocol", "KAFKA_ADVERTISED_LISTENERS=EXTERNAL://kafka:9093", "error: listeners (derived from KAFKA_ADVERTISED_LISTENERS)"},
    {"INTERNAL", "KAFKA_CFG_LISTENERS=INTERNAL://:1\nKAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=INTERNAL:PLAINTEXT", "inter.broker.listener.name=INTERNAL"},
    {"host and port", "KAFKA_ADVERTISED_HOST_NAME=10.0.0.5\nKAFKA_ADVERTISED_PORT=7091",
     "advertised.listeners=PLAINTEXT://10.0.0.5:7091\nlisteners=PLAINTEXT://:9092\n!advertised.host.name\n!advertised.port"},
    {"KAFKA_PORT", "KAFKA_ADVERTISED_HOST_NAME=a\nKAFKA_PORT=9094", "advertised.listeners=PLAINTEXT://a:9094\nlisteners=PLAINTEXT://:9094"},
    {"KAFKA_HOST_NAME", "KAFKA_HOST_NAME=a", "listeners=PLAINTEXT://a:9092\n!host.name"},
    {"listeners win", "KAFKA_ADVERTISED_HOST_NAME=a\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://b:1",
     "advertised.listeners=PLAINTEXT://b:1\nnote: No effect (the listeners are set): KAFKA_ADVERTISED_HOST_NAME"},
    {"Docker's socket", "KAFKA_ADVERTISED_HOST_NAME=a\n/var/run/docker.sock", "warning: kz does not ask Docker"},
    {"commands", "HOSTNAME_COMMAND=echo h\nBROKER_ID_COMMAND=echo 3\nRACK_COMMAND=echo r",
     "advertised.listeners=PLAINTEXT://h:9092 <- HOSTNAME_COMMAND\nbroker.id=3\nbroker.rack=r"},
    {"placeholders", "HOSTNAME_COMMAND=echo h\nPORT_COMMAND=echo 77\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://_{HOSTNAME_COMMAND}:_{PORT_COMMAND}",
     "advertised.listeners=PLAINTEXT://h:77"},
    {"a command that is not needed", "BROKER_ID_COMMAND=fail\nKAFKA_BROKER_ID=1", "broker.id=1\nnote: No effect (its key is set): BROKER_ID_COMMAND"},
    {"a late ZooKeeper", "", "zookeeper.connection.timeout.ms=40000"},
    {"a later ZooKeeper", "KAFKA_CUB_ZK_TIMEOUT=90", "zookeeper.connection.timeout.ms=90000 <- KAFKA_CUB_ZK_TIMEOUT"},
    {"a bad wait", "KAFKA_CUB_ZK_TIMEOUT=1m", "error: KAFKA_CUB_ZK_TIMEOUT=1m is not a number of seconds"},
    {"a command that fails", "HOSTNAME_COMMAND=fail", "error: HOSTNAME_COMMAND: `fail` exited with status 127"},
  });
}

TEST_CASE("container: topics and replication") {
  check_mapping(Role::kKafka, kWithZooKeeper, {
    {"no factor", "", "kz.internal.topics.replication.cap=true\n!offsets.topic"},
    {"one factor", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1",
     "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n!kz.internal"},
    {"factor 3", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3", "transaction.state.log.replication.factor=3\n!transaction.state.log.min.isr"},
    {"topics", "KAFKA_CREATE_TOPICS=a:1:3, b:2:1:compact,c:x:1",
     "launch topic.a=1:3\nlaunch topic.b=2:1:compact\nwarning: KAFKA_CREATE_TOPICS: skipping 'c:x:1'"},
    {"invalid counts", "KAFKA_CREATE_TOPICS=a:1:65537,b::3", "!launch topic.a\n!launch topic.b\nwarning: KAFKA_CREATE_TOPICS: skipping 'a:1:65537'"},
    {"a separator", "KAFKA_CREATE_TOPICS=a:1:1:compact,delete;b\nKAFKA_CREATE_TOPICS_SEPARATOR=;", "launch topic.a=1:1:compact,delete\nlaunch topic.b=1:1"},
  });
}

TEST_CASE("container: KRaft-style configuration and Debezium") {
  check_mapping(Role::kKafka, "", {
    {"no variable", "", "process.roles=broker,controller\nnode.id=1\nadvertised.listeners=PLAINTEXT://localhost:9092\n"
     "offsets.topic.replication.factor=1\ntransaction.state.log.min.isr=1\nlog.dirs=/var/lib/kafka/data"},
    {"only advertised", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://h:9093", "listeners=PLAINTEXT://0.0.0.0:9093,CONTROLLER://localhost:9094"},
    {"Apache's set", "KAFKA_NODE_ID=4\nKAFKA_PROCESS_ROLES=broker,controller\nKAFKA_CONTROLLER_QUORUM_VOTERS=4@k:9093\nCLUSTER_ID=abc\n"
     "KAFKA_CONTROLLER_LISTENER_NAMES=CTRL\nKAFKA_LISTENERS=PLAINTEXT://:9092,CTRL://:9093\nKAFKA_ZOOKEEPER_CONNECT=zk",
     "launch cluster.id=abc\n!zookeeper.connect\nwarning: Ignoring KAFKA_ZOOKEEPER_CONNECT"},
    {"voters from a command", "KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND=echo 5@k:9093", "controller.quorum.voters=5@k:9093\nnode.id=5"},
    {"Bitnami turns it off", "KAFKA_ENABLE_KRAFT=no\nKAFKA_CFG_PROCESS_ROLES=broker\nKAFKA_CFG_ZOOKEEPER_CONNECT=zk", "!process.roles"},
    {"a typo must not start a new cluster", "KAFKA_ZOOKEPER_CONNECT=zk", "error: KAFKA_ZOOKEPER_CONNECT is not a known variable"},
    {"Debezium", "ZOOKEEPER_CONNECT=zk\nBROKER_ID=2\nADVERTISED_HOST_NAME=h\nCREATE_TOPICS=t:1:1\nLOG_LEVEL=WARN",
     "zookeeper.connect=zk\nbroker.id=2\nadvertised.listeners=PLAINTEXT://h:9092\nlaunch topic.t=1:1\nlaunch log.levels=WARN"},
    {"--link", "ZOOKEEPER_PORT_2181_TCP=tcp://10.0.0.2:2181", "zookeeper.connect=10.0.0.2:2181"},
  });
}

TEST_CASE("container: a KRaft cluster is told how to use ZooKeeper") {
  check_mapping(Role::kKafka, "KAFKA_NODE_ID=3001\nKAFKA_CONTROLLER_LISTENER_NAMES=CTRL\nKAFKA_LISTENERS=PLAINTEXT://:9092,CTRL://:9093", {
    {"several voters", "KAFKA_PROCESS_ROLES=broker,controller\nKAFKA_CONTROLLER_QUORUM_VOTERS=3001@a:9093,2@b:9093",
     "error: controller.quorum.voters=3001@a:9093,2@b:9093 (KAFKA_CONTROLLER_QUORUM_VOTERS)\nremedy: KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181\n!remedy: volumes"},
    {"a volume on the host's network", "KAFKA_PROCESS_ROLES=broker\nKAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:1,2@localhost:2\nmount /bitnami",
     "error: process.roles\nremedy: network_mode: host\nremedy: volumes\nremedy: KAFKA_ZOOKEEPER_CONNECT: localhost:2181"},
    {"Bitnami's file", "/bitnami/kafka/config/server.properties=process.roles=broker", "error: process.roles\nremedy: Add zookeeper.connect"},
    {"the remedy", "KAFKA_PROCESS_ROLES=broker,controller\nKAFKA_CONTROLLER_QUORUM_VOTERS=3001@a:9093,2@b:9093\nKAFKA_ENABLE_KRAFT=no\n"
     "KAFKA_ZOOKEEPER_CONNECT=zk\nKAFKA_ADVERTISED_LISTENERS=CTRL://a:9093\nKAFKA_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
     "broker.id=3001\nlisteners=PLAINTEXT://:9092\n!advertised\n!controller.\nauthorizer.class.name=kafka.security.authorizer.AclAuthorizer"},
    {"a controller that stayed", "KAFKA_PROCESS_ROLES=controller\nKAFKA_ENABLE_KRAFT=no\nKAFKA_ZOOKEEPER_CONNECT=zk", "error: This service is only a KRaft controller"},
  });
}

TEST_CASE("container: a broker's security") {
  check_mapping(Role::kKafka, std::string(kWithZooKeeper) + "\nKAFKA_LISTENERS=SASL_SSL://:9092\nKAFKA_INTER_BROKER_LISTENER_NAME=SASL_SSL", {
    {"the secrets directory", "KAFKA_SSL_KEYSTORE_FILENAME=k.jks\nKAFKA_SSL_KEYSTORE_CREDENTIALS=p\n/etc/kafka/secrets/k.jks\n/etc/kafka/secrets/p=a b|",
     "ssl.keystore.location=/etc/kafka/secrets/k.jks\nssl.keystore.password=a b"},
    {"a missing secret", "KAFKA_SSL_TRUSTSTORE_FILENAME=t.jks", "error: KAFKA_SSL_TRUSTSTORE_FILENAME: cannot read /etc/kafka/secrets/t.jks"},
    {"Bitnami's stores", "/bitnami/kafka/config/certs/kafka.keystore.jks\n/bitnami/kafka/config/certs/kafka.truststore.jks\nKAFKA_CERTIFICATE_PASSWORD=p\n"
     "KAFKA_TLS_SASL_SSL_CLIENT_AUTH=none",
     "ssl.keystore.location=/bitnami/kafka/config/certs/kafka.keystore.jks\nssl.truststore.password=p\nssl.client.auth=required\n"
     "listener.name.sasl_ssl.ssl.client.auth=none"},
    {"Bitnami's stores, named again", "/bitnami/kafka/config/certs/kafka.keystore.jks\n/bitnami/kafka/config/certs/kafka.truststore.jks\n"
     "KAFKA_CFG_SSL_KEYSTORE_LOCATION=/k.jks",
     "ssl.keystore.location=/k.jks\nssl.client.auth=required\nssl.truststore.location=/bitnami/kafka/config/certs/kafka.truststore.jks"},
    {"two values", "KAFKA_TLS_CLIENT_AUTH=required\nKAFKA_CFG_SSL_CLIENT_AUTH=none", "error: KAFKA_TLS_CLIENT_AUTH sets ssl.client.auth to required, but"},
    {"TLS to ZooKeeper turned off", "KAFKA_ZOOKEEPER_PROTOCOL=SSL\nKAFKA_ZOOKEEPER_SSL_CLIENT_ENABLE=false", "error: KAFKA_ZOOKEEPER_PROTOCOL sets"},
    {"spaces separate users", "KAFKA_CLIENT_USERS=a b\nKAFKA_CLIENT_PASSWORDS=x y", "launch scram.password.b=y\nwarning: KAFKA_INTER_BROKER_USER is not set"},
    {"Bitnami's PEM files", "KAFKA_TLS_TYPE=pem\n/opt/bitnami/kafka/config/certs/kafka.keystore.pem=C\n/opt/bitnami/kafka/config/certs/kafka.keystore.key=K\n"
     "KAFKA_TLS_CLIENT_AUTH=none", "ssl.keystore.type=PEM\nssl.keystore.certificate.chain=C\nssl.keystore.key=K\nssl.client.auth=none"},
    {"users", "KAFKA_CLIENT_USERS=a;b\nKAFKA_CLIENT_PASSWORDS=x\"y,z\nKAFKA_INTER_BROKER_USER=i\nKAFKA_INTER_BROKER_PASSWORD=s",
     "listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
     "username=\"i\" password=\"s\" user_a=\"x\\\"y\" user_b=\"z\" user_i=\"s\";\nsasl.mechanism.inter.broker.protocol=PLAIN\n"
     "launch scram.password.b=z\nlaunch scram.password.i=s"},
    {"no users, after the last one was removed", "", "launch users.source=broker"},
    {"a reset", "KAFKA_CLIENT_USERS=a\nKAFKA_CLIENT_PASSWORDS=x\nKZ_RESET_USERS=a,b\nKZ_USERS_SOURCE=s",
     "launch users.reset=a,b\nlaunch users.source=s\nwarning: Ignoring b in KZ_RESET_USERS\n!warning: Ignoring a"},
    {"a missing password", "KAFKA_CLIENT_USERS=a,b\nKAFKA_CLIENT_PASSWORDS=x", "error: KAFKA_CLIENT_USERS has 2 entries"},
    {"a login to ZooKeeper", "KAFKA_ZOOKEEPER_PROTOCOL=SASL_SSL\nKAFKA_ZOOKEEPER_USER=u\nKAFKA_ZOOKEEPER_PASSWORD=p\n/bitnami/kafka/config/certs/zookeeper.truststore.jks",
     "file /etc/kafka/kz-kafka.jaas: Client {\nlaunch jvm.flags=-Djava.security.auth.login.config=/etc/kafka/kz-kafka.jaas\n"
     "zookeeper.ssl.client.enable=true\nzookeeper.ssl.truststore.location=/bitnami/kafka/config/certs/zookeeper.truststore.jks"},
    {"SASL without a login", "KAFKA_ZOOKEEPER_PROTOCOL=SASL", "error: KAFKA_ZOOKEEPER_PROTOCOL=SASL requires"},
  });
  check_mapping(Role::kKafka, kWithZooKeeper, {
    {"users without SASL", "KAFKA_CLIENT_USERS=a\nKAFKA_CLIENT_PASSWORDS=x", "error: KAFKA_CLIENT_USERS is set, but no listener uses SASL"},
    {"client certificates without TLS", "KAFKA_TLS_CLIENT_AUTH=required", "error: KAFKA_TLS_CLIENT_AUTH is set, but no listener uses TLS"},
  });
}

TEST_CASE("container: an ignored variable is an error only if it would keep someone out") {
  check_mapping(Role::kKafka, kWithZooKeeper, {
    {"invented", "KAFKA_LISTENER_NAME_INSIDE=INSIDE\nKAFKA_CLIENT_SASL_MECHANISMS=PLAIN\nKAFKA_LISTENER_SECURITY_PROTOCOL=PLAINTEXT:PLAINTEXT\n"
     "KAFKA_SASL_MECHANISMS=PLAIN\nKAFKA_SASL_PASSWORD=p\nKAFKA_SSL_ENABLED=false\nKAFKA_SSL_TRUSTSTORE_PATH=/t\nKAFKA_SUPER_USER=User:a",
     "warning: Ignoring the unknown variable KAFKA_LISTENER_NAME_INSIDE"},
    {"keys without TLS", "KAFKA_CERTIFICATE_PASSWORD=p\nKAFKA_SSL_KEYSTORE_FILENAME=k.jks",
     "warning: Ignoring KAFKA_CERTIFICATE_PASSWORD\nwarning: Ignoring KAFKA_SSL_KEYSTORE_FILENAME"},
    {"users beside a confirmation", "KAFKA_CLIENT_USERS=a\nKAFKA_CLIENT_PASSWORDS=x\nALLOW_PLAINTEXT_LISTENER=yes", "warning: KAFKA_CLIENT_USERS is set"},
    {"a password beside a mounted file", "/bitnami/kafka/config/server.properties=zookeeper.connect=z\nKAFKA_CFG_SSL_KEY_PASSWORD=p", "note: No effect (/bitnami"},
    {"ACLs beside a mounted file", "/bitnami/kafka/config/server.properties=allow.everyone.if.no.acl.found=true\nKAFKA_CFG_ALLOW_EVERYONE_IF_NO_ACL_FOUND=false",
     "error: KAFKA_CFG_ALLOW_EVERYONE_IF_NO_ACL_FOUND has no effect"},
    {"the default controller listener", "KAFKA_PROCESS_ROLES=broker\nKAFKA_ENABLE_KRAFT=no\nKAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093", "!CONTROLLER://"},
    {"a switch", "KAFKA_SASL_ENABLED=true", "error: KAFKA_SASL_ENABLED is a security setting"},
    {"a protocol map", "KAFKA_LISTENER_SECURITY_PROTOCOL=PLAINTEXT:SASL_SSL", "error: KAFKA_LISTENER_SECURITY_PROTOCOL is a security setting"},
    {"TLS listeners", "KAFKA_LISTNERS=SSL://:9093", "error: KAFKA_LISTNERS is a security setting"},
  });
  check_mapping(Role::kKafka, std::string(kWithZooKeeper) + "\nKAFKA_LISTENERS=SSL://:9092\nKAFKA_INTER_BROKER_LISTENER_NAME=SSL", {
    {"Confluent's TLS example", "KAFKA_LISTENER_NAME_SSL_SSL_KEYSTORE_FILENAME=k\nKAFKA_LISTENER_NAME_SSL_SSL_KEY_CREDENTIALS=c\n"
     "KAFKA_LISTENER_NAME_SSL_SSL_TRUSTSTORE_FILENAME=t\nKAFKA_LISTENER_NAME_SSL_SSL_TRUSTSTORE_LOCATION=/t\n"
     "KAFKA_LISTENER_NAME_SSL_SSL_TRUSTSTORE_CREDENTIALS=c", "warning: Ignoring the unknown variable KAFKA_LISTENER_NAME_SSL_SSL_KEY_CREDENTIALS"},
    {"the only trust store", "KAFKA_LISTENER_NAME_SSL_SSL_TRUSTSTORE_FILENAME=t", "error: KAFKA_LISTENER_NAME_SSL_SSL_TRUSTSTORE_FILENAME is a security"},
    {"client certificates", "KAFKA_LISTENER_NAME_MY_TLS_SSL_CLIENT_AUTH=required", "error: KAFKA_LISTENER_NAME_MY_TLS_SSL_CLIENT_AUTH is a security"},
    {"users", "KAFKA_LISTENER_NAME_SASL_HOST_PLAIN_SASL_JAAS_CONFIG=a", "error: KAFKA_LISTENER_NAME_SASL_HOST_PLAIN_SASL_JAAS_CONFIG is a security"},
    {"the keys of tokens", "KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URI=u", "error: KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URI is a security"},
    {"mechanisms", "KAFKA_LISTENER_NAME_MY_EXT_SASL_ENABLED_MECHANISMS=PLAIN", "error: KAFKA_LISTENER_NAME_MY_EXT_SASL_ENABLED_MECHANISMS is a security"},
    {"an audience", "KAFKA_SASL_OAUTHBEARER_EXPECTED_AUDIENC=a", "error: KAFKA_SASL_OAUTHBEARER_EXPECTED_AUDIENC is a security"},
  });
  const std::string blank = "KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM= ";
  CHECK(map_container(Role::kKafka, {&blank, 1}, MemoryHost()).broker->config.at("ssl.endpoint.identification.algorithm").value.empty());
}

TEST_CASE("container: a broker's data directory") {
  check_mapping(Role::kKafka, kWithZooKeeper, {
    {"mounted", "mount /bitnami", "log.dirs=/bitnami/kafka/data"},
    {"wurstmeister's volume", "mount /kafka", "log.dirs=/kafka/kafka-logs-box"},
    {"data before a mount", "mount /var/lib/kafka/data\n/tmp/kafka-logs/meta.properties", "log.dirs=/tmp/kafka-logs"},
    {"an old host name", "/kafka/kafka-logs-old/meta.properties=broker.id=1001", "log.dirs=/kafka/kafka-logs-old"},
    {"a shared volume", "KAFKA_BROKER_ID=2\n/kafka/kafka-logs-a/meta.properties=broker.id=1\n/kafka/kafka-logs-b/meta.properties=broker.id=2",
     "log.dirs=/kafka/kafka-logs-b"},
    {"a running neighbor", "mount /kafka\n/kafka/kafka-logs-a/meta.properties\n/kafka/kafka-logs-a/.lock=locked", "log.dirs=/kafka/kafka-logs-box"},
    {"Debezium's", "/kafka/data/1/meta.properties", "log.dirs=/kafka/data/1"},
    {"two with data", "/var/lib/kafka/data/meta.properties\n/bitnami/kafka/data/meta.properties", "error: Several directories"},
    {"log.dir", "KAFKA_CFG_LOG_DIR=/x", "log.dir=/x\n!log.dirs"},
    {"a mounted log.dir", "KAFKA_CFG_LOG_DIR=/x\nmount /x\nmount /bitnami", "log.dir=/x\n!log.dirs"},
    {"log.dir had no effect", "KAFKA_CFG_LOG_DIR=/x\n/bitnami/kafka/data/meta.properties", "log.dirs=/bitnami/kafka/data\nwarning: Ignoring KAFKA_CFG_LOG_DIR"},
    {"log.dir beside a volume", "KAFKA_CFG_LOG_DIR=/x\nmount /bitnami", "log.dirs=/bitnami/kafka/data\nwarning: Ignoring KAFKA_CFG_LOG_DIR"},
    {"Apache's KAFKA_LOG_DIR", "KAFKA_LOG_DIR=/x\n/x/meta.properties", "log.dirs=/x\n!note"},
    {"the others' KAFKA_LOG_DIR", "KAFKA_LOG_DIR=/x\nmount /x", "log.dirs=/var/lib/kafka/data"},
    {"explicit", "KAFKA_LOG_DIRS=/x\n/bitnami/kafka/data/meta.properties", "log.dirs=/x"},
  });
}

TEST_CASE("container: ZooKeeper") {
  check_mapping(Role::kZooKeeper, "", {
    {"wurstmeister", "", "clientPort=2181\n4lw.commands.whitelist=conf,cons,crst,dirs,envi,gtmk,hash,isro,mntr,ruok,srst,srvr,stat,stmk\nautopurge.purgeInterval=1\nlaunch client.address=127.0.0.1:2181"},
    {"Confluent", "ZOOKEEPER_CLIENT_PORT=22181\nZOOKEEPER_SERVER_ID=2\nZOOKEEPER_SERVERS=a:2888:3888;b:2888:3888\nZOOKEEPER_JUTE_MAX_BUFFER=4096\n"
     "ZOOKEEPER_AUTOPURGE_SNAP_RETAIN_COUNT=5\nZOOKEEPER_SSL_OCPS=false\nZOOKEEPER_QUORUM_LISTEN_ON_ALL_IPS=true\n/var/lib/zookeeper/data/myid=1\n"
     "ZOOKEEPER_AUTH_PROVIDER_SASL=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\nZOOKEEPER_GROUPS=1:2\nZOOKEEPER_WEIGHTS=1;1",
     "clientPort=22181\nserver.2=b:2888:3888\nlaunch myid=2\njute.maxbuffer=4096\nautopurge.snapRetainCount=5\nssl.ocsp=false\n"
     "quorumListenOnAllIPs=true\nauthProvider.sasl\ngroup.1=1:2\nweight.2=1\n4lw.commands.whitelist=srvr,ruok,mntr,isro"},
    {"a flag beats a default", "KAFKA_OPTS=-Dzookeeper.4lw.commands.whitelist=stat", "!4lw"},
    {"official", "ZOO_MY_ID=3\nZOO_SERVERS=server.1=a:2888:3888;2181 server.3=c:2888:3888;2183\nZOO_4LW_COMMANDS_WHITELIST=*\n"
     "ZOO_CFG_EXTRA=snapCount=7 tickTime=100\nZOO_ADMINSERVER_ENABLED=false\nJVMFLAGS=-Da=b\nZOO_LOG4J_PROP=WARN,CONSOLE",
     "server.3=c:2888:3888;2183\n!clientPort\nlaunch client.address=127.0.0.1:2183\nsnapCount=7\ntickTime=100\nadmin.enableServer=false\n"
     "launch jvm.flags\nlaunch log.levels=WARN"},
    {"official 3.4", "ZOO_PORT=2182\nZOO_SERVERS=server.1=a:2888:3888 server.2=b:2888:3888\nZOO_MY_ID=1", "clientPort=2182"},
    {"a stored id", "ZOO_MY_ID=3\n/var/lib/zookeeper/data/myid=1|", "!launch myid\nwarning: Ignoring ZOO_MY_ID=3"},
    {"an ensemble of one", "ZOO_STANDALONE_ENABLED=False", "server.1=localhost:2888:3888"},
    {"Bitnami", "ALLOW_ANONYMOUS_LOGIN=yes\nZOO_SERVER_ID=7\nZOO_SERVERS=a:2888:3888::5,[::1]:2888:3888::7\nZOO_RECONFIG_ENABLED=no\nZOO_PORT_NUMBER=1",
     "server.5=a:2888:3888\nserver.7=[::1]:2888:3888\nreconfigEnabled=false\nclientPort=1\nlaunch myid=7"},
    {"Bitnami's users", "ZOO_ENABLE_AUTH=yes\nZOO_SERVER_USERS=u\nZOO_SERVER_PASSWORDS=p",
     "file /etc/kafka/kz-zookeeper.jaas: Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_u=\"p\"; };\nsessionRequireClientSASLAuth=true"},
    {"clients without a login", "ZOO_ENABLE_AUTH=yes\nZOO_SERVER_USERS=u@h\nZOO_SERVER_PASSWORDS=p\nZOO_SESSION_REQUIRE_CLIENT_SASL_AUTH=no",
     "file /etc/kafka/kz-zookeeper.jaas: Server { org.apache.zookeeper.server.auth.DigestLoginModule required \"user_u@h\"=\"p\"; };\n"
     "sessionRequireClientSASLAuth=false"},
    {"security beside a mounted file", "/conf/zoo.cfg=dataDir=/d\nZOO_SESSION_REQUIRE_CLIENT_SASL_AUTH=true",
     "error: ZOO_SESSION_REQUIRE_CLIENT_SASL_AUTH has no effect"},
    {"users without the switch", "ZOO_SERVER_USERS=u\nZOO_SERVER_PASSWORDS=p", "error: ZOO_SERVER_USERS is set, but ZOO_ENABLE_AUTH is not"},
    {"users beside anonymous logins", "ZOO_SERVER_USERS=u\nALLOW_ANONYMOUS_LOGIN=yes", "warning: ZOO_SERVER_USERS is set"},
    {"neither logins nor anonymous clients", "ALLOW_ANONYMOUS_LOGIN=no", "error: ALLOW_ANONYMOUS_LOGIN is off"},
    {"users with the switch off", "ZOO_SERVER_USERS=u\nZOO_ENABLE_AUTH=no", "warning: Ignoring ZOO_SERVER_USERS: "},
    {"stores without the switch", "ZOO_TLS_CLIENT_KEYSTORE_FILE=/k\nZOO_TLS_CLIENT_TRUSTSTORE_FILE=/t", "warning: Ignoring ZOO_TLS_CLIENT_KEYSTORE_FILE"},
    {"a misspelled switch", "ZOO_ENABLE_AUHT=yes", "error: ZOO_ENABLE_AUHT is a security setting"},
    {"a misspelled TLS port", "ZOOKEEPER_SECURE_CLIENT_PROT=2182", "error: ZOOKEEPER_SECURE_CLIENT_PROT is a security setting"},
    {"quorum TLS beside a mounted file", "/conf/zoo.cfg=dataDir=/d\nZOO_TLS_QUORUM_ENABLE=yes", "error: ZOO_TLS_QUORUM_ENABLE has no effect"},
    {"Bitnami's TLS", "ZOO_TLS_CLIENT_ENABLE=true\nZOO_TLS_CLIENT_KEYSTORE_FILE=/k.jks\nZOO_TLS_CLIENT_KEYSTORE_PASSWORD=p",
     "secureClientPort=3181\nclientPort=2181\nssl.keyStore.location=/k.jks\nssl.keyStore.password=p\n!ssl.clientAuth"},
    {"only TLS", "ZOOKEEPER_SECURE_CLIENT_PORT=2182", "!clientPort\nlaunch client.uses.tls=true\nlaunch client.address=127.0.0.1:2182"},
    {"Debezium", "SERVER_ID=2\nSERVER_COUNT=3", "server.1=zookeeper-1:2888:3888\nserver.2=0.0.0.0:2888:3888"},
    {"a typo", "ZOOKEEPER_TICK_TIM=1", "warning: Ignoring the unknown variable ZOOKEEPER_TICK_TIM. Did you mean ZOOKEEPER_TICK_TIME?"},
    {"a mounted file", "/conf/zoo.cfg=dataDir=/d|clientPort=5\nZOO_TICK_TIME=1",
     "launch config.file=/conf/zoo.cfg\n!tickTime\nnote: No effect (/conf/zoo.cfg replaces the variables): ZOO_TICK_TIME"},
    {"after a reconfiguration", "ZOO_RECONFIG_ENABLED=yes\nZOO_SERVERS=a:1:2\n/etc/kafka/zookeeper.properties=dynamicConfigFile=/d.1",
     "dynamicConfigFile=/d.1\n!server."},
  });
}

TEST_CASE("container: ZooKeeper's data directories") {
  check_mapping(Role::kZooKeeper, "", {
    {"both mounted", "mount /data\nmount /datalog", "dataDir=/data\ndataLogDir=/datalog"},
    {"one mounted", "mount /data", "dataDir=/data\ndataLogDir=/data"},
    {"a volume added later", "mount /data\nmount /datalog\n/data/version-2/log.5\n/data/version-2/snapshot.4", "dataLogDir=/data"},
    {"Confluent's data", "/var/lib/zookeeper/data/version-2/snapshot.0\n/var/lib/zookeeper/log/version-2/log.1",
     "dataLogDir=/var/lib/zookeeper/log\n!snapshot.trust.empty"},
    {"3.4's data", "/opt/zookeeper-3.4.13/data/version-2/log.1", "dataDir=/opt/zookeeper-3.4.13/data\nsnapshot.trust.empty=true"},
    {"the log's volume was forgotten", "ZOOKEEPER_DATA_DIR=/zk\nZOOKEEPER_DATA_LOG_DIR=/zklog\nmount /zk\n/zk/version-2/snapshot.4",
     "error: /zk has snapshots, but no transaction log"},
    {"the log was in an anonymous volume", "mount /data\n/data/version-2/snapshot.4", "error: /data has snapshots, but no transaction log"},
    {"that loss is accepted", "mount /data\n/data/version-2/snapshot.4\nZOO_DATA_LOG_DIR=/data", "dataDir=/data\ndataLogDir=/data"},
    {"no transaction yet", "mount /data\n/data/version-2/snapshot.0\n/data/.kz_holds_transaction_log", "dataLogDir=/data"},
    {"lost snapshots", "/data/version-2/log.500", "!snapshot.trust.empty"},
    {"two with data", "/data/version-2/log.1\n/bitnami/zookeeper/data/version-2/log.1", "error: Several directories"},
    {"chosen", "ZOO_DATA_DIR=/x\n/data/version-2/log.1", "dataDir=/x\ndataLogDir=/x"},
    {"chosen in the official image", "ZOO_DATA_DIR=/x\n/x/version-2/snapshot.0\n/datalog/version-2/log.1", "dataDir=/x\ndataLogDir=/datalog"},
    {"a directory of another image, chosen in the official one", "ZOO_DATA_DIR=/zookeeper/data\n/zookeeper/data/version-2/snapshot.0\n/datalog/version-2/log.1", "dataDir=/zookeeper/data\ndataLogDir=/datalog"},
    {"and before the first snapshot", "ZOO_DATA_DIR=/x\n/datalog/version-2/log.1", "dataDir=/x\ndataLogDir=/datalog"},
    {"and its log is gone", "ZOO_DATA_DIR=/x\n/x/version-2/snapshot.4", "error: /x has snapshots, but no transaction log"},
    {"also from Bitnami's directory", "ZOO_DATA_DIR=/bitnami/zookeeper/data\n/bitnami/zookeeper/data/version-2/snapshot.4",
     "error: /bitnami/zookeeper/data has snapshots, but no transaction log"},
    {"also from Bitnami's directory", "ZOO_DATA_DIR=/bitnami/zookeeper/data\n/bitnami/zookeeper/data/version-2/snapshot.4",
     "error: /bitnami/zookeeper/data has snapshots, but no transaction log"},
    {"only the log is chosen", "ZOO_DATA_LOG_DIR=/datalog\n/var/lib/zookeeper/data/version-2/snapshot.0\n/datalog/version-2/log.1",
     "dataDir=/var/lib/zookeeper/data\ndataLogDir=/datalog"},
    {"paths that do not exist", "ZOOKEEPER_DATA_DIR=/x\nZOOKEEPER_DATA_LOG_DIR=/y",
     "dataDir=/var/lib/zookeeper/data\ndataLogDir=/var/lib/zookeeper/data\nwarning: Ignoring ZOOKEEPER_DATA_DIR and using /var/lib/zookeeper/data: /x is not mounted"},
    {"one of them is mounted", "ZOOKEEPER_DATA_DIR=/x\nZOOKEEPER_DATA_LOG_DIR=/y\nmount /y", "dataDir=/y\ndataLogDir=/y\nwarning: Ignoring ZOOKEEPER_DATA_DIR"},
    {"both are mounted", "ZOOKEEPER_DATA_DIR=/x\nZOOKEEPER_DATA_LOG_DIR=/y\nmount /x\nmount /y", "dataDir=/x\ndataLogDir=/y"},
    {"a name that Confluent ignores", "ZOOKEEPER_DATA_DIR=/x\nmount /var/lib/zookeeper", "dataDir=/var/lib/zookeeper/data\nwarning: Ignoring ZOOKEEPER_DATA_DIR"},
  });
}

TEST_CASE("container: the anonymous volumes of the images") {
  check_mapping(Role::kKafka, std::string(kWithZooKeeper) + "\nanonymous /var/lib/kafka\nanonymous /kafka", {
    {"no mount", "", "log.dirs=/var/lib/kafka/data <- default"},
    {"Bitnami's mount", "mount /bitnami", "log.dirs=/bitnami/kafka/data"},
    {"a mount on the volume", "mount /kafka", "log.dirs=/kafka/kafka-logs-box"},
    {"a mount below the volume", "mount /kafka/data", "log.dirs=/kafka/data/1"},
    {"the last candidate", "mount /tmp/kafka-logs", "log.dirs=/tmp/kafka-logs"},
    {"the volume of wurstmeister's image", "/kafka/kafka-logs-old/meta.properties", "log.dirs=/kafka/kafka-logs-old"},
    {"a mount added later", "mount /bitnami\n/var/lib/kafka/data/meta.properties",
     "log.dirs=/bitnami/kafka/data\nwarning: Ignoring the data in the anonymous volume at /var/lib/kafka/data, because /bitnami/kafka/data"},
    {"its next start", "mount /bitnami\n/var/lib/kafka/data/meta.properties\n/bitnami/kafka/data/meta.properties",
     "log.dirs=/bitnami/kafka/data\nwarning: Ignoring the data"},
    {"log.dir, which Confluent's image overrides", "KAFKA_CFG_LOG_DIR=/x", "log.dirs=/var/lib/kafka/data\nwarning: Ignoring KAFKA_CFG_LOG_DIR"},
    {"explicit", "KAFKA_LOG_DIRS=/tmp/kraft-combined-logs", "log.dirs=/tmp/kraft-combined-logs"},
  });
  check_mapping(Role::kZooKeeper, "anonymous /var/lib/zookeeper\nanonymous /data\nanonymous /datalog", {
    {"no mount", "", "dataDir=/var/lib/zookeeper/data\ndataLogDir=/var/lib/zookeeper/data"},
    {"Bitnami's mount", "mount /bitnami", "dataDir=/bitnami/zookeeper/data"},
    {"one of two", "mount /data", "dataDir=/data\ndataLogDir=/data"},
    {"a mount below the volume", "mount /var/lib/zookeeper/log", "dataDir=/var/lib/zookeeper/log\ndataLogDir=/var/lib/zookeeper/log"},
    {"the official image's volumes", "/data/version-2/snapshot.0\n/datalog/version-2/log.1", "dataDir=/data\ndataLogDir=/datalog"},
    {"its log beside a mount", "mount /data\n/data/version-2/snapshot.0\n/datalog/version-2/log.1", "dataDir=/data\ndataLogDir=/datalog"},
    {"that log is gone", "mount /data\n/data/version-2/snapshot.4", "error: /data has snapshots, but no transaction log"},
    {"a mount added later", "mount /data\n/var/lib/zookeeper/data/version-2/log.1",
     "dataDir=/data\nwarning: Ignoring the data in the anonymous volume at /var/lib/zookeeper/data"},
    {"a mount for the log added later", "mount /var/lib/zookeeper/log\n/var/lib/zookeeper/data/version-2/log.1\n/var/lib/zookeeper/data/.kz_holds_transaction_log",
     "dataDir=/var/lib/zookeeper/log\ndataLogDir=/var/lib/zookeeper/log\nwarning: Ignoring the data in the anonymous volume"},
    {"/tmp, which Confluent's image ignores", "ZOOKEEPER_DATA_DIR=/tmp/zk", "dataDir=/var/lib/zookeeper/data\nwarning: Ignoring ZOOKEEPER_DATA_DIR"},
    {"a mount on /tmp", "ZOOKEEPER_DATA_DIR=/tmp/zk\nmount /tmp", "dataDir=/tmp/zk"},
  });
}

TEST_CASE("container: the console, and everything in one") {
  check_mapping(Role::kUi, "", {
    {"kafka-map", "KAFKA_MAP_KAFKA_SERVERS=k:1\nDEFAULT_USERNAME=u\nDEFAULT_PASSWORD=p\nSERVER_PORT=81",
     "bootstrap-server=k:1\nport=81\nlaunch login.user=u\nlaunch login.password=p"},
    {"no password", "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1", "launch login.password= <- generated"},
    {"kz.toml", "KZ_CONFIG=/kz.toml", "!launch login"},
    {"a Kubernetes service named kz-ui", "KZ_UI_PORT=tcp://10.0.0.1:80\nKZ_UI_SERVICE_HOST=10.0.0.1", "port=8080"},
    {"a misspelled variable", "KZ_UI_PROT=81", "warning: Ignoring the unknown variable KZ_UI_PROT. Did you mean KZ_UI_PORT?"},
    {"misspelled read-only", "KZ_UI_READONLY=true", "error: KZ_UI_READONLY is not a known variable. Did you mean KZ_UI_READ_ONLY?"},
    {"another console's security", "KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL=SSL", "error: KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL"},
  });
  check_mapping(Role::kAll, "", {
    {"defaults", "ZOOKEEPER_CLIENT_PORT=2000", "zookeeper.connect=127.0.0.1:2000\nadmin.enableServer=false\nbootstrap-server=localhost:9092\n"
     "offsets.topic.replication.factor=1"},
    {"KRaft-style", "KAFKA_PROCESS_ROLES=broker,controller", "!clientPort\nnote: ZooKeeper is not started"},
    {"ZooKeeper requires a login", "ZOO_ENABLE_AUTH=yes\nZOO_SERVER_USERS=a\nZOO_SERVER_PASSWORDS=b", "error: ZOO_ENABLE_AUTH requires the broker to log in"},
  });
}
// clang-format on

TEST_CASE("container: values survive the file, and secrets are not shown") {
  const Settings settings{{"a b", {" x\\y\n#z=", "A"}},
                          {"ssl.keystore.key", {"hush", "B"}},
                          {"ssl.keystore.location", {"/secrets/k", "C"}},
                          {"listener.name.a.plain.sasl.jaas.config", {"hush", "D"}},
                          {"config.providers.vault.param.token", {"hush", "G"}},
                          {kScramPrefix + std::string("u"), {"hush", "E"}},
                          {kJvmFlags, {"-DkeyStore.password=hush", "F"}}};
  const auto read = to_map(*parse_properties(properties_text(settings)));
  for (const auto& [key, setting] : settings) CHECK(read.at(key) == setting.value);
  CHECK_FALSE(describe_settings(settings).contains("hush"));
  CHECK(describe_settings(settings).contains("/secrets/k"));
}

TEST_CASE("container: the replication of internal topics follows the live brokers") {
  const auto factors = [](config::ConfigMap values, int32_t brokers) {
    const config::BrokerConfigs configs(std::move(values));
    const auto capped = config::cap_internal_replication(*configs.current(), brokers);
    return std::vector<int>{capped.offsets_topic_replication_factor, capped.transaction_state_log_replication_factor,
                            capped.transaction_state_log_min_isr};
  };
  const std::string cap(config::kCapInternalReplicationKey);
  CHECK(factors({}, 1) == std::vector{3, 3, 2});
  CHECK(factors({{cap, "true"}}, 1) == std::vector{1, 1, 1});
  CHECK(factors({{cap, "true"}}, 2) == std::vector{2, 2, 1});
  CHECK(factors({{cap, "true"}}, 5) == std::vector{3, 3, 2});
  CHECK(factors({{cap, "true"}, {"default.replication.factor", "3"}}, 1) == std::vector{3, 3, 2});
}

TEST_CASE("container: log levels and topic files") {
  CHECK(parse_log_levels("warn, a.b = DEBUG") == LogLevels{{"root", log::Level::kWarn}, {"a.b", log::Level::kDebug}});
  const auto topics = parse_topic_file(
      "topics:\n- name: a # first\n  config:\n    retention.ms: \"5\"\n  partitions: 2\n-\n  name: b\n  "
      "replicationFactor: 3");
  REQUIRE(topics.has_value());
  REQUIRE(topics->size() == 2);
  CHECK(topics->at(0).partitions == 2);
  CHECK(topics->at(0).configs == decltype(admin::NewTopic::configs){{"retention.ms", "5"}});
  CHECK(topics->at(1).replication_factor == 3);
  CHECK(parse_topic_file("topics:\n- {name: a}").error().text().starts_with("line 2: "));
}

}  // namespace
}  // namespace kz::cmd::container
