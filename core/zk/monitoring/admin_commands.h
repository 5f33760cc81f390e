// Builds the JSON responses of the admin server's commands. These functions are pure: the caller applies a command's
// side effects (resetting statistics, setting the trace mask) before it builds the response.
// Source: server/admin/{Commands,CommandResponse,JsonOutputter} @ 3.9.5.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/zk/monitoring/server_info.h"

namespace kz::zk {

struct AdminRequest {
  std::string command;  // as in the URL: a name or an alias
  std::map<std::string, std::string> parameters;
};

enum class AdminAction : uint8_t {
  kNone,
  kResetServer,
  kResetConnections,
  kResetObservers,
  kSetTraceMask,
  kSnapshot,
  kRestore
};

// The action that the caller must perform, and the data that it must collect, for a command.
struct AdminPlan {
  AdminAction action = AdminAction::kNone;
  std::optional<int64_t> trace_mask;  // for kSetTraceMask; empty if the parameter is missing or not a number
  InfoNeeds needs;
  std::string_view word;  // the four-letter word that needs the same parts of ServerEnvironment
  // If not empty, the command lists paths or changes the server. It then needs a superuser, unless this four-letter
  // word, which does the same for anyone, is allowed.
  std::string_view restricted_like;
};
AdminPlan admin_plan(const AdminRequest& request);

// Returns the response body, formatted like Jackson's output. Errors are reported in its "error" field.
std::string admin_response(const AdminRequest& request, const ServerInfo& info);
// Returns the response body of a restricted command whose client may not run it.
std::string admin_forbidden_response(const AdminRequest& request);
// Returns the response body of the snapshot or the restore command. `error` is empty on success.
std::string admin_backup_response(AdminAction action, std::string_view error, std::optional<Zxid> last_zxid = {});
// Returns the HTML index page served at the command URL.
std::string admin_index(std::string_view command_url);

}  // namespace kz::zk
