// Programs of Apache's that kz has no counterpart of, because they run Java classes or belong to KRaft.
#include "cmd/cli/run_command.h"

namespace kz::cmd {
namespace {

// Scripts without "kafka-" and ".sh", and the classes that they start.
struct JvmOnly {
  const char* name;
  const char* class_name;
  const char* why;
};
constexpr const char* kConnect =
    "connectors are Java programs: run them with Apache's connect scripts, which work with kz's brokers";
constexpr const char* kKraft =
    "this is for clusters without ZooKeeper (KRaft), whose brokers kz does not have: use Apache's script of their "
    "release";
constexpr const char* kTrogdor =
    "Trogdor runs its workloads as Java classes: use Apache's, or `kz producer-perf-test` and `kz consumer-perf-test`";
constexpr const char* kShare =
    "share groups and those of Kafka Streams' own protocol exist on Kafka 4 alone: `kz groups --list` shows them, and "
    "Apache's script of their release does the rest";
constexpr const char* kEndToEnd =
    "kz has no such tool: `kz producer-perf-test -o json` prints the latencies of sent records";
constexpr const char* kJmx = "JMX is a service of Java's: kz's servers answer `mntr` and HTTP instead";
constexpr JvmOnly kJvmOnly[] = {
    {"connect-distributed", "org.apache.kafka.connect.cli.ConnectDistributed", kConnect},
    {"connect-standalone", "org.apache.kafka.connect.cli.ConnectStandalone", kConnect},
    {"connect-plugin-path", "org.apache.kafka.tools.ConnectPluginPath", kConnect},
    {"connect-mirror-maker", "org.apache.kafka.connect.mirror.MirrorMaker",
     "MirrorMaker 2 is made of connectors, which are Java programs: use Apache's, or `kz mirror-maker`, the classic "
     "one"},
    {"trogdor", "org.apache.kafka.trogdor.coordinator.CoordinatorClient", kTrogdor},
    {"trogdor", "org.apache.kafka.trogdor.agent.Agent", kTrogdor},
    {"storage", "kafka.tools.StorageTool", kKraft},
    {"metadata-shell", "org.apache.kafka.shell.MetadataShell", kKraft},
    {"share-groups", "org.apache.kafka.tools.consumer.group.ShareGroupCommand", kShare},
    {"streams-groups", "org.apache.kafka.tools.streams.StreamsGroupCommand", kShare},
    {"share-consumer-perf-test", "org.apache.kafka.tools.ShareConsumerPerformance", kShare},
    {"console-share-consumer", "org.apache.kafka.tools.consumer.ConsoleShareConsumer", kShare},
    {"verifiable-share-consumer", "org.apache.kafka.tools.VerifiableShareConsumer", kShare},
    {"e2e-latency", "kafka.tools.EndToEndLatency", kEndToEnd},
    {"e2e-latency", "org.apache.kafka.tools.EndToEndLatency", kEndToEnd},
    {"jmx", "kafka.tools.JmxTool", kJmx},
    {"jmx", "org.apache.kafka.tools.JmxTool", kJmx},
};

}  // namespace

std::string_view jvm_only(std::string_view name) {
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
