#include "cmd/kafka/records/mirror_retention.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "cmd/kafka_client/client_session.h"
#include "cmd/process/wall_clock.h"

namespace kz::cmd {
namespace {

constexpr int64_t kFreshRecordMs = 60'000;
constexpr int32_t kRetentionLookupMs = 10'000;

// A producer's request for metadata can create the topic, which then has the cluster's default retention.
Task<admin::TimestampRetention> read_retention(admin::Client& client, std::string topic) {
  const TimePoint deadline = client.now().mono + ms(kRetentionLookupMs);
  const std::vector<std::string> names(1, topic);
  while (true) {
    const auto configs = co_await admin::describe_topic_configs(client, names);
    if (configs) co_return admin::TimestampRetention::of(configs->at(topic));
    const bool missing = configs.error().kafka_error == kafka::ErrorCode::kUnknownTopicOrPartition;
    if (!missing || client.now().mono >= deadline) co_return admin::TimestampRetention();
    client.calls().client().add_topic(topic);
    co_await client.sleep(ms(100));
  }
}

admin::TimestampRetention retention_in(const MirrorRetention::Cluster& cluster, const std::string& topic) {
  ClientSession session(cluster.connector, cluster.client, [](const PeerProblem&) {});
  std::optional<admin::Client> client;
  const auto retention =
      session.runtime().run([&] { return read_retention(client.emplace(session.kafka(), kRetentionLookupMs), topic); });
  session.runtime().on_reactor([&] { client.reset(); });
  return retention;
}

}  // namespace

Fallible<void> MirrorRetention::check(const client::FetchedChunk& chunk) {
  const int64_t now_ms = wall_ms();
  const std::string& name = chunk.tp.topic;
  kafka::BatchIterator batches(chunk.records.bytes());
  while (const auto bytes = batches.next()) {
    const kafka::BatchView batch(*bytes);
    if (kafka::magic_at(*bytes) < 2 || batch.control()) continue;
    const int64_t timestamp_ms =
        batch.log_append_time() ? batch.max_timestamp() : std::min(batch.base_timestamp(), batch.max_timestamp());
    if (timestamp_ms < 0 || timestamp_ms > now_ms - kFreshRecordMs) continue;
    if (!topics_.contains(name)) topics_[name] = {retention_in(source_, name), retention_in(target_, name)};
    Topic& topic = topics_[name];
    if (!topic.target.has_expired(timestamp_ms, now_ms) || topic.source.has_expired(timestamp_ms, now_ms)) continue;
    return failure(fmt::format(
        "{}@{} has the timestamp {}, which is older than retention.ms={} in the target cluster, "
        "so the next retention check may delete the copy",
        chunk.tp.text(), batch.base_offset(), timestamp_ms, *std::exchange(topic.target.retention_ms, std::nullopt)));
  }
  return {};
}

}  // namespace kz::cmd
