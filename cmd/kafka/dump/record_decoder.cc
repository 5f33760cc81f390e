#include "cmd/kafka/dump/record_decoder.h"

#include <algorithm>
#include <utility>

#include "core/base/failure.h"
#include "core/bytes/reader.h"
#include "core/kafka/consumer_protocol.h"
#include "core/kafka/json_text.h"
#include "core/kafka/storage_format/consumer_group_records.h"
#include "core/kafka/storage_format/metadata_records.h"
#include "core/kafka/storage_format/remote_log_records.h"
#include "core/kafka/storage_format/scala_order.h"
#include "core/kafka/storage_format/share_records.h"
#include "core/text/join.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

using Shown = std::expected<ShownRecord, ToolError>;

// The decoders of kafka.serializer.
class ClassDecoder {
 public:
  static std::expected<ClassDecoder, ToolError> parse(const std::string& name) {
    static constexpr std::pair<std::string_view, int> kSizes[] = {
        {"StringDecoder", kText}, {"DefaultDecoder", kBytes}, {"LongDecoder", 8}, {"IntegerDecoder", 4}};
    std::string_view plain = name;
    for (const std::string_view package : {"kafka.serializer.", "org.apache.kafka.tools.api."}) {
      if (plain.starts_with(package)) plain.remove_prefix(package.size());
    }
    for (const auto& [known, size] : kSizes) {
      if (plain == known && plain != name) return ClassDecoder(size);
    }
    return dump_error(
        "java.lang.ClassNotFoundException", name,
        "the decoders are kafka.serializer.StringDecoder, LongDecoder, IntegerDecoder and DefaultDecoder; "
        "Java classes cannot be loaded");
  }

  std::expected<std::string_view, ToolError> text(Bytes bytes) {
    switch (size_) {
      case kText:
        return repair_utf8(as_text(bytes), text_) ? std::string_view(text_) : as_text(bytes);
      case kBytes:
        return as_text(bytes);
      default:
        break;
    }
    Reader r(bytes);
    const int64_t number = size_ == 8 ? r.i64() : r.i32();
    if (!r.ok())
      return dump_error("java.nio.BufferUnderflowException", {},
                        "the key or value is too short for the numeric decoder");
    text_ = std::to_string(number);
    return text_;
  }

 private:
  static constexpr int kText = 0, kBytes = -1;
  explicit ClassDecoder(int size) : size_(size) {}
  int size_;
  std::string text_;
};

class ClassesDecoder final : public RecordDecoder {
 public:
  ClassesDecoder(ClassDecoder key, ClassDecoder value) : key_(std::move(key)), value_(std::move(value)) {}
  Shown show(const RecordParts& record) override {
    ShownRecord out;
    if (record.key) {
      KZ_TRY(out.key, key_.text(*record.key));
    }
    if (record.value) {
      KZ_TRY(out.payload, value_.text(*record.value));
    }
    return out;
  }

 private:
  ClassDecoder key_, value_;
};

std::unexpected<ToolError> unreadable(const Error& e, const char* unknown_version) {
  if (e.code != Errc::kUnsupportedVersion) return dump_error("java.nio.BufferUnderflowException", {}, e.what);
  return dump_error("java.lang.IllegalStateException", unknown_version + std::to_string(e.detail));
}

// In `json`, replaces the next base64 value of the field with the consumer protocol message that it encodes, if it is
// one. Advances `from`.
template <class Message>
void expand_field(std::string& json, size_t& from, const std::string& name, const Slice& bytes,
                  const Result<Message>& message) {
  const std::string field = "\"" + name + "\":";
  from = json.find(field, from) + field.size();
  if (!message) return;

  const std::string expanded = to_json(*message, std::min(Reader(bytes.bytes()).i16(), Message::kMaxVersion));
  json.replace(from, json.find('"', from + 1) + 1 - from, expanded);
  from += expanded.size();
}

template <class Value>
std::string group_value_json(const Value& value, int16_t version) {
  return to_json(value, version);
}

std::string group_value_json(const kafka::GroupMetadataValue& value, int16_t version) {
  std::string json = to_json(value, version);
  if (value.protocol_type != "consumer") return json;

  size_t from = 0;
  for (const auto& member : value.members) {
    expand_field(json, from, "subscription", member.subscription, kafka::decode_subscription(member.subscription));
    expand_field(json, from, "assignment", member.assignment, kafka::decode_assignment(member.assignment));
  }
  return json;
}

// Prints an error in place of a record that cannot be decoded, and continues with the next record.
class OffsetsDecoder final : public RecordDecoder {
 public:
  Shown show(const RecordParts& record) override {
    if (!record.key) {
      return dump_error(
          "java.lang.RuntimeException",
          fmt::format("Failed to decode message at offset {} using offset topic decoder (message had a missing key)",
                      record.offset));
    }

    const Slice bytes = Slice::copy_of(*record.key);
    const int16_t type = Reader(*record.key).i16();
    if (const auto key = kafka::decode_group_key(bytes)) {
      if (const auto* offset = std::get_if<kafka::OffsetCommitKey>(&*key)) {
        return show_json<kafka::OffsetCommitValue>(*offset, type, record);
      }
      return show_json<kafka::GroupMetadataValue>(std::get<kafka::GroupMetadataKey>(*key), type, record);
    }

    const auto key = kafka::decode_consumer_group_key(bytes);
    if (key) {
      return std::visit(
          [&]<class Key>(const Key& typed) { return show_json<typename Key::Value>(typed, type, record); }, *key);
    }
    if (key.error().code != Errc::kUnsupportedVersion || record.key->size() < sizeof type)
      return skipped("key", record);
    key_ = fmt::format("Unknown record type {} at offset {}, skipping.", type, record.offset);
    return ShownRecord{key_, std::nullopt};
  }

 private:
  template <class Value, class Key>
  Shown show_json(const Key& key, int16_t type, const RecordParts& record) {
    key_ = "{\"type\":\"" + std::to_string(type) + "\",\"data\":" + to_json(key, type) + "}";
    if (!record.value) return ShownRecord{key_, "<DELETE>"};

    int16_t version = 0;
    const auto value = kafka::decode_versioned<Value>(Slice::copy_of(*record.value), &version);
    if (!value) return skipped("value", record);
    payload_ = "{\"version\":\"" + std::to_string(version) + "\",\"data\":" + group_value_json(*value, version) + "}";
    return ShownRecord{key_, payload_};
  }

  Shown skipped(const char* part, const RecordParts& record) {
    key_ = fmt::format("Error at offset {}, skipping. Could not read the record's {}.", record.offset, part);
    return ShownRecord{key_, std::nullopt};
  }

  std::string key_, payload_;
};

class TransactionsDecoder final : public RecordDecoder {
 public:
  Shown show(const RecordParts& record) override {
    if (!record.key)
      return dump_error("java.lang.NullPointerException", {},
                        "a record has no key, which every record of __transaction_state has");
    const auto key = kafka::decode_versioned<kafka::TransactionLogKey>(Slice::copy_of(*record.key));
    if (!key) return unreadable(key.error(), "Unknown version from the transaction log message: ");
    key_ = "transaction_metadata::transactionalId=" + key->transactional_id;
    if (!record.value) return ShownRecord{key_, "<DELETE>"};
    const auto value = kafka::decode_versioned<kafka::TransactionLogValue>(Slice::copy_of(*record.value));
    if (!value) return unreadable(value.error(), "Unknown version from the transaction log message value: ");
    const std::string_view state = kafka::transaction_state_name(value->transaction_status);
    if (state.empty()) {
      return dump_error("java.lang.IllegalStateException", "Unknown transaction state id " +
                                                               std::to_string(value->transaction_status) +
                                                               " from the transaction status message");
    }
    payload_ = "producerId:" + std::to_string(value->producer_id) +
               ",producerEpoch:" + std::to_string(value->producer_epoch) + ",state=" + std::string(state) +
               ",partitions=[" + join(kafka::ordered_partitions(*value), ",");
    payload_ += "],txnLastUpdateTimestamp=" + std::to_string(value->transaction_last_update_timestamp_ms) +
                ",txnTimeoutMs=" + std::to_string(value->transaction_timeout_ms);
    return ShownRecord{key_, payload_};
  }

 private:
  std::string key_, payload_;
};

// Prints an error in place of a record that cannot be decoded, and continues with the next record.
class ClusterMetadataDecoder final : public RecordDecoder {
 public:
  Shown show(const RecordParts& record) override {
    payload_.clear();
    const auto shown =
        record.value ? kafka::metadata_record_json(*record.value, payload_) : failure("the record has no value");
    if (!shown) payload_ = fmt::format("Error at {}, skipping. {}", record.offset, shown.error());
    return ShownRecord{std::nullopt, payload_};
  }

 private:
  std::string payload_;
};

class ShareStateDecoder final : public RecordDecoder {
 public:
  Shown show(const RecordParts& record) override {
    const std::string at = " at offset " + std::to_string(record.offset);
    if (!record.key) {
      return dump_error("java.lang.RuntimeException",
                        "Failed to decode message" + at + " using the specified decoder (message had a missing key)");
    }
    const auto type = kafka::share_key_type(*record.key);
    if (type && *type != kafka::ShareStateKey::kSnapshot && *type != kafka::ShareStateKey::kUpdate) {
      key_ = "Unknown record type " + std::to_string(*type) + at + ", skipping.";
      return ShownRecord{key_, std::nullopt};
    }
    auto key = kafka::share_key_json(*record.key);
    auto payload = !key           ? std::unexpected(key.error())
                   : record.value ? kafka::share_value_json(*type, *record.value)
                                  : Fallible<std::string>("<DELETE>");
    if (!payload) {
      key_ = "Error" + at + ", skipping. " + payload.error().text();
      return ShownRecord{key_, std::nullopt};
    }
    key_ = std::move(*key);
    payload_ = std::move(*payload);
    return ShownRecord{key_, payload_};
  }

 private:
  std::string key_, payload_;
};

class RemoteLogDecoder final : public RecordDecoder {
 public:
  Shown show(const RecordParts& record) override {
    auto text = record.value ? kafka::remote_log_text(*record.value) : failure("the record has no value");
    payload_ = text ? std::move(*text)
                    : "Error at offset " + std::to_string(record.offset) + ", skipping. " + text.error().text();
    return ShownRecord{std::nullopt, payload_};
  }

 private:
  std::string payload_;
};

}  // namespace

std::expected<std::unique_ptr<RecordDecoder>, ToolError> make_record_decoder(const DecoderChoice& choice) {
  switch (choice.kind) {
    case DecoderKind::kOffsets:
      return std::make_unique<OffsetsDecoder>();
    case DecoderKind::kTransactions:
      return std::make_unique<TransactionsDecoder>();
    case DecoderKind::kClusterMetadata:
      return std::make_unique<ClusterMetadataDecoder>();
    case DecoderKind::kShareState:
      return std::make_unique<ShareStateDecoder>();
    case DecoderKind::kRemoteLog:
      return std::make_unique<RemoteLogDecoder>();
    case DecoderKind::kClasses:
      break;
  }
  KZ_TRY(auto value, ClassDecoder::parse(choice.value_class));
  KZ_TRY(auto key, ClassDecoder::parse(choice.key_class));
  return std::make_unique<ClassesDecoder>(std::move(key), std::move(value));
}

}  // namespace kz::cmd
