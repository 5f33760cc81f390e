#include "core/record_schema/protobuf_wire.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "core/bytes/reader.h"
#include "core/kafka/json_text.h"
#include "core/record_schema/exact_json.h"
#include "core/text/escape.h"

namespace kz::schema {
namespace {

// A field takes memory, so the budget must end at about kItemsMax of them.
constexpr size_t kWireFieldCost = 4 * WorkBudget::kPerValue;

// Reads a tag and its value, but not the content of a group.
WireField read_wire_field(Reader& in, WorkBudget& budget) {
  const uint32_t tag = in.uvarint();
  WireField field{tag >> 3, static_cast<WireType>(tag & 7)};
  if (field.type == WireType::kLengthDelimited) {
    field.bytes = as_text(in.raw(in.uvarint()));
  } else if (field.type != WireType::kGroup && field.type != WireType::kGroupEnd) {
    field.integer = read_wire_integer(in, field.type);
  }
  if (field.number == 0 || !budget.spend(kWireFieldCost)) in.set_failed();
  return field;
}

bool append_wire_message(std::string& out, std::string_view data, int depth, WorkBudget& budget) {
  std::vector<WireField> fields;
  if (depth > kDepthMax || !split_wire_fields(data, fields, budget)) return false;
  sort_wire_fields(fields);
  out += '{';
  append_wire_members(out, fields, depth, budget);
  out += '}';
  return true;
}

void append_wire_value(std::string& out, const WireField& field, int depth, WorkBudget& budget) {
  if (field.type == WireType::kVarint) return kafka::json_number(out, static_cast<int64_t>(field.integer));
  if (field.type == WireType::kFixed32 || field.type == WireType::kFixed64) {
    out += std::to_string(field.integer);
    return;
  }
  const size_t printable_bytes = printable_prefix(field.bytes);
  budget.spend(4 * printable_bytes);
  const bool printable = field.type != WireType::kGroup && printable_bytes == field.bytes.size();
  // A newline is also the tag of a string in field 1, with which many messages begin.
  if ((!printable || field.bytes.starts_with('\n')) && append_wire_message(out, field.bytes, depth + 1, budget)) return;
  if (printable) return kafka::json_string(out, field.bytes);
  out += "{\"base64\":";
  kafka::json_bytes(out, as_bytes(field.bytes));
  out += '}';
}

}  // namespace

uint64_t read_wire_integer(Reader& in, WireType type) {
  if (type == WireType::kFixed64) return std::byteswap(in.u64());
  if (type == WireType::kFixed32) return std::byteswap(in.u32());
  if (type != WireType::kVarint) in.set_failed();
  return in.uvarlong();
}

bool split_wire_fields(std::string_view data, std::vector<WireField>& fields, WorkBudget& budget) {
  for (Reader in(as_bytes(data)); !in.at_end();) {
    WireField field = read_wire_field(in, budget);
    const size_t start = in.position();
    for (size_t open_groups = field.type == WireType::kGroup ? 1 : 0; open_groups > 0 && in.ok();) {
      field.bytes = data.substr(start, in.position() - start);
      const WireField inner = read_wire_field(in, budget);
      if (inner.type == WireType::kGroup) ++open_groups;
      if (inner.type == WireType::kGroupEnd && --open_groups == 0 && inner.number != field.number) return false;
    }
    if (!in.ok() || field.type == WireType::kGroupEnd) return false;
    fields.push_back(field);
  }
  return true;
}

void sort_wire_fields(std::vector<WireField>& fields) {
  if (!std::ranges::is_sorted(fields, {}, &WireField::number)) std::ranges::stable_sort(fields, {}, &WireField::number);
}

void append_wire_members(std::string& out, WireFields fields, int depth, WorkBudget& budget) {
  for (size_t i = 0; i < fields.size() && out.size() <= kJsonBytesMax && !budget.exhausted(); ++i) {
    const bool first = i == 0 || fields[i - 1].number != fields[i].number;
    const bool last = i + 1 == fields.size() || fields[i + 1].number != fields[i].number;
    append_json_comma(out);
    if (first) out += fmt::format("\"{}\":{}", fields[i].number, last ? "" : "[");
    append_wire_value(out, fields[i], depth, budget);
    if (last && !first) out += ']';
  }
}

Fallible<std::string> decode_protobuf_by_number(std::string_view data) {
  std::string out;
  WorkBudget budget;
  if (data.size() > kJsonBytesMax) return failure(WorkBudget::kError);
  const bool is_message = append_wire_message(out, data, 0, budget);
  if (budget.exhausted()) return failure(WorkBudget::kError);
  if (!is_message) return failure("the data is not a Protobuf message");
  if (out.size() > kJsonBytesMax) return failure(fmt::format("more than {} bytes of JSON", kJsonBytesMax));
  return out;
}

}  // namespace kz::schema
