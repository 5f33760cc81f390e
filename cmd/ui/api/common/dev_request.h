// The interface through which the console passes the requests under /api/dev to `kz dev`.
#pragma once
#include <functional>
#include <string>

#include "cmd/ui/api/common/input.h"

namespace kz::cmd::ui {

inline constexpr const char* kDevClusterName = "dev";

struct DevRequest {
  std::string operation;  // the method and the last segment of the route: "POST servers"
  Input input;
  bool dry_run = false;
  // Called once, on any thread.
  std::move_only_function<void(ApiResult<json::value>)> respond{};
  // Returns whether the client has disconnected, which ends a wait. Callable on any thread, until `respond` is called.
  std::function<bool()> client_gone{};
};

// Does not block.
using DevHandler = std::function<void(DevRequest)>;

}  // namespace kz::cmd::ui
