#include "core/record_schema/wire_format.h"

#include <fmt/format.h>

#include "core/bytes/reader.h"
#include "core/bytes/writer.h"
#include "core/record_schema/logical_types.h"
#include "core/text/url_encoding.h"

namespace kz::schema {

std::string SchemaKey::text() const {
  if (kind == Kind::kId) return fmt::format("schema {}", number);
  if (kind == Kind::kGuid) return "schema " + name;
  return number == kLatest ? "subject " + name : fmt::format("version {} of subject {}", number, name);
}

std::string SchemaKey::registry_path() const {
  if (kind == Kind::kId) return fmt::format("/schemas/ids/{}", number);
  if (kind == Kind::kGuid) return "/schemas/guids/" + url_encode(name);
  const std::string versions = "/subjects/" + url_encode(name) + "/versions/";
  // A reference stays valid after the version has been soft-deleted.
  return number == kLatest ? versions + "latest" : fmt::format("{}{}?deleted=true", versions, number);
}

std::optional<SchemaKey> take_schema_id(std::string_view& rest) {
  Reader in(as_bytes(rest));
  const uint8_t magic = in.u8();
  const int32_t id = in.i32();
  if (magic != 0 || id <= 0) return std::nullopt;
  rest.remove_prefix(in.position());
  return SchemaKey::id(id);
}

std::optional<SchemaKey> take_header_schema_id(std::string_view& rest) {
  if (rest.size() < 1 + kUuidBytes || rest[0] != 1) return take_schema_id(rest);
  SchemaKey key = SchemaKey::guid(uuid_text(rest.substr(1, kUuidBytes)));
  rest.remove_prefix(1 + kUuidBytes);
  return key;
}

std::optional<MessageIndexes> take_message_indexes(std::string_view& rest) {
  Reader in(as_bytes(rest));
  const int32_t count = in.varint();
  if (count < 0 || count > kDepthMax) return std::nullopt;
  MessageIndexes indexes;
  for (int32_t i = 0; i < count; ++i) indexes.push_back(in.varint());
  if (!in.ok()) return std::nullopt;
  if (count == 0) indexes.push_back(0);
  rest.remove_prefix(in.position());
  return indexes;
}

std::string wire_prefix(int32_t schema_id, const MessageIndexes& message) {
  Buffer out;
  out.u8(0);
  out.i32(schema_id);
  if (message == MessageIndexes{0}) {
    out.u8(0);
  } else if (!message.empty()) {
    out.varint(static_cast<int32_t>(message.size()));
    for (const int32_t index : message) out.varint(index);
  }
  return std::string(as_text(out.bytes()));
}

}  // namespace kz::schema
