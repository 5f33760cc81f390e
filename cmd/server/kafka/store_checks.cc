#include "cmd/server/kafka/store_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cmd/server/kafka/broker_listeners.h"
#include "core/base/failure.h"

namespace kz::server {
namespace {
// Each check of a file that does not respond keeps a thread. The others remain for renewed certificates.
constexpr size_t kStoreChecksMax = 16;
}  // namespace

void StoreChecks::check(broker::Security::StoreChange change, std::move_only_function<void(Fallible<void>)> done) {
  if (std::ranges::none_of(change.listeners, is_secured)) return done({});
  if (jobs_.size() >= kStoreChecksMax) {
    return done(failure(fmt::format(
        "{} earlier requests are still waiting for key stores, trust stores or keytabs. Check the file system that has "
        "those files, or restart the broker",
        jobs_.size())));
  }
  auto find_error = [checked = std::move(change), jaas = jaas_]() -> Fallible<void> {
    for (const kafka::Endpoint& endpoint : checked.listeners) {
      KZ_RETURN_IF_ERROR(check_listener_stores(*checked.now, *checked.wanted, jaas, endpoint));
    }
    return {};
  };
  const auto job = jobs_.emplace(jobs_.end(), control_);
  job->start(std::move(find_error), [this, job, d = std::move(done)](Fallible<void> usable) mutable {
    jobs_.erase(job);
    d(std::move(usable));
  });
}

}  // namespace kz::server
