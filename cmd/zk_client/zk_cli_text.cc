#include <algorithm>
#include <ctime>

#include "cmd/zk_client/zk_cli_text.h"

namespace kz::cmd {
namespace {

// In the order in which the shell prints them.
constexpr std::pair<char, int32_t> kPermLetters[] = {
    {'c', zk::kPermCreate}, {'d', zk::kPermDelete}, {'r', zk::kPermRead}, {'w', zk::kPermWrite}, {'a', zk::kPermAdmin}};

}  // namespace

std::vector<zk::Acl> parse_acl(std::string_view text, std::vector<std::string>& warnings) {
  std::vector<zk::Acl> out;
  if (text.empty()) warnings.emplace_back(" does not have the form scheme:id:perm");
  while (text.ends_with(',')) text.remove_suffix(1);  // Java's split drops trailing empty parts
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    const std::string part(text.substr(0, comma));
    text.remove_prefix(std::min(comma + 1, text.size()));
    const size_t first = part.find(':');
    const size_t last = part.rfind(':');
    if (first == std::string::npos || first == last) {
      warnings.push_back(part + " does not have the form scheme:id:perm");
      continue;
    }
    zk::Acl acl;
    acl.id = {part.substr(0, first), part.substr(first + 1, last - first - 1)};
    for (char c : part.substr(last + 1)) {
      const auto* known = std::ranges::find(kPermLetters, c, &std::pair<char, int32_t>::first);
      if (known != std::end(kPermLetters)) {
        acl.perms |= known->second;
      } else {
        warnings.push_back("Unknown perm type: " + std::string(1, c));
      }
    }
    out.push_back(std::move(acl));
  }
  return out;
}

const char* keeper_message(zk::KeeperCode code) {
  switch (code) {
    case zk::KeeperCode::kOk:
      return "ok";
    case zk::KeeperCode::kNotEmpty:
      return "Directory not empty";
    case zk::KeeperCode::kSessionExpired:
      return "Session expired";
    case zk::KeeperCode::kInvalidCallback:
      return "Invalid callback";
    case zk::KeeperCode::kSessionMoved:
      return "Session moved";
    case zk::KeeperCode::kNotReadOnly:
      return "Not a read-only call";
    case zk::KeeperCode::kEphemeralOnLocalSession:
      return "Ephemeral node on local session";
    case zk::KeeperCode::kNoWatcher:
      return "No such watcher";
    case zk::KeeperCode::kReconfigDisabled:
      return "Reconfig is disabled";
    case zk::KeeperCode::kSessionClosedRequireSaslAuth:
      return "Session closed because client failed to authenticate";
    case zk::KeeperCode::kQuotaExceeded:
      return "Quota has exceeded";
    case zk::KeeperCode::kThrottledOp:
      return "Op throttled due to high load";
    default:
      return zk::keeper_code_name(code);
  }
}

std::string keeper_error_code(zk::KeeperCode code, const std::string& path) {
  return std::string("KeeperErrorCode = ") + keeper_message(code) + (path.empty() ? "" : " for " + path);
}

std::string zk_error_text(zk::KeeperCode code, const std::string& path) {
  switch (code) {
    case zk::KeeperCode::kNoNode:
      return "Node does not exist: " + path;
    case zk::KeeperCode::kNoChildrenForEphemerals:
      return "Ephemerals cannot have children: " + path;
    case zk::KeeperCode::kNodeExists:
      return "Node already exists: " + path;
    case zk::KeeperCode::kNotEmpty:
      return "Node not empty: " + path;
    case zk::KeeperCode::kNotReadOnly:
      return "Not a read-only call: " + path;
    case zk::KeeperCode::kInvalidAcl:
      return "Acl is not valid : " + path;
    case zk::KeeperCode::kNoAuth:
      return "Insufficient permission : " + path;
    case zk::KeeperCode::kBadArguments:
      return "Arguments are not valid : " + path;
    case zk::KeeperCode::kBadVersion:
      return "version No is not valid : " + path;
    case zk::KeeperCode::kQuotaExceeded:
      return "Quota has exceeded : " + path;
    case zk::KeeperCode::kReconfigInProgress:
      return "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)";
    case zk::KeeperCode::kNewConfigNoQuorum:
      return "No quorum of new config is connected and up-to-date with the leader of last commmitted config - try "
             "invoking reconfiguration after new servers are connected and synced";
    default:
      return keeper_error_code(code, path == "null" ? "" : path);
  }
}

std::string perm_letters(int32_t perms) {
  std::string out;
  for (const auto& [letter, perm] : kPermLetters) {
    if ((perms & perm) != 0) out += letter;
  }
  return out;
}

std::string java_date(int64_t wall_ms) {
  const auto seconds = static_cast<time_t>(wall_ms / 1000 - (wall_ms % 1000 < 0 ? 1 : 0));
  std::tm local = {};
  localtime_r(&seconds, &local);
  char text[64];
  std::strftime(text, sizeof text, "%a %b %d %H:%M:%S %Z %Y", &local);
  return text;
}

std::string format_stat(const zk::Stat& s) {
  const auto hex = [](int64_t v) { return fmt::format("0x{:x}", static_cast<uint64_t>(v)); };
  return "cZxid = " + hex(s.czxid) + "\nctime = " + java_date(s.ctime) + "\nmZxid = " + hex(s.mzxid) +
         "\nmtime = " + java_date(s.mtime) + "\npZxid = " + hex(s.pzxid) +
         "\ncversion = " + std::to_string(s.cversion) + "\ndataVersion = " + std::to_string(s.version) +
         "\naclVersion = " + std::to_string(s.aversion) + "\nephemeralOwner = " + hex(s.ephemeral_owner) +
         "\ndataLength = " + std::to_string(s.data_length) + "\nnumChildren = " + std::to_string(s.num_children) + "\n";
}

Fallible<void> check_znode_path(std::string_view path) {
  if (path.empty()) return failure("Path length must be > 0");
  if (path.front() != '/') return failure("Path must start with / character");
  if (path.size() == 1) return {};
  if (path.back() == '/') return failure("Path must not end with / character");
  for (size_t i = 1; i < path.size(); ++i) {
    const auto invalid = [&](const char* cause) {
      return failure(fmt::format("Invalid path string \"{}\" caused by {} @{}", path, cause, i));
    };
    const char c = path[i];
    const bool ends = i + 1 == path.size() || path[i + 1] == '/';
    if (c == '\0') return invalid("null character not allowed");
    if (c == '/' && path[i - 1] == '/') return invalid("empty node name specified");
    if (c == '.' && ends && (path[i - 1] == '/' || (path[i - 1] == '.' && path[i - 2] == '/')))
      return invalid("relative paths not allowed");
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) return invalid("invalid character");
  }
  return {};
}

}  // namespace kz::cmd
