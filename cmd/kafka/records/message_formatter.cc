#include "cmd/kafka/records/message_formatter.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include "cmd/kafka/records/internal_formatters.h"
#include "cmd/kafka/records/line_reader.h"
#include "core/base/log.h"
#include "core/bytes/reader.h"
#include "core/text/text.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

constexpr std::string_view kSerializationPackage = "org.apache.kafka.common.serialization.";

std::unexpected<ToolError> serialization_exception(std::string message) {
  return std::unexpected(ToolError("org.apache.kafka.common.errors.SerializationException", std::move(message)));
}

// kz cannot load Java classes, so the hint lists the ones that are built in.
std::unexpected<ToolError> not_built_in(std::string_view class_name, std::string hint) {
  return std::unexpected(ToolError("java.lang.ClassNotFoundException", std::string(class_name), std::move(hint)));
}

// Converts bytes to text like one of Kafka's built-in deserializers followed by toString().
class Deserializer {
 public:
  enum class Kind : uint8_t {
    kRaw,
    kString,
    kLong,
    kInteger,
    kShort,
    kDouble,
    kFloat,
    kUuid,
    kVoid,
    kBytes,
    kByteBuffer,
    kBoolean
  };

  static std::expected<Deserializer, ToolError> parse(std::string_view class_name) {
    static constexpr std::pair<std::string_view, Kind> kKinds[] = {
        {"StringDeserializer", Kind::kString},
        {"LongDeserializer", Kind::kLong},
        {"IntegerDeserializer", Kind::kInteger},
        {"ShortDeserializer", Kind::kShort},
        {"DoubleDeserializer", Kind::kDouble},
        {"FloatDeserializer", Kind::kFloat},
        {"ByteArrayDeserializer", Kind::kRaw},
        {"BytesDeserializer", Kind::kBytes},
        {"UUIDDeserializer", Kind::kUuid},
        {"VoidDeserializer", Kind::kVoid},
        {"ByteBufferDeserializer", Kind::kByteBuffer},
        {"BooleanDeserializer", Kind::kBoolean},
    };

    if (class_name.starts_with(kSerializationPackage)) {
      const std::string_view simple_name = class_name.substr(kSerializationPackage.size());
      for (const auto& [name, kind] : kKinds) {
        if (simple_name == name) return Deserializer(kind);
      }
    }
    return not_built_in(class_name, "kz only supports the deserializers in org.apache.kafka.common.serialization");
  }

  // The default copies the bytes unchanged.
  Deserializer() = default;

  // Appends the text to `out`. Fails where Java's deserializer would throw, with the same message.
  std::expected<void, ToolError> append(Bytes bytes, std::string& out) {
    Reader r(bytes);
    switch (kind_) {
      case Kind::kRaw:
      case Kind::kUuid:  // Kafka serializes a UUID as its text
        out += as_text(bytes);
        return {};
      case Kind::kString:
        out += repair_utf8(as_text(bytes), repaired_) ? std::string_view(repaired_) : as_text(bytes);
        return {};

      case Kind::kLong:
        if (bytes.size() != 8) return wrong_size("LongDeserializer", 8);
        out += std::to_string(r.i64());
        return {};
      case Kind::kInteger:
        if (bytes.size() != 4) return wrong_size("IntegerDeserializer", 4);
        out += std::to_string(r.i32());
        return {};
      case Kind::kShort:
        if (bytes.size() != 2) return wrong_size("ShortDeserializer", 2);
        out += std::to_string(r.i16());
        return {};
      case Kind::kDouble:
        if (bytes.size() != 8) return wrong_size("DoubleDeserializer", 8);
        out += java_double(r.f64());
        return {};
      case Kind::kFloat:
        if (bytes.size() != 4) return wrong_size("Float Deserializer", 4);
        out += java_float(std::bit_cast<float>(r.u32()));
        return {};

      case Kind::kBytes:
        append_escaped(bytes, out);
        return {};
      case Kind::kByteBuffer: {
        // ByteBuffer.toString() describes the buffer and omits its content.
        const std::string size = std::to_string(bytes.size());
        out += "java.nio.HeapByteBuffer[pos=0 lim=" + size + " cap=" + size + "]";
        return {};
      }
      case Kind::kBoolean:
        return append_boolean(bytes, out);
      case Kind::kVoid:
        break;
    }
    return std::unexpected(
        ToolError("java.lang.IllegalArgumentException", "Data should be null for a VoidDeserializer."));
  }

 private:
  explicit Deserializer(Kind kind) : kind_(kind) {}

  static std::unexpected<ToolError> wrong_size(const char* name, int size) {
    return serialization_exception(fmt::format("Size of data received by {} is not {}", name, size));
  }

  static std::expected<void, ToolError> append_boolean(Bytes bytes, std::string& out) {
    if (bytes.size() != 1) return wrong_size("BooleanDeserializer", 1);
    const int value = std::to_integer<int8_t>(bytes[0]);  // Java's bytes are signed
    if (value != 0 && value != 1) {
      return serialization_exception(fmt::format("Unexpected byte received by BooleanDeserializer: {}", value));
    }
    out += value == 1 ? "true" : "false";
    return {};
  }

  // Like org.apache.kafka.common.utils.Bytes.toString(): a backslash or a byte outside printable ASCII becomes \xHH.
  static void append_escaped(Bytes bytes, std::string& out) {
    constexpr char kHex[] = "0123456789ABCDEF";
    for (const std::byte b : bytes) {
      const auto c = std::to_integer<uint8_t>(b);
      if (c >= ' ' && c <= '~' && c != '\\') {
        out += static_cast<char>(c);
      } else {
        out += {'\\', 'x', kHex[c >> 4], kHex[c & 15]};
      }
    }
  }

  Kind kind_ = Kind::kRaw;
  std::string repaired_;  // a buffer that is reused for strings with invalid UTF-8
};

// Prints the fields of a record that the print.* properties select; by default, only the value. With all of them:
//   CreateTime:1700000000000  Partition:0  Offset:7  Delivery:NOT_PRESENT  Epoch:2  h1:a,h2:b  key  value
class DefaultFormatter final : public MessageFormatter {
 public:
  // Applies the properties, and appends the names that it does not know to `unknown`.
  std::expected<void, ToolError> configure(const std::map<std::string, std::string>& properties,
                                           std::vector<std::string>& unknown) {
    const std::map<std::string_view, bool*> flags = {
        {"print.timestamp", &print_timestamp_},
        {"print.partition", &print_partition_},
        {"print.offset", &print_offset_},
        {"print.delivery", &print_delivery_},
        {"print.epoch", &print_epoch_},
        {"print.headers", &print_headers_},
        {"print.key", &print_key_},
        {"print.value", &print_value_},
    };
    const std::map<std::string_view, std::string*> texts = {
        {"key.separator", &field_separator_},
        {"line.separator", &line_separator_},
        {"headers.separator", &headers_separator_},
        {"null.literal", &null_literal_},
    };
    const std::map<std::string_view, Deserializer*> deserializers = {
        {"key.deserializer", &key_deserializer_},
        {"value.deserializer", &value_deserializer_},
        {"headers.deserializer", &headers_deserializer_},
    };
    // Java passes a property such as key.deserializer.NAME to the deserializer. Its only setting is the encoding.
    const auto is_deserializer_setting = [&](const std::string& name) {
      return std::ranges::any_of(deserializers,
                                 [&](const auto& entry) { return name.starts_with(std::string(entry.first) + "."); });
    };

    for (const auto& [name, text] : properties) {
      if (flags.contains(name)) {
        *flags.at(name) = is_true(text);
      } else if (texts.contains(name)) {
        *texts.at(name) = text;
      } else if (deserializers.contains(name)) {
        KZ_TRY(const Deserializer parsed, Deserializer::parse(text));
        *deserializers.at(name) = parsed;
      } else if (!is_deserializer_setting(name)) {
        unknown.push_back(name);
      } else if (lower(text) != "utf-8" && lower(text) != "utf8") {
        log::Logger("kz").warn(
            "The property '{}' has no effect: text is read as UTF-8. For another encoding, use no deserializer and "
            "pipe the output through iconv",
            name);
      }
    }
    return {};
  }

  std::expected<void, ToolError> write(const std::string&, int32_t partition, const client::ConsumedRecord& record,
                                       std::string& out) override {
    // The field separator precedes each field but the first.
    bool has_field = false;
    const auto begin_field = [&] {
      if (has_field) out += field_separator_;
      has_field = true;
    };

    if (print_timestamp_) {
      begin_field();
      out += timestamp_text(record);
    }
    if (print_partition_) {
      begin_field();
      out += "Partition:" + std::to_string(partition);
    }
    if (print_offset_) {
      begin_field();
      out += "Offset:" + std::to_string(record.offset);
    }
    if (print_delivery_) {
      begin_field();
      out += "Delivery:NOT_PRESENT";  // only share groups have a delivery count
    }
    if (print_epoch_) {
      begin_field();
      out += "Epoch:" + (record.leader_epoch < 0 ? "NOT_PRESENT" : std::to_string(record.leader_epoch));
    }
    if (print_headers_) {
      begin_field();
      KZ_RETURN_IF_ERROR(write_headers(record, out));
    }

    // A null key or value is replaced by the null literal first, so the deserializer receives that text.
    if (print_key_) {
      begin_field();
      KZ_RETURN_IF_ERROR(key_deserializer_.append(record.has_key ? record.key : as_bytes(null_literal_), out));
    }
    if (print_value_) {
      begin_field();
      KZ_RETURN_IF_ERROR(value_deserializer_.append(record.has_value ? record.value : as_bytes(null_literal_), out));
    }

    // If no field is selected, a record prints nothing, not even an empty line.
    if (has_field) out += line_separator_;
    return {};
  }

 private:
  static std::string timestamp_text(const client::ConsumedRecord& record) {
    using Time = client::ConsumedRecord::Time;
    if (record.time == Time::kNone) return "NO_TIMESTAMP";
    return (record.time == Time::kCreate ? "CreateTime:" : "LogAppendTime:") + std::to_string(record.timestamp);
  }

  std::expected<void, ToolError> write_headers(const client::ConsumedRecord& record, std::string& out) {
    if (record.view == nullptr || record.view->header_count == 0) {
      out += "NO_HEADERS";
      return {};
    }

    kafka::HeaderIterator headers(*record.view);
    kafka::HeaderView header;
    for (bool first = true; headers.next(header); first = false) {
      if (!first) out += headers_separator_;
      out += header.key;
      out += ':';
      KZ_RETURN_IF_ERROR(headers_deserializer_.append(header.has_value ? header.value : as_bytes(null_literal_), out));
    }
    return {};
  }

  bool print_timestamp_ = false;
  bool print_partition_ = false;
  bool print_offset_ = false;
  bool print_delivery_ = false;
  bool print_epoch_ = false;
  bool print_headers_ = false;
  bool print_key_ = false;
  bool print_value_ = true;

  std::string field_separator_ = "\t";  // key.separator, which despite its name separates all fields
  std::string line_separator_ = "\n";
  std::string headers_separator_ = ",";
  std::string null_literal_ = "null";

  Deserializer key_deserializer_;
  Deserializer value_deserializer_;
  Deserializer headers_deserializer_;
};

class NoOpFormatter final : public MessageFormatter {
 public:
  std::expected<void, ToolError> write(const std::string&, int32_t, const client::ConsumedRecord&,
                                       std::string&) override {
    return {};
  }
};

}  // namespace

std::expected<std::unique_ptr<MessageFormatter>, ToolError> make_formatter(
    const std::string& class_name, const std::map<std::string, std::string>& properties,
    std::vector<std::string>& unknown) {
  // Kafka has moved its formatters from the first package to the second. kz accepts both.
  std::string_view name = class_name;
  for (const std::string_view package : {"kafka.tools.", "org.apache.kafka.tools.consumer."}) {
    if (name.starts_with(package)) name.remove_prefix(package.size());
  }
  const bool has_known_package = name != class_name;

  if (name == "NoOpMessageFormatter") return std::make_unique<NoOpFormatter>();
  if (auto internal = make_internal_formatter(class_name)) return internal;

  // LoggingMessageFormatter prints the same as the default one. It also logs at INFO, which the tools do not show.
  const bool is_default = name == "DefaultMessageFormatter" || name == "LoggingMessageFormatter";
  if (!has_known_package || !is_default) {
    return not_built_in(
        class_name,
        "kz supports kafka.tools.DefaultMessageFormatter, LoggingMessageFormatter and NoOpMessageFormatter; for the "
        "internal topics, kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter, "
        "...$GroupMetadataMessageFormatter and kafka.coordinator.transaction."
        "TransactionLog$TransactionLogMessageFormatter; and their equivalents in "
        "org.apache.kafka.tools.consumer");
  }

  auto formatter = std::make_unique<DefaultFormatter>();
  KZ_RETURN_IF_ERROR(formatter->configure(properties, unknown));
  return formatter;
}

}  // namespace kz::cmd
