#include "core/broker/admin/admin_manager.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/broker/zk/paths.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"

namespace kz::broker {

using kafka::ErrorCode;

AdminManager::AdminManager(Broker& broker, Controller& controller, ConfigChanges& changes, ZkPort& zk,
                           Executor& executor, Rng& rng)
    : broker_(broker),
      controller_(controller),
      changes_(changes),
      zk_(zk),
      executor_(executor),
      rng_(rng),
      log_("kafka.server.ZkAdminManager", fmt::format("Admin Manager on Broker {}", broker.id())) {}

AdminManager::~AdminManager() {
  for (Waiter& w : waiters_) executor_.cancel(w.timer);
}

ApiError AdminManager::unavailable() const {
  if (controller_.ready()) return {};
  std::string why = trouble_.with([](const std::string& text) { return text; });
  // NOT_CONTROLLER makes clients look for another one, for ever if there is none.
  const ErrorCode code = why.empty() ? ErrorCode::kNotController : ErrorCode::kUnknownServerError;
  return {code, std::move(why)};
}

void AdminManager::set_trouble(std::string why) {
  trouble_.with([&](std::string& text) { text = std::move(why); });
}

void AdminManager::post(std::move_only_function<void()> work) { executor_.post(alive(std::move(work))); }

void AdminManager::inspect(std::move_only_function<void(const ControllerContext&)> look) {
  post([this, f = std::move(look)]() mutable { f(controller_.context()); });
}

// ---- waiting for metadata ----

int32_t AdminManager::remaining_ms(TimePoint deadline) const {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - executor_.now().mono).count();
  return static_cast<int32_t>(std::clamp<int64_t>(left, 0, INT32_MAX));
}

std::set<std::string> AdminManager::late(const Waiter& waiter) const {
  std::set<std::string> out;
  const MetadataImagePtr image = broker_.image();
  for (const auto& [topic, index] : waiter.with_leader) {
    const PartitionInfo* p = image->partition(topic, index);
    if (!p || p->replicas.empty() || p->leader == kNoLeader) out.insert(topic);
  }
  for (const auto& [tp, epoch] : waiter.elected) {
    const PartitionInfo* p = image->partition(tp.topic, tp.partition);
    if (!p || p->leader_epoch < epoch) out.insert(tp.topic);
  }
  // Brokers forget a topic before its znodes go. Whoever is told that it is gone may want to make it again at once, so
  // the controller's own deletions are waited for to the end, unless they have to wait for a dead broker.
  const ControllerContext& known = controller_.context();
  for (const std::string& topic : waiter.gone) {
    const bool ending =
        controller_.active() && known.topics.contains(topic) && !known.deletion_ineligible.contains(topic);
    if (image->topic(topic) || ending) out.insert(topic);
  }
  return out;
}

void AdminManager::wait_for(std::vector<std::pair<std::string, int32_t>> with_leader, std::vector<std::string> gone,
                            int32_t timeout_ms, Late done) {
  Waiter waiter;
  waiter.with_leader = std::move(with_leader);
  waiter.gone = std::move(gone);
  waiter.done = std::move(done);
  wait_for(std::move(waiter), timeout_ms);
}

void AdminManager::wait_for(Waiter waiter, int32_t timeout_ms) {
  if (const auto missing = late(waiter); missing.empty() || timeout_ms <= 0) {
    waiter.done(missing);
    return;
  }
  const auto it = waiters_.insert(waiters_.end(), std::move(waiter));
  it->timer = executor_.after(ms(timeout_ms), [this, it] { on_timeout(it); });
}

void AdminManager::on_timeout(std::list<Waiter>::iterator waiter) {
  Waiter w = std::move(*waiter);
  waiters_.erase(waiter);
  w.done(late(w));
}

void AdminManager::on_metadata() {
  std::vector<Waiter> ready;
  for (auto it = waiters_.begin(); it != waiters_.end();) {
    if (late(*it).empty()) {
      executor_.cancel(it->timer);
      ready.push_back(std::move(*it));
      it = waiters_.erase(it);
    } else {
      ++it;
    }
  }
  for (Waiter& w : ready) w.done({});
}

// ---- answers ----

// What a failed write of a znode is to the client.
ApiError AdminManager::write_error(ZkCode code) {
  if (code != ZkCode::kMarshalling) return {ErrorCode::kUnknownServerError, {}};
  return {ErrorCode::kInvalidRequest,
          "ZooKeeper refuses a znode of this size: jute.maxbuffer of its servers allows 1 MB by default."};
}

ApiError AdminManager::over_quota() {
  constexpr ErrorCode kCode = ErrorCode::kThrottlingQuotaExceeded;
  return {kCode, std::string(kafka::error_message(kCode))};
}

// ---- deletion ----

void AdminManager::delete_topics(std::vector<std::string> topics, int32_t timeout_ms, MayChange may,
                                 TopicErrorsDone done) {
  post([this, topics = std::move(topics), timeout_ms, may = std::move(may), d = std::move(done)]() mutable {
    std::vector<ZkRequest> reads;
    for (const std::string& topic : topics) reads.push_back(ZkRequest::exists(zkpath::topic(topic)));
    zk_all(zk_, std::move(reads),
           alive([this, topics, timeout_ms, may, e = std::move(d)](std::vector<ZkResult> r) mutable {
             std::vector<ZkRequest> writes;
             std::vector<std::string> marked;
             TopicErrors errors;
             const MetadataImagePtr image = broker_.image();
             for (size_t i = 0; i < topics.size(); ++i) {
               const TopicInfo* known = image->topic(topics[i]);
               if (read_failed(r[i])) {
                 errors[topics[i]] = {ErrorCode::kUnknownServerError, read_failure(r[i])};
               } else if (!r[i].ok()) {
                 errors[topics[i]] = {ErrorCode::kUnknownTopicOrPartition, {}};
               } else if (may && !may(known ? static_cast<int32_t>(known->partitions.size()) : 0)) {
                 errors[topics[i]] = over_quota();
               } else {
                 marked.push_back(topics[i]);
                 writes.push_back(ZkRequest::create(zkpath::delete_topic(topics[i])));
               }
             }
             zk_all(zk_, std::move(writes),
                    alive([this, marked, timeout_ms, errors = std::move(errors),
                           f = std::move(e)](std::vector<ZkResult> w) mutable {
                      std::vector<std::string> waiting;
                      for (size_t i = 0; i < marked.size(); ++i) {
                        // Already marked: several calls may wait for the same deletion.
                        const bool ok = w[i].ok() || w[i].code == ZkCode::kNodeExists;
                        errors[marked[i]] = {ok ? ErrorCode::kNone : ErrorCode::kUnknownServerError, {}};
                        if (ok) waiting.push_back(marked[i]);
                      }
                      const bool no_wait = timeout_ms <= 0;
                      wait_for({}, waiting, timeout_ms,
                               [waiting, no_wait, errors = std::move(errors),
                                g = std::move(f)](const std::set<std::string>& missing) mutable {
                                 for (const std::string& topic : waiting) {
                                   if (no_wait || missing.contains(topic))
                                     errors[topic].code = ErrorCode::kRequestTimedOut;
                                 }
                                 g(std::move(errors));
                               });
                    }));
           }));
  });
}

}  // namespace kz::broker
