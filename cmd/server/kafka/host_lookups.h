// HostLookups: resolves host names without blocking a reactor. Source: DynamicConfig.Ip.isValidIpEntity @ 3.4.0.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/result.h"
#include "net/socket.h"

namespace kz::server {

// Thread-safe. The destructor drops pending callbacks on the calling thread.
class HostLookups {
 public:
  // Callbacks run on `home`, which outlives the object.
  explicit HostLookups(Executor& home);
  ~HostLookups();
  HostLookups(const HostLookups&) = delete;
  HostLookups& operator=(const HostLookups&) = delete;

  // Checks whether a host name resolves. For a numeric address, `done` is called before this function returns.
  void resolves(const std::string& host, std::move_only_function<void(bool found)> done);
  using Found = std::move_only_function<void(const Result<std::vector<net::Address>>& found)>;
  void find(const std::string& host, Found done);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace kz::server
