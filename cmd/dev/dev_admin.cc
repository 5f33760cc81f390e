#include "cmd/dev/dev_admin.h"

#include <algorithm>

#include "cmd/cli/option_table.h"
#include "cmd/dev/faults/kafka_faults.h"
#include "cmd/kafka_client/client_session.h"
#include "core/admin/diagnosis.h"
#include "core/admin/missing_topics.h"
#include "core/admin/offline_partitions.h"
#include "core/broker/topic_name.h"
#include "core/text/number.h"

namespace kz::dev {
namespace {

constexpr int32_t kCreationTimeoutMs = 30'000;
constexpr Duration kReportTimeout = ms(2000);

// Runs the task that `operation` returns for a client of the cluster.
template <typename Operation>
auto run_as_client(DevCluster& cluster, Operation operation) {
  cmd::ClientConfig config(cmd::ClientKind::kAdmin);
  config.set("client.id", kOwnClientId);
  if (cluster.security()) {
    for (const auto& [key, value] : cluster.security()->java) config.set(key, value);
  }
  const auto bootstrap = parse_bootstrap(addresses_of(cluster.snapshot().brokers, cluster.options().local_host()));
  cmd::ClientSession session(cmd::connector_options(config), config.client_config(bootstrap.servers),
                             [](const auto&) {});

  std::optional<admin::Client> client;
  session.runtime().on_reactor([&] { client.emplace(session.kafka(), kCreationTimeoutMs); });
  auto result = session.runtime().run([&] { return operation(*client); });
  session.runtime().on_reactor([&] { client.reset(); });
  return result;
}

bool has_offline_partition(const ServerStatus& server) {
  if (!server.image) return false;
  for (const auto& [name, topic] : server.image->topics()) {
    for (const auto& [number, partition] : topic->partitions) {
      if (partition.leader == kNoLeader) return true;
    }
  }
  return false;
}

}  // namespace

Fallible<admin::NewTopic> parse_topic(const std::string& text) {
  const std::vector<std::string> parts = cmd::words_of(text, ':');
  const auto partitions = parts.size() > 1 ? parse_integer_in<int32_t>(parts[1], 1) : -1;
  const auto replicas = parts.size() > 2 ? parse_integer_in<int16_t>(parts[2], 1) : int16_t{-1};
  if (std::ssize(parts) != std::ranges::count(text, ':') + 1 || parts.size() > 3 ||
      !broker::valid_topic_name(parts[0]) || !partitions || !replicas)
    return failure("--topic '" + text + "': expected NAME[:PARTITIONS[:REPLICAS]], such as orders:6");
  return admin::NewTopic{parts[0], *partitions, *replicas};
}

Fallible<void> create_topics(DevCluster& cluster, const std::vector<admin::NewTopic>& topics) {
  if (topics.empty()) return {};
  const auto is_new =
      run_as_client(cluster, [&](admin::Client& client) { return admin::create_missing_topics(client, topics); });
  for (size_t i = 0; i < topics.size(); ++i) {
    const admin::NewTopic& topic = topics[i];
    if (!is_new[i]) return failure("cannot create the topic " + topic.name + ": " + is_new[i].error().message);
    const bool created = *is_new[i];
    int32_t partitions = 0;
    KZ_RETURN_IF_ERROR(cluster.wait_until(ms(kCreationTimeoutMs), [&]() -> Fallible<void> {
      for (const ServerStatus& b : cluster.snapshot().brokers) {
        if (b.image->topic(topic.name) == nullptr) return failure(b.title() + " does not know the topic " + topic.name);
        if (created && !b.leads_as_in_image) return failure(b.title() + " does not lead its partitions yet");
        partitions = b.image->topic(topic.name)->partition_count();
      }
      return {};
    }));
    if (!created && topic.partitions > 0 && partitions != topic.partitions)
      fmt::print(stderr, "kz dev: the topic {} exists, and keeps its {} partitions\n", topic.name, partitions);
  }
  return {};
}

void print_lost_logs(DevCluster& cluster) {
  std::vector<admin::OfflinePartition> offline;
  // A broker reports a log only after the controller has told it about the partition.
  (void)cluster.wait_until(kReportTimeout, [&]() -> Fallible<void> {
    offline.clear();
    const Snapshot now = cluster.snapshot();
    if (std::ranges::none_of(now.brokers, has_offline_partition)) return {};
    auto found = run_as_client(cluster, [](admin::Client& client) { return admin::find_offline_partitions(client); });
    if (!found) return failure(found.error().message);
    offline = std::move(*found);
    for (const admin::OfflinePartition& partition : offline) {
      if (std::ranges::any_of(partition, [](const admin::OfflineReplica& r) { return !r.end; }))
        return failure("a broker has not reported its log");
    }
    return {};
  });
  std::erase_if(offline, [](const admin::OfflinePartition& partition) { return !admin::is_lost(partition); });
  for (const Finding& problem : admin::diagnose_offline_partitions(offline))
    fmt::print(stderr, "kz dev: {}\nhint: {}\n", problem.message(), problem.remedy());
}

}  // namespace kz::dev
