#include "cmd/jvm_only.h"

namespace kz::cmd {
namespace {

// `name` is the script name without "kafka-" and ".sh"; `class_name` is the main class that it starts.
struct JvmOnly {
  const char* name;
  const char* class_name;
  const char* why;
};
constexpr const char* kConnect =
    "Kafka Connect runs connectors, which are Java programs; use Apache's connect scripts, which work with kz brokers";
constexpr const char* kKraft =
    "this tool is for KRaft clusters, and kz keeps its metadata in ZooKeeper; use the script from the cluster's "
    "Apache Kafka release";
constexpr const char* kTrogdor =
    "Trogdor runs its workloads as Java classes; use Apache's script, `kz producer-perf-test` or `kz "
    "consumer-perf-test`";
constexpr const char* kShare =
    "share groups and streams groups exist only in Kafka 4; list them with `kz groups --list`, and use the script from "
    "the cluster's Apache Kafka release for anything else";
constexpr const char* kJmx = "JMX requires a JVM; kz servers expose metrics through `mntr` and HTTP instead";
constexpr JvmOnly kJvmOnly[] = {
    {"connect-distributed", "org.apache.kafka.connect.cli.ConnectDistributed", kConnect},
    {"connect-standalone", "org.apache.kafka.connect.cli.ConnectStandalone", kConnect},
    {"connect-plugin-path", "org.apache.kafka.tools.ConnectPluginPath", kConnect},
    {"connect-mirror-maker", "org.apache.kafka.connect.mirror.MirrorMaker",
     "MirrorMaker 2 consists of connectors, which are Java programs; use Apache's script, or `kz mirror-maker` for the "
     "legacy MirrorMaker"},
    {"trogdor", "org.apache.kafka.trogdor.coordinator.CoordinatorClient", kTrogdor},
    {"trogdor", "org.apache.kafka.trogdor.agent.Agent", kTrogdor},
    {"metadata-shell", "org.apache.kafka.shell.MetadataShell", kKraft},
    {"share-groups", "org.apache.kafka.tools.consumer.group.ShareGroupCommand", kShare},
    {"streams-groups", "org.apache.kafka.tools.streams.StreamsGroupCommand", kShare},
    {"share-consumer-perf-test", "org.apache.kafka.tools.ShareConsumerPerformance", kShare},
    {"console-share-consumer", "org.apache.kafka.tools.consumer.ConsoleShareConsumer", kShare},
    {"verifiable-share-consumer", "org.apache.kafka.tools.VerifiableShareConsumer", kShare},
    {"consumer-offset-checker", "kafka.tools.ConsumerOffsetChecker",
     "Kafka 1.0 removed this tool; use `kafka-consumer-groups.sh --bootstrap-server HOST:9092 --describe --group "
     "GROUP`"},
    {"jmx", "kafka.tools.JmxTool", kJmx},
    {"jmx", "org.apache.kafka.tools.JmxTool", kJmx},
};

}  // namespace

std::string_view unsupported_program_reason(std::string_view name) {
  for (const JvmOnly& known : kJvmOnly) {
    if (name == known.class_name) return known.why;
  }
  if (name.ends_with(".sh")) name.remove_suffix(3);
  if (name.starts_with("kafka-")) name.remove_prefix(6);
  for (const JvmOnly& known : kJvmOnly) {
    if (name == known.name) return known.why;
  }
  return {};
}

}  // namespace kz::cmd
