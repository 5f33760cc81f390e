// DevApi executes the operations under /api/dev of docs/reference/openapi.yaml, for HTTP and for the command line.
#pragma once
#include <future>
#include <list>
#include <mutex>

#include "cmd/dev/cluster/dev_cluster.h"
#include "cmd/ui/api/common/dev_request.h"

namespace kz::dev {

// The logger of the verbs and the leader changes. The test helpers show its lines, and hide the other INFO lines.
inline constexpr const char* kDevLogger = "kz.dev";

// Thread-safe. Each request has a thread of its own, so that one that waits does not delay the others.
class DevApi {
 public:
  explicit DevApi(DevCluster& cluster) : cluster_(cluster) {}

  void submit(ui::DevRequest request);
  // Rejects further requests, and returns when all have their responses. DevOptions::give_up ends their waits.
  void close();

 private:
  DevCluster& cluster_;
  std::mutex mutex_;
  bool closed_ = false;
  std::list<std::future<void>> running_;
};

// Returns the response to GET status.
json::object cluster_status(DevCluster& cluster);

}  // namespace kz::dev
