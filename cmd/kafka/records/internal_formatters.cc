#include "cmd/kafka/records/internal_formatters.h"

#include <fmt/format.h>

#include <cstdint>

#include "core/kafka/storage_format/scala_order.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

using Written = std::expected<void, ToolError>;

std::string option(const std::optional<std::string>& value) { return value ? "Some(" + *value + ")" : "None"; }

std::unexpected<ToolError> cannot_read(const std::string& message) {
  return std::unexpected(ToolError("java.lang.IllegalStateException", message));
}
int16_t version_of(Bytes bytes) {
  if (bytes.size() < 2) return -1;
  return static_cast<int16_t>(static_cast<uint16_t>(bytes[0]) << 8 | static_cast<uint16_t>(bytes[1]));
}

class OffsetsFormatter final : public MessageFormatter {
 public:
  Written write(const std::string&, int32_t, const client::ConsumedRecord& record, std::string& out) override {
    if (!record.has_key) return {};
    const auto key = kafka::decode_group_key(Slice::copy_of(record.key));
    const auto* offset = key ? std::get_if<kafka::OffsetCommitKey>(&*key) : nullptr;
    if (offset == nullptr) return {};
    std::string value = "NULL";
    if (record.has_value) {
      const auto v = kafka::decode_versioned<kafka::OffsetCommitValue>(Slice::copy_of(record.value));
      if (!v) return cannot_read(fmt::format("Unknown offset message version: {}", version_of(record.value)));
      value = fmt::format(
          "OffsetAndMetadata(offset={}, leaderEpoch={}, metadata={}, commitTimestamp={}, expireTimestamp={})",
          v->offset, v->leader_epoch < 0 ? "Optional.empty" : fmt::format("Optional[{}]", v->leader_epoch), v->metadata,
          v->commit_timestamp, v->expire_timestamp == -1 ? "None" : fmt::format("Some({})", v->expire_timestamp));
    }
    out += fmt::format("[{},{},{}]::{}\n", offset->group, offset->topic, offset->partition, value);
    return {};
  }
};

class GroupMetadataFormatter final : public MessageFormatter {
 public:
  Written write(const std::string&, int32_t, const client::ConsumedRecord& record, std::string& out) override {
    if (!record.has_key) return {};
    const auto key = kafka::decode_group_key(Slice::copy_of(record.key));
    const auto* group = key ? std::get_if<kafka::GroupMetadataKey>(&*key) : nullptr;
    if (group == nullptr) return {};
    std::string value = "NULL";
    if (record.has_value) {
      auto v = kafka::decode_versioned<kafka::GroupMetadataValue>(Slice::copy_of(record.value));
      const int16_t version = version_of(record.value);
      if (!v) return cannot_read(fmt::format("Unknown group metadata message version: {}", version));
      kafka::order_members(v->members);
      std::string members;
      for (const auto& m : v->members) {
        append_separated(
            members, ", ",
            fmt::format("{} -> MemberMetadata(memberId={}, groupInstanceId={}, clientId={}, clientHost={}, "
                        "sessionTimeoutMs={}, rebalanceTimeoutMs={}, supportedProtocols=List({}))",
                        m.member_id, m.member_id, option(m.group_instance_id), m.client_id, m.client_host,
                        m.session_timeout, version == 0 ? m.session_timeout : m.rebalance_timeout,
                        v->protocol.value_or("null")));
      }
      value =
          fmt::format("GroupMetadata(groupId={}, generation={}, protocolType={}, currentState={}, members=HashMap({}))",
                      group->group, v->generation, v->protocol_type.empty() ? "None" : "Some(" + v->protocol_type + ")",
                      v->members.empty() ? "Empty" : "Stable", members);
    }
    out += group->group + "::" + value + "\n";
    return {};
  }
};

class TransactionLogFormatter final : public MessageFormatter {
 public:
  Written write(const std::string&, int32_t, const client::ConsumedRecord& record, std::string& out) override {
    if (!record.has_key) return {};
    const auto key = kafka::decode_versioned<kafka::TransactionLogKey>(Slice::copy_of(record.key));
    if (!key) {
      return cannot_read(fmt::format("Unknown version {} from the transaction log message", version_of(record.key)));
    }
    std::string value = "NULL";
    if (record.has_value) {
      const auto v = kafka::decode_versioned<kafka::TransactionLogValue>(Slice::copy_of(record.value));
      if (!v) {
        return cannot_read(
            fmt::format("Unknown version {} from the transaction log message value", version_of(record.value)));
      }
      const std::string_view state = kafka::transaction_state_name(v->transaction_status);
      if (state.empty()) {
        return cannot_read(
            fmt::format("Unknown transaction state id {} from the transaction status message", v->transaction_status));
      }
      value = fmt::format(
          "TransactionMetadata(transactionalId={}, producerId={}, producerEpoch={}, txnTimeoutMs={}, state={}, "
          "pendingState=None, topicPartitions={}, txnStartTimestamp={}, txnLastUpdateTimestamp={})",
          key->transactional_id, v->producer_id, v->producer_epoch, v->transaction_timeout_ms, state, partitions(*v),
          v->transaction_start_timestamp_ms, v->transaction_last_update_timestamp_ms);
    }
    out += key->transactional_id + "::" + value + "\n";
    return {};
  }

 private:
  static std::string partitions(const kafka::TransactionLogValue& value) {
    return "HashSet(" + join(kafka::ordered_partitions(value), ", ") + ")";
  }
};

// The formatters in org.apache.kafka.tools.consumer (ApiMessageFormatter.java @ 3.9.1). They print one JSON object per
// record, with no separator between records.
template <class Key, class Value>
class JsonRecordFormatter final : public MessageFormatter {
 public:
  Written write(const std::string&, int32_t, const client::ConsumedRecord& record, std::string& out) override {
    int16_t version = 0;
    if (!record.has_key) return {};
    const auto key = kafka::decode_versioned<Key>(Slice::copy_of(record.key), &version);
    if (!key) return {};  // a record type that this formatter skips
    std::string text =
        fmt::format("{{\"key\":{{\"version\":{},\"data\":{}}},\"value\":", version, to_json(*key, version));
    if (record.has_value) {
      const auto value = kafka::decode_versioned<Value>(Slice::copy_of(record.value), &version);
      text += fmt::format("{{\"version\":{},\"data\":{}}}", version, value ? to_json(*value, version) : "\"unknown\"");
    } else {
      text += "null";
    }
    out += text + "}";
    return {};
  }
};

}  // namespace

std::unique_ptr<MessageFormatter> make_internal_formatter(const std::string& class_name) {
  const std::string package = "org.apache.kafka.tools.consumer.";
  if (class_name == package + "OffsetsMessageFormatter") {
    return std::make_unique<JsonRecordFormatter<kafka::OffsetCommitKey, kafka::OffsetCommitValue>>();
  }
  if (class_name == package + "GroupMetadataMessageFormatter") {
    return std::make_unique<JsonRecordFormatter<kafka::GroupMetadataKey, kafka::GroupMetadataValue>>();
  }
  if (class_name == package + "TransactionLogMessageFormatter") {
    return std::make_unique<JsonRecordFormatter<kafka::TransactionLogKey, kafka::TransactionLogValue>>();
  }
  if (class_name == "kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter") {
    return std::make_unique<OffsetsFormatter>();
  }
  if (class_name == "kafka.coordinator.group.GroupMetadataManager$GroupMetadataMessageFormatter") {
    return std::make_unique<GroupMetadataFormatter>();
  }
  if (class_name == "kafka.coordinator.transaction.TransactionLog$TransactionLogMessageFormatter") {
    return std::make_unique<TransactionLogFormatter>();
  }
  return nullptr;
}

}  // namespace kz::cmd
