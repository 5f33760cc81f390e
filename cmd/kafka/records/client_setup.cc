#include "cmd/kafka/records/client_setup.h"

#include <algorithm>

#include "core/text/number.h"

namespace kz::cmd {
namespace {

std::unexpected<ToolError> construction_failed(const char* client, const ToolError& cause) {
  return std::unexpected(client_creation_failed(std::string("Failed to construct kafka ") + client, cause));
}

}  // namespace

std::expected<ClientConfig, ToolError> command_client_config(ClientKind kind, const Parsed& options) {
  ClientConfig config(kind);
  if (const std::string file = options.get("command-config"); !file.empty()) {
    if (auto loaded = config.load(file); !loaded) return std::unexpected(loaded.error());
  }
  config.set("bootstrap.servers", options.get("bootstrap-server"));
  return config;
}

std::expected<client::ProducerConfig, ToolError> producer_config(const ClientConfig& c) {
  client::ProducerConfig p;
  p.acks = parse_integer<int16_t>(c.text("acks")).value_or(-1);  // "all" is -1
  p.codec = kafka::codec_from_name(c.text("compression.type")).value_or(kafka::Codec::kNone);
  p.batch_size = c.number32("batch.size");
  p.linger_ms = c.number32("linger.ms");
  p.max_in_flight = c.number32("max.in.flight.requests.per.connection");
  p.retries = c.number32("retries");
  p.retry_backoff_ms = c.number32("retry.backoff.ms");
  p.retry_backoff_max_ms = c.number32("retry.backoff.max.ms");
  p.request_timeout_ms = c.number32("request.timeout.ms");
  p.delivery_timeout_ms = c.number32("delivery.timeout.ms");
  p.max_block_ms = c.number32("max.block.ms");
  p.max_request_size = c.number32("max.request.size");
  p.buffer_memory = static_cast<size_t>(c.number("buffer.memory"));
  p.ignore_keys = c.boolean("partitioner.ignore.keys");
  p.idempotence = c.boolean("enable.idempotence");
  const int64_t delivery_timeout_min = int64_t{p.linger_ms} + p.request_timeout_ms;
  if (p.delivery_timeout_ms < delivery_timeout_min) {
    if (c.has("delivery.timeout.ms")) {
      return std::unexpected(
          config_exception("delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms"));
    }
    p.delivery_timeout_ms = static_cast<int32_t>(std::min<int64_t>(delivery_timeout_min, INT32_MAX));
  }
  if (p.idempotence) {
    const char* conflict = p.acks != -1     ? "Must set acks to all in order to use the idempotent producer. Otherwise "
                                              "we cannot guarantee idempotence."
                           : p.retries == 0 ? "Must set retries to non-zero when using the idempotent producer."
                           : p.max_in_flight > 5 ? "Must set max.in.flight.requests.per.connection to at most 5 to use "
                                                   "the idempotent producer."
                                                 : nullptr;
    if (conflict != nullptr) {
      if (c.has("enable.idempotence")) return std::unexpected(config_exception(conflict));
      p.idempotence = false;
    }
  }
  return p;
}

std::expected<client::ConsumerConfig, ToolError> consumer_config(const ClientConfig& c) {
  client::ConsumerConfig out;
  out.group.group_id = c.text("group.id");
  if (const std::string id = c.text("group.instance.id"); !id.empty()) out.group.instance_id = id;
  out.group.session_timeout_ms = c.number32("session.timeout.ms");
  out.group.heartbeat_interval_ms = c.number32("heartbeat.interval.ms");
  out.group.rebalance_timeout_ms = c.number32("max.poll.interval.ms");
  out.group.retry_backoff_ms = c.number32("retry.backoff.ms");
  out.group.strategies.clear();
  for (const auto& name : c.list("partition.assignment.strategy")) {
    const auto strategy = client::strategy_from_class(name);
    if (!strategy) {
      const ToolError error(
          "org.apache.kafka.common.KafkaException", name + " ClassNotFoundException exception occurred",
          "supported strategies: RangeAssignor, RoundRobinAssignor, StickyAssignor, CooperativeStickyAssignor");
      return std::unexpected(caused_by_text(error, "java.lang.ClassNotFoundException: " + name));
    }
    out.group.strategies.push_back(*strategy);
  }
  if (out.group.strategies.empty()) {
    return std::unexpected(config_exception("partition.assignment.strategy is empty"));
  }
  if (out.group.heartbeat_interval_ms >= out.group.session_timeout_ms) {
    return std::unexpected(illegal_argument("Heartbeat must be set lower than the session timeout"));
  }
  const std::string reset = c.text("auto.offset.reset");
  out.reset = reset == "earliest" ? client::OffsetReset::kEarliest
              : reset == "none"   ? client::OffsetReset::kNone
                                  : client::OffsetReset::kLatest;
  out.auto_commit = c.boolean("enable.auto.commit");
  out.auto_commit_interval_ms = c.number32("auto.commit.interval.ms");
  out.read_committed = c.text("isolation.level") == "read_committed";
  out.max_partition_fetch_bytes = c.number32("max.partition.fetch.bytes");
  out.fetch_min_bytes = c.number32("fetch.min.bytes");
  out.fetch_max_bytes = c.number32("fetch.max.bytes");
  out.fetch_max_wait_ms = c.number32("fetch.max.wait.ms");
  out.retry_backoff_ms = c.number32("retry.backoff.ms");
  out.max_poll_records = c.number32("max.poll.records");
  out.rack = c.text("client.rack");
  return out;
}

std::expected<ProducerSetup, ToolError> producer_setup(const ClientConfig& config) {
  auto producer = producer_config(config);
  auto bootstrap = config.bootstrap();
  if (!producer || !bootstrap) return construction_failed("producer", producer ? bootstrap.error() : producer.error());
  return ProducerSetup{std::move(*producer), config.client_config(std::move(*bootstrap))};
}

std::expected<ConsumerSetup, ToolError> consumer_setup(const ClientConfig& config) {
  auto consumer = consumer_config(config);
  auto bootstrap = config.bootstrap();
  if (!consumer || !bootstrap) return construction_failed("consumer", consumer ? bootstrap.error() : consumer.error());
  return ConsumerSetup{std::move(*consumer), config.client_config(std::move(*bootstrap))};
}

}  // namespace kz::cmd
