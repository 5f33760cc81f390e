#include "core/broker/replica/fetch_session_handler.h"

#include <utility>

namespace kz::broker {

using kafka::ErrorCode;

namespace {

void ask_for(kafka::FetchRequest& request, const TopicPartition& tp, const FetchSessionHandler::Want& want) {
  if (request.topics.empty() || request.topics.back().topic != tp.topic) {
    request.topics.push_back({tp.topic, want.topic_id, {}});
  }
  request.topics.back().partitions.push_back(want.ask);
}

void forget(kafka::FetchRequest& request, const TopicPartition& tp, const kafka::Uuid& topic_id) {
  auto& forgotten = request.forgotten_topics_data;
  if (forgotten.empty() || forgotten.back().topic != tp.topic) forgotten.push_back({tp.topic, topic_id, {}});
  forgotten.back().partitions.push_back(tp.partition);
}

}  // namespace

void FetchSessionHandler::want(const TopicPartition& tp, const Want& want) {
  Entry& e = wanted_[tp];
  if (std::exchange(e.dropped, false)) --dropped_;
  // A topic that was made anew has another id, and is another partition to the session.
  if (e.known && e.want.topic_id != want.topic_id) epoch_ = 0;
  e.want = want;
  e.told = false;
  if (!want.topic_id.is_zero()) names_[want.topic_id] = tp.topic;
  news_.push_back(tp);
}

void FetchSessionHandler::drop(const TopicPartition& tp) {
  const auto it = wanted_.find(tp);
  if (it == wanted_.end() || it->second.dropped) return;
  if (!it->second.known) {
    wanted_.erase(it);
    return;
  }
  it->second.dropped = true;
  ++dropped_;
  news_.push_back(tp);
}

void FetchSessionHandler::fill(kafka::FetchRequest& request, bool by_id) {
  if (by_id != by_id_) epoch_ = 0;
  by_id_ = by_id;
  request.session_epoch = epoch_;
  // A whole request closes the session that it names, if there is one.
  request.session_id = session_id_;
  if (epoch_ == 0) {
    std::erase_if(wanted_, [](const auto& e) { return e.second.dropped; });
    dropped_ = 0;
    for (auto& [tp, entry] : wanted_) {
      ask_for(request, tp, entry.want);
      entry.told = entry.known = true;
    }
    news_.clear();
    return;
  }
  for (const TopicPartition& tp : std::exchange(news_, {})) {
    const auto it = wanted_.find(tp);
    if (it == wanted_.end()) continue;
    Entry& entry = it->second;
    if (entry.dropped) {
      forget(request, tp, entry.want.topic_id);
      wanted_.erase(it);
      --dropped_;
    } else if (!std::exchange(entry.told, true)) {
      ask_for(request, tp, entry.want);
      entry.known = true;
    }
  }
}

bool FetchSessionHandler::answered(const kafka::FetchResponse& response) {
  if (response.error_code != ErrorCode::kNone) {
    if (response.error_code == ErrorCode::kFetchSessionIdNotFound) session_id_ = 0;
    epoch_ = 0;
    return false;
  }
  if (epoch_ == 0) session_id_ = response.session_id;
  // Without a session every request is whole.
  if (session_id_ != 0) epoch_ = epoch_ == INT32_MAX ? 1 : epoch_ + 1;
  return true;
}

const std::string& FetchSessionHandler::name_of(const kafka::Uuid& id) const {
  static const std::string kNone;
  const auto it = names_.find(id);
  return it == names_.end() ? kNone : it->second;
}

}  // namespace kz::broker
