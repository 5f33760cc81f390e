// Console is the server of the web console. It runs on a reactor thread of its own and connects to a cluster only when
// a request needs it. Every request passes the same checks, in this order: Host, owner, origin, route, session,
// permission.
#pragma once
#include <memory>
#include <string>

#include "cmd/ui/settings.h"
#include "core/base/failure.h"

namespace kz::cmd::ui {

// Create and destroy it on any thread but its own. Block the stop signals first (hold_stop_signals()).
class Console {
 public:
  // Fails if the port or the audit log cannot be opened, or if other hosts could reach a console that has no users.
  static Fallible<std::unique_ptr<Console>> start(Settings settings);
  // Cancels the rebalances and waits up to 30 seconds for them to restore their throttles. Then cancels the requests in
  // progress and waits for the worker threads.
  ~Console();

  // Such as "http://127.0.0.1:8080/".
  const std::string& url() const { return url_; }
  // Whether it has no login, and so serves only its owner. See owner_access.h.
  bool serves_only_owner() const { return serves_only_owner_; }

 private:
  class Server;
  Console();

  net::Reactor reactor_;
  std::unique_ptr<Server> server_;  // used on the reactor only
  std::string url_;
  bool serves_only_owner_ = false;
};

}  // namespace kz::cmd::ui
