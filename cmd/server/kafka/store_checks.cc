#include "cmd/server/kafka/store_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cmd/server/kafka/broker_listeners.h"

namespace kz::server {
namespace {
// Each check of a file that does not respond keeps a thread. The others remain for renewed certificates.
constexpr size_t kStoreChecksMax = 16;
}  // namespace

void StoreChecks::check(broker::Security::StoreChange change, std::move_only_function<void(std::string)> done) {
  if (std::ranges::none_of(change.listeners, is_secured)) return done({});
  if (jobs_.size() >= kStoreChecksMax) {
    return done(fmt::format(
        "{} earlier requests are still waiting for key stores, trust stores or keytabs. Check the file system that has "
        "those files, or restart the broker",
        jobs_.size()));
  }
  auto find_error = [checked = std::move(change), jaas = jaas_] {
    for (const kafka::Endpoint& endpoint : checked.listeners) {
      if (std::string why = unusable_store(*checked.now, *checked.wanted, jaas, endpoint); !why.empty()) return why;
    }
    return std::string();
  };
  const auto job = jobs_.emplace(jobs_.end(), control_);
  job->start(std::move(find_error), [this, job, d = std::move(done)](std::string why) mutable {
    jobs_.erase(job);
    d(std::move(why));
  });
}

}  // namespace kz::server
