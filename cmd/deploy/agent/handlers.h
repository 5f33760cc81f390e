// The table through which the agent dispatches requests.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "cmd/deploy/model/agent.h"
#include "cmd/deploy/model/spec.h"

namespace kz::deploy {

// What OpenSession and LockHost have established.
struct AgentSession {
  ClusterSpec cluster{};
  HostSpec host{};
  bool locked = false;
};

enum class Access : uint8_t { kRead, kChange };  // kChange is rejected without the host's lock

// Handlers run one at a time on the agent's main thread. They must not write to standard output.
class Handlers {
 public:
  using Function = std::function<Fallible<boost::json::value>(AgentSession&, const boost::json::value&)>;
  struct Entry {
    Access access;
    Function function;
  };

  // `handler` is called as Fallible<Request::Response>(AgentSession&, const Request&).
  template <class Request, class Handler>
  void add(Access access, Handler handler) {
    Function function = [handler = std::move(handler)](AgentSession& session,
                                                       const boost::json::value& body) -> Fallible<boost::json::value> {
      KZ_TRY(const auto request, decode_message<Request>(body));
      KZ_TRY(const auto response, Fallible<typename Request::Response>(handler(session, request)));
      return boost::json::value_from(response);
    };
    entries_.emplace(Request::kName, Entry{access, std::move(function)});
  }

  // Returns null for an unknown name.
  const Entry* find(std::string_view name) const {
    const auto entry = entries_.find(name);
    return entry == entries_.end() ? nullptr : &entry->second;
  }

 private:
  std::map<std::string, Entry, std::less<>> entries_;
};

}  // namespace kz::deploy
