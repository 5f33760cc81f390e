// Runs a ConsumerGroup without a broker: its topics, its log and its clock. For unit tests and the fuzz target.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/broker/group/consumer/consumer_group.h"
#include "core/broker/memory_budget.h"

namespace kz::broker::test {

struct ConsumerGroupDriver {
  using Request = kafka::ConsumerGroupHeartbeatRequest;
  using Pending = std::shared_ptr<std::optional<ConsumerHeartbeatResponse>>;

  explicit ConsumerGroupDriver(ConsumerGroupConfig settings = {.assignment_interval_ms = 0},
                               size_t memory_limit = MemoryBudget::kUnlimited)
      : config(std::move(settings)),
        memory("group members", memory_limit),
        group(std::make_unique<ConsumerGroup>("g", config)) {}

  // Creates or grows a topic, or deletes it if `partitions` is 0.
  void set_topic(const std::string& name, uint64_t id, int32_t partitions) {
    MetadataUpdate update;
    update.topics.push_back({name, {1, id}, {}});
    const TopicInfo* old = image->topic(name);
    for (int32_t p = 0; p < std::max(partitions, old != nullptr ? old->partition_count() : 0); ++p) {
      PartitionInfo info;
      if (p < partitions) info.replicas = {0};
      update.topics[0].partitions.emplace_back(p, info);
    }
    image = image->apply(update);
  }

  // Handles a heartbeat as the broker does, but appends nothing.
  Pending send(Request request, int16_t version = 1) {
    ConsumerHeartbeat input(std::move(request));
    const auto response =
        std::make_shared<std::optional<ConsumerHeartbeatResponse>>(validate_heartbeat(input, version, config));
    if (*response) return response;
    const HeartbeatEnvironment environment{now, *image, memory};
    if (const std::optional<std::string> regex = group->regex_to_resolve(input, environment)) {
      RegexResolver resolver(*regex, image, 0, [](std::string_view) { return true; });
      while (resolver.step()) {
      }
      auto resolved = resolver.take_result();
      if (!resolved) {
        *response = heartbeat_error(kafka::ErrorCode::kInvalidRegularExpression, resolved.error().text());
        return response;
      }
      input.resolved = std::move(*resolved);
    }
    DeferredCalls calls;
    group->heartbeat(input, environment, [response](ConsumerHeartbeatResponse r) { *response = std::move(r); }, calls);
    for (auto& call : calls) call();
    return response;
  }

  // Appends the next batch, and returns false if there is none. A failed append may still have reached the log.
  bool append(kafka::ErrorCode code = kafka::ErrorCode::kNone, bool written = true) {
    const std::vector<GroupRecord> batch = group->next_batch(now);
    if (batch.empty()) return false;
    size_t bytes = 0;
    for (const GroupRecord& record : batch) bytes += record.bytes();
    if (bytes > batch_bytes_max) {
      code = kafka::ErrorCode::kMessageTooLarge;
    } else if (written) {
      store(batch);
    }
    DeferredCalls calls;
    group->on_appended(code, now, calls);
    for (auto& call : calls) call();
    return true;
  }
  void store(const std::vector<GroupRecord>& batch) {
    for (const GroupRecord& record : batch) {
      const std::string key(record.key.text());
      log.erase(key);
      if (record.value) log.emplace(key, *record.value);
    }
  }
  void replicate() {
    while (append()) {
    }
  }
  ConsumerHeartbeatResponse call(Request request) {
    const Pending response = send(std::move(request));
    replicate();
    return response->value();
  }

  void advance(Duration time) {
    now.mono = now.mono + time;
    if (group->deadline() <= now.mono) group->on_tick(now);
  }
  // A new coordinator loads the log.
  void fail_over() {
    DeferredCalls calls;
    group->unload(calls);
    for (auto& call : calls) call();
    group = std::make_unique<ConsumerGroup>("g", config);
    if (!log.empty()) group->restore(log);
    group->charge_restored(memory);
    group->loaded(now);
  }
  std::string described() const {
    return kafka::to_json(kafka::ConsumerGroupDescribeResponse{0, {group->describe(*image)}}, 1);
  }
  bool has_partition_with_two_owners() const {
    std::set<PartitionId> seen;
    for (const auto& [id, member] : group->members()) {
      for (const auto* partitions : {&member.assigned, &member.revoking}) {
        for (const auto& entry : *partitions) {
          if (!seen.insert(entry.first).second) return true;
        }
      }
    }
    return false;
  }

  ConsumerGroupConfig config;
  ClientBudget memory;
  std::unique_ptr<ConsumerGroup> group;
  MetadataImagePtr image = std::make_shared<MetadataImage>();
  StoredRecords log;  // compacted
  size_t batch_bytes_max = 1 << 20;
  Now now{{1'000'000'000}, 1'700'000'000'000};
};

}  // namespace kz::broker::test
