// Decodes record keys and values for kafka-dump-log. Source: the MessageParsers of DumpLogSegments.scala,
// Decoder.scala and formatRecordKeyAndValue in TransactionLog.scala @ 3.9.1. For share
// groups and remote logs: DumpLogSegments.java @ 4.4.0.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cmd/kafka/dump/dump_error.h"
#include "core/base/ids.h"
#include "core/bytes/slab.h"

namespace kz::cmd {

struct RecordParts {
  Offset offset = 0;
  std::optional<Bytes> key, value;
};
// The text to print for a record. The views are valid until the next call of the decoder.
struct ShownRecord {
  std::optional<std::string_view> key, payload;
};

// Not thread-safe.
class RecordDecoder {
 public:
  virtual ~RecordDecoder() = default;
  virtual std::expected<ShownRecord, ToolError> show(const RecordParts& record) = 0;
};

enum class DecoderKind : uint8_t { kClasses, kOffsets, kTransactions, kClusterMetadata, kShareState, kRemoteLog };
struct DecoderChoice {
  DecoderKind kind = DecoderKind::kClasses;
  // Used with kClasses: class names in kafka.serializer or org.apache.kafka.tools.api.
  std::string key_class = "kafka.serializer.StringDecoder";
  std::string value_class = "kafka.serializer.StringDecoder";
};
std::expected<std::unique_ptr<RecordDecoder>, ToolError> make_record_decoder(const DecoderChoice& choice);

}  // namespace kz::cmd
