// HostLookups: what a host name means, asked beside the reactors. Source: DynamicConfig.Ip.isValidIpEntity @ 3.4.0.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/result.h"
#include "net/socket.h"

namespace kz::server {

// Thread-safe. Who still waits at the object's end is dropped then, on the thread that ends it.
class HostLookups {
 public:
  // The answers come on `home`, which outlives the object.
  explicit HostLookups(Executor& home);
  ~HostLookups();
  HostLookups(const HostLookups&) = delete;
  HostLookups& operator=(const HostLookups&) = delete;

  // Whether it means something; about numeric addresses the answer comes at once.
  void ask(const std::string& host, std::move_only_function<void(bool found)> done);
  using Found = std::move_only_function<void(const Result<std::vector<net::Address>>& found)>;
  void find(const std::string& host, Found done);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace kz::server
