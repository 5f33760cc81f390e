#include "cmd/dev/cluster/file_descriptors.h"

#include <fmt/format.h>

#include <algorithm>

#include "cmd/process/control_group.h"
#include "core/base/file_descriptor_budget.h"
#include "core/config/network_threads.h"
#include "core/text/number.h"
#include "storage/open_files.h"

namespace kz::dev {
namespace {

constexpr int64_t kDescriptorsPerReactor = 3;  // epoll, eventfd and timerfd
constexpr int64_t kDescriptorsOfFrontends = 8, kDescriptorsForClients = 16, kCachedFilesMin = 16;

int64_t positive_setting(const DevOptions& options, const char* key, int32_t fallback) {
  const auto given = options.config.values.find(key);  // the broker reports an invalid value
  if (given == options.config.values.end()) return fallback;
  return std::max(parse_java_integer<int32_t>(given->second).value_or(fallback), 1);
}

// Its reactors, listeners and locks, and its connections to ZooKeeper and the controller.
int64_t descriptors_of_broker(const DevOptions& options) {
  const unsigned cpus = server::available_cpus(storage::posix_fs());
  const int64_t network = positive_setting(options, "num.network.threads", config::default_network_threads(cpus));
  const size_t reactors = config::network_threads(2 * network, cpus) + config::fetcher_threads(cpus) + 2;
  return kDescriptorsPerReactor * static_cast<int64_t>(reactors) + 12;
}

int64_t descriptors_in_use() {
  const auto open = storage::posix_fs().list("/proc/self/fd");
  if (open) return std::ssize(*open);
  return open.error().detail == EMFILE ? file_descriptor_budget().limit() : 0;
}

int64_t descriptors_without_files(const DevOptions& options) {
  const int64_t brokers = options.brokers, zookeepers = options.zookeepers;
  // Each broker may follow every other one, and a client may connect to all of them.
  const int64_t replication = 2 * brokers * (brokers - 1) * positive_setting(options, "num.replica.fetchers", 1);
  const int64_t servers = brokers * descriptors_of_broker(options) + replication + zookeepers * (12 + 2 * zookeepers);
  return descriptors_in_use() + servers + kDescriptorsOfFrontends + kDescriptorsForClients + 4 * brokers;
}

}  // namespace

Fallible<void> check_file_descriptor_limit(const DevOptions& options) {
  const FileDescriptorBudget& budget = file_descriptor_budget();
  const int64_t wanted = descriptors_without_files(options) + kCachedFilesMin;
  if (wanted <= budget.for_clients()) return {};
  // Listeners accept up to 7/8 of the limit, and the reserve for files grows with it.
  const int64_t needed = (wanted + 32) * 8 / 7 + 1;
  return failure(fmt::format("--brokers {} and --zookeepers {} need {} file descriptors, but the limit is {}",
                             options.brokers, options.zookeepers, needed, budget.limit()),
                 "raise it with `ulimit -n`, or start fewer servers");
}

void fit_file_cache(const DevOptions& options) {
  const int64_t left = file_descriptor_budget().for_clients() - descriptors_without_files(options);
  storage::OpenFiles& files = storage::posix_fs().open_files();
  files.set_limit(std::min(files.limit(), static_cast<size_t>(std::max(left, kCachedFilesMin))));
}

Fallible<void> check_file_descriptors_for_start(const DevOptions& options) {
  const int64_t limit = file_descriptor_budget().limit(), used = descriptors_in_use();
  if (limit - used >= descriptors_of_broker(options)) return {};
  return failure(fmt::format("cannot start a server while {} of the {} file descriptors are in use", used, limit),
                 "close some clients, or raise the limit with `ulimit -n` and start kz dev again", Errc::kUnavailable);
}

}  // namespace kz::dev
