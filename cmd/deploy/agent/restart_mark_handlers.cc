#include "cmd/deploy/agent/restart_mark_handlers.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <string>

#include "cmd/deploy/model/restart_mark.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

std::string restart_mark_path(const HostSpec& host, Role role) {
  return host.install_dir + "/restart-" + role_name(role);
}

// Without a readable mark, a server is at worst restarted again.
Fallible<RestartMark> handle_read_restart_mark(AgentSession& session, const ReadRestartMark& request) {
  const auto text = read_text(restart_mark_path(session.host, request.role));
  if (!text) return RestartMark{};
  boost::system::error_code ignored;
  return decode_message<RestartMark>(boost::json::parse(*text, ignored)).value_or(RestartMark{});
}

Fallible<Done> handle_write_restart_mark(AgentSession& session, const WriteRestartMark& request) {
  const std::string path = restart_mark_path(session.host, request.role);
  const Fallible<bool> changed = request.mark
                                     ? write_text(path, boost::json::serialize(boost::json::value_from(*request.mark)))
                                     : remove_path(path);
  KZ_RETURN_IF_ERROR(changed);
  return Done{*changed};
}

}  // namespace

void add_restart_mark_handlers(Handlers& handlers) {
  handlers.add<ReadRestartMark>(Access::kRead, handle_read_restart_mark);
  handlers.add<WriteRestartMark>(Access::kChange, handle_write_restart_mark);
}

}  // namespace kz::deploy
