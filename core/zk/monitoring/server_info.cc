#include "core/zk/monitoring/server_info.h"

namespace kz::zk {

std::map<SessionId, std::set<std::string_view>> ServerInfo::watches_by_session() const {
  std::map<SessionId, std::set<std::string_view>> out;
  for (const auto& [session, path] : watches) out[session].insert(path);
  return out;
}

std::map<std::string_view, std::set<SessionId>> ServerInfo::watches_by_path() const {
  std::map<std::string_view, std::set<SessionId>> out;
  for (const auto& [session, path] : watches) out[path].insert(session);
  return out;
}

}  // namespace kz::zk
