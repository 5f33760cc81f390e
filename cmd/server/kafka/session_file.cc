#include "cmd/server/kafka/session_file.h"

#include <fmt/format.h>

#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/text.h"

namespace kz::server {

std::optional<SessionRecord> read_session(storage::FileSystem& fs, const std::string& file) {
  const auto text = fs.read_file(file);
  if (!text) return std::nullopt;
  const auto properties = parse_properties(*text);
  if (!properties) return std::nullopt;
  auto values = to_map(*properties);
  const uint64_t id = parse_integer<uint64_t>(values["id"], 16).value_or(0);
  SessionRecord record;
  broker::ZkClientPort::SavedSession& session = record.session;
  if (id == 0) return std::nullopt;
  session.id = static_cast<SessionId>(id);
  const std::string& password = values["password"];
  for (size_t i = 0; i + 1 < password.size(); i += 2) {
    const auto byte = parse_integer<uint8_t>(password.substr(i, 2), 16);
    if (!byte) return std::nullopt;
    session.password += static_cast<char>(*byte);
  }
  record.lock = values["lock"];
  return record;
}

Status write_session(storage::FileSystem& fs, const std::string& file, const SessionRecord& record) {
  return fs.write_private(file, fmt::format("id={:x}\npassword={}\nlock={}\n", static_cast<uint64_t>(record.session.id),
                                            hex_text(record.session.password), record.lock));
}

void remove_session(storage::FileSystem& fs, const std::string& file) {
  // A leftover file is harmless: the next process tries once to close a session that no longer exists.
  [[maybe_unused]] const auto removed = fs.remove(file);
}

}  // namespace kz::server
