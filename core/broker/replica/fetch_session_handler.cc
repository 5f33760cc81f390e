#include "core/broker/replica/fetch_session_handler.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

void add_to_request(kafka::FetchRequest& request, const TopicPartition& tp,
                    const FetchSessionHandler::PartitionFetch& fetch) {
  if (request.topics.empty() || request.topics.back().topic != tp.topic) {
    request.topics.push_back({tp.topic, fetch.topic_id, {}});
  }
  request.topics.back().partitions.push_back(fetch.params);
}

void forget(kafka::FetchRequest& request, const TopicPartition& tp, const kafka::Uuid& topic_id) {
  auto& forgotten = request.forgotten_topics_data;
  if (forgotten.empty() || forgotten.back().topic != tp.topic) forgotten.push_back({tp.topic, topic_id, {}});
  forgotten.back().partitions.push_back(tp.partition);
}

}  // namespace

void FetchSessionHandler::add_partition(const TopicPartition& tp, const PartitionFetch& fetch) {
  const auto [at, added] = partitions_.try_emplace(tp);
  Entry& e = at->second;
  if (!added && fetch.params.fetch_offset > e.fetch.params.fetch_offset) e.order = ++last_order_;
  if (std::exchange(e.removed, false)) --removed_count_;
  // A re-created topic has a new id, so the leader's session treats it as a different partition.
  if (e.in_session && e.fetch.topic_id != fetch.topic_id) epoch_ = 0;
  e.fetch = fetch;
  e.sent = false;
  if (fetch.topic_id.is_zero()) {
    without_id_.insert(tp);
  } else {
    without_id_.erase(tp);
    names_[fetch.topic_id] = tp.topic;
  }
  changed_.push_back(tp);
}

void FetchSessionHandler::set_log_start_offset(const TopicPartition& tp, Offset offset) {
  const auto it = partitions_.find(tp);
  if (it == partitions_.end() || it->second.removed) return;
  PartitionFetch fetch = it->second.fetch;
  fetch.params.log_start_offset = offset;
  add_partition(tp, fetch);
}

void FetchSessionHandler::remove_partition(const TopicPartition& tp) {
  const auto it = partitions_.find(tp);
  if (it == partitions_.end() || it->second.removed) return;
  without_id_.erase(tp);
  if (!it->second.in_session) {
    partitions_.erase(it);
    return;
  }
  it->second.removed = true;
  ++removed_count_;
  changed_.push_back(tp);
}

void FetchSessionHandler::build_request(kafka::FetchRequest& request, bool by_id) {
  if (by_id != by_id_) epoch_ = 0;
  by_id_ = by_id;
  request.session_epoch = epoch_;

  // A full request lists every partition. Its session id closes the existing session, if there is one.
  request.session_id = session_id_;
  if (epoch_ == 0) {
    std::erase_if(partitions_, [](const auto& e) { return e.second.removed; });
    removed_count_ = 0;

    // The leader fills its response in the order of the request, and only the first partition with records may exceed
    // the size limits. If it grants no session, the order is ours to rotate, so that no partition starves.
    std::vector<std::pair<const TopicPartition, Entry>*> ordered;
    for (auto& partition : partitions_) ordered.push_back(&partition);
    std::ranges::stable_sort(ordered, {}, [](const auto* partition) { return partition->second.order; });
    for (auto* partition : ordered) {
      auto& [tp, entry] = *partition;
      add_to_request(request, tp, entry.fetch);
      entry.sent = entry.in_session = true;
    }
    changed_.clear();
    return;
  }

  // An incremental request lists only the partitions that were added, updated or removed since the last request.
  KZ_ASSERT_MSG(session_id_ != 0, "an incremental fetch needs a session");
  for (const TopicPartition& tp : std::exchange(changed_, {})) {
    const auto it = partitions_.find(tp);
    if (it == partitions_.end()) continue;
    Entry& entry = it->second;
    if (entry.removed) {
      forget(request, tp, entry.fetch.topic_id);
      partitions_.erase(it);
      KZ_ASSERT(removed_count_ > 0);
      --removed_count_;
    } else if (!std::exchange(entry.sent, true)) {
      add_to_request(request, tp, entry.fetch);
      entry.in_session = true;
    }
  }
}

bool FetchSessionHandler::handle_response(const kafka::FetchResponse& response) {
  if (response.error_code != ErrorCode::kNone) {
    if (response.error_code == ErrorCode::kFetchSessionIdNotFound) session_id_ = 0;
    epoch_ = 0;
    return false;
  }
  if (epoch_ == 0) session_id_ = response.session_id;
  // Without a session, every request is a full fetch.
  if (session_id_ != 0) epoch_ = epoch_ == INT32_MAX ? 1 : epoch_ + 1;
  return true;
}

const std::string& FetchSessionHandler::name_of(const kafka::Uuid& id) const {
  static const std::string kNone;
  const auto it = names_.find(id);
  return it == names_.end() ? kNone : it->second;
}

}  // namespace kz::broker
