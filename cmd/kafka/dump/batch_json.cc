// Formats a log as JSON Lines: one object per batch, followed by one object per record.
#include "cmd/kafka/dump/batch_text.h"
#include "core/kafka/json_text.h"
#include "core/kafka/record/control.h"
#include "core/kafka/record/varint.h"

namespace kz::cmd {
namespace {

void json_field(std::string& out, const char* name, const std::optional<std::string_view>& text) {
  out += std::string(",\"") + name + "\":";
  if (text) {
    kafka::json_string(out, *text);
  } else {
    out += "null";
  }
}

}  // namespace

void BatchText::add_json(const kafka::BatchView& b, int64_t position) {
  const bool valid = b.crc_ok();
  wrong_checksum_ |= !valid;
  out_.put("{\"kind\":\"batch\",\"position\":", position, ",\"size\":", b.size(), ",\"magic\":", int{b.magic()},
           ",\"base_offset\":", b.base_offset(),
           ",\"last_offset\":", kafka::detail::wrapping_add(b.base_offset(), b.last_offset_delta()),
           ",\"records\":", b.count(), ",\"codec\":\"", kafka::codec_name(b.codec()),
           "\",\"max_timestamp\":", b.max_timestamp(), ",\"log_append_time\":", bool_text(b.log_append_time()),
           ",\"leader_epoch\":", b.leader_epoch(), ",\"producer_id\":", b.producer_id(),
           ",\"producer_epoch\":", b.producer_epoch(), ",\"base_sequence\":", b.base_sequence(),
           ",\"transactional\":", bool_text(b.transactional()), ",\"control\":", bool_text(b.control()),
           ",\"crc\":", b.crc(), ",\"valid\":", bool_text(valid), "}\n");
}

void BatchText::add_json(const kafka::LegacyRecord& wrapper, Bytes batch, int64_t position) {
  const bool valid = kafka::legacy_crc_ok(batch);
  wrong_checksum_ |= !valid;
  out_.put("{\"kind\":\"batch\",\"position\":", position, ",\"size\":", batch.size(), ",\"magic\":", int{wrapper.magic},
           ",\"last_offset\":", wrapper.offset, ",\"codec\":\"", kafka::codec_name(wrapper.codec),
           "\",\"max_timestamp\":", wrapper.timestamp, ",\"log_append_time\":", bool_text(wrapper.append_time),
           ",\"valid\":", bool_text(valid), "}\n");
}

std::expected<void, JavaException> BatchText::add_json(const kafka::RecordView& r, bool control) {
  std::string more = ",\"sequence\":" + std::to_string(r.sequence) + ",\"headers\":[";
  kafka::HeaderIterator headers(r);
  kafka::HeaderView header;
  for (const char* separator = ""; headers.next(header); separator = ",") {
    more += separator;
    more += "[";
    kafka::json_string(more, header.key);
    more += ",";
    if (header.has_value) {
      kafka::json_string(more, as_text(header.value));
    } else {
      more += "null";
    }
    more += "]";
  }
  more += "]";
  if (!control) {
    return add_json_record({r.offset, r.has_key ? std::optional(r.key) : std::nullopt,
                            r.has_value ? std::optional(r.value) : std::nullopt},
                           r.timestamp, more);
  }
  const auto marker = kafka::parse_end_txn_marker(r);
  out_.put("{\"kind\":\"control\",\"offset\":", r.offset, ",\"timestamp\":", r.timestamp, ",\"marker\":",
           !marker                                       ? "null"
           : marker->type == kafka::ControlType::kCommit ? "\"COMMIT\""
                                                         : "\"ABORT\"",
           ",\"coordinator_epoch\":", marker ? marker->coordinator_epoch : -1, "}\n");
  return {};
}

std::expected<void, JavaException> BatchText::add_json_record(const RecordParts& parts, int64_t timestamp,
                                                              std::string_view more) {
  json_.clear();
  if (options_.contents) {
    const auto shown = decoder_->show(parts);
    if (!shown) return std::unexpected(shown.error());
    json_field(json_, "key", shown->key);
    json_field(json_, "value", shown->payload);
  }
  out_.put("{\"kind\":\"record\",\"offset\":", parts.offset, ",\"timestamp\":", timestamp,
           ",\"key_size\":", parts.key ? static_cast<int64_t>(parts.key->size()) : -1,
           ",\"value_size\":", parts.value ? static_cast<int64_t>(parts.value->size()) : -1, more, json_, "}\n");
  return {};
}

}  // namespace kz::cmd
