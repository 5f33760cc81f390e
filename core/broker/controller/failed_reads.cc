// The controller's retries of ZooKeeper reads that fail, for example because of an ACL or jute.maxbuffer.
#include <utility>

#include "core/broker/controller/controller.h"
#include "core/broker/zk/zk_reads.h"

namespace kz::broker {

bool Controller::check_read(const ZkResult& read, Event retry) {
  if (!read_failed(read)) return true;
  if (!pending_rereads_.insert(retry.key).second) return false;
  log_.error("The controller cannot read the cluster state. {}", read_failure(read));
  executor_.after(kReadRetryDelay, lifetime_.guard([this, event = std::move(retry)]() mutable {
    pending_rereads_.erase(event.key);
    enqueue(std::move(event));
  }));
  return false;
}

bool Controller::check_read(const ZkResult& read, const std::string& path, ZkWatch what) {
  if (!read_failed(read)) return true;
  // This capturing coroutine is safe: the event owns the closure and outlives the task.
  return check_read(read, {"reread-" + path, [this, path, what]() -> Task<> {
                             on_watch(what, path);
                             co_return;
                           }});
}

bool Controller::check_state_read(const ZkResult& read, const TopicPartition& tp) {
  if (!read_failed(read)) return true;
  context_.unreadable_states.insert(tp);
  return check_read(read, {"reread-states", [this] { return recover_unreadable_states(); }, true});
}

// The controller has skipped these partitions since the failed read, so they may have missed an election or a broker
// startup.
Task<> Controller::recover_unreadable_states() {
  const std::set<TopicPartition> unreadable = std::exchange(context_.unreadable_states, {});
  std::vector<TopicPartition> partitions(unreadable.begin(), unreadable.end());
  std::erase_if(partitions, [this](const TopicPartition& tp) { return context_.queued_for_deletion(tp.topic); });
  co_await reload_states(partitions);
  for (const TopicPartition& tp : partitions) {
    ControllerContext::Partition* p = context_.partition(tp);
    if (!p || !p->leadership) continue;
    batch_.add_leader_and_isr(adopt_state(tp), tp, false);
  }
  batch_.flush();
  co_await elect_offline_partitions(std::move(partitions));
}

}  // namespace kz::broker
