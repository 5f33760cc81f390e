#include "cmd/server/kafka/session_file.h"

#include <fmt/format.h>

#include <charconv>

#include "core/text/properties.h"
#include "core/text/text.h"

namespace kz::server {
namespace {

template <class T>
bool from_hex(std::string_view text, T& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out, 16);
  return error == std::errc{} && end == text.data() + text.size();
}

}  // namespace

std::optional<SessionRecord> read_session(storage::FileSystem& fs, const std::string& file) {
  const auto text = fs.read_file(file);
  if (!text) return std::nullopt;
  const auto properties = parse_properties(*text);
  if (!properties) return std::nullopt;
  auto values = to_map(*properties);
  uint64_t id = 0;
  SessionRecord record;
  broker::ZkClientPort::SavedSession& session = record.session;
  if (!from_hex(values["id"], id) || id == 0) return std::nullopt;
  session.id = static_cast<SessionId>(id);
  const std::string& password = values["password"];
  for (size_t i = 0; i + 1 < password.size(); i += 2) {
    uint8_t byte = 0;
    if (!from_hex(std::string_view(password).substr(i, 2), byte)) return std::nullopt;
    session.password += static_cast<char>(byte);
  }
  record.lock = values["lock"];
  if (!from_hex(values["run.id"], record.run_id)) record.run_id = 0;
  const std::string& opened = values["opened.ms"];
  // Older versions did not write this key. With the maximum, no missing log is assumed to have never been created.
  if (std::from_chars(opened.data(), opened.data() + opened.size(), record.opened_ms).ec != std::errc{})
    record.opened_ms = INT64_MAX;
  return record;
}

Status write_session(storage::FileSystem& fs, const std::string& file, const SessionRecord& record) {
  return fs.write_private(file, fmt::format("id={:x}\npassword={}\nlock={}\nopened.ms={}\nrun.id={:x}\n",
                                            static_cast<uint64_t>(record.session.id), hex_text(record.session.password),
                                            record.lock, record.opened_ms, record.run_id));
}

void remove_session(storage::FileSystem& fs, const std::string& file) {
  // A leftover file is harmless: the next process tries once to close a session that no longer exists.
  [[maybe_unused]] const auto removed = fs.remove(file);
}

}  // namespace kz::server
