#include "tests/sim/cluster/committed.h"

#include <fmt/format.h>

#include <algorithm>

namespace kz::sim {

const Committed::History& Committed::history(const TopicPartition& tp) const {
  static const History kNone;
  const auto it = histories_.find(tp);
  return it == histories_.end() ? kNone : it->second;
}

Offset Committed::end(const TopicPartition& tp) const {
  const auto& batches = history(tp).batches;
  return batches.empty() ? 0 : batches.rbegin()->first + 1;
}

Offset Committed::highest_end(const TopicPartition& tp) const {
  const auto& batches = history(tp).ever_committed;
  return batches.empty() ? 0 : batches.rbegin()->first + 1;
}

bool Committed::cleaner_removes_records(const TopicPartition& tp) const {
  return scenario_.cleaner_removes_records(tp.topic) || history(tp).has_duplicates;
}

Offset Committed::deletable_below(const TopicPartition& tp) const {
  const auto it = deletable_below_.find(tp);
  return it == deletable_below_.end() ? 0 : it->second;
}

bool Committed::intact(const TopicPartition& tp) const {
  return topic_deletions_ == 0 && first_loss(tp) == INT64_MAX && deletable_below(tp) == 0;
}

StoredLog Committed::log(const TopicPartition& tp) const {
  StoredLog out;
  for (const auto& [last, batch] : history(tp).batches) out[batch.view().base_offset()] = batch.bytes;
  return out;
}

bool Committed::was_committed(const TopicPartition& tp, std::string_view batch) const {
  const auto [first, last] = history(tp).ever_committed.equal_range(kafka::BatchView(as_bytes(batch)).last_offset());
  return std::any_of(first, last, [&](const auto& entry) { return same_origin(entry.second, batch); });
}

bool Committed::was_destroyed(const TopicPartition& tp, std::string_view batch) const {
  const kafka::BatchView view(as_bytes(batch));
  return history(tp).destroyed.contains({view.last_offset(), view.leader_epoch()});
}

std::vector<TopicPartition> Committed::partitions() const {
  std::vector<TopicPartition> out;
  for (const auto& [tp, known] : histories_) out.push_back(tp);
  return out;
}

bool Committed::matches(const TopicPartition& tp, const Batch& batch, std::string_view bytes) const {
  return cleaner_removes_records(tp) ? same_origin(batch.bytes, bytes) : batch.bytes == bytes;
}

bool Committed::fits_compacted_gap(const TopicPartition& tp, const kafka::BatchView& batch) const {
  const History& known = history(tp);
  if (!cleaner_removes_records(tp) || batch.base_offset() < known.first_loss) return false;
  const auto next = known.batches.lower_bound(batch.base_offset());
  if (next == known.batches.end() || next->second.view().base_offset() <= batch.last_offset()) return false;
  if (next != known.batches.begin() && std::prev(next)->second.view().leader_epoch() > batch.leader_epoch())
    return false;
  const LeaderEpoch next_epoch = next->second.view().leader_epoch();
  if (batch.leader_epoch() >= next_epoch) return batch.leader_epoch() == next_epoch;
  const auto start = known.epoch_starts.find(next_epoch);
  return start != known.epoch_starts.end() && batch.last_offset() < start->second;
}

Offset Committed::held(const TopicPartition& tp, const StoredLog& log) const {
  const Offset deletable = cleaner_removes_records(tp) ? INT64_MAX : deletable_below(tp);
  Offset out = 0;
  for (const auto& [last, batch] : history(tp).batches) {
    const auto stored = log.find(batch.view().base_offset());
    if (stored != log.end() && matches(tp, batch, stored->second)) {
      out = last + 1;
    } else if (last >= deletable) {
      break;
    }
  }
  return out;
}

std::optional<std::string> Committed::objection_to_loss(const TopicPartition& tp, LeaderLog log,
                                                        LeaderEpoch before) const {
  if (scenario_.elects_uncleanly()) return std::nullopt;
  const History& known = history(tp);
  const auto [holder, best] = best_replica(tp);
  // The better replica may have been too late, or the first ISR member may have returned with a discarded tail. Either
  // way the state must say so, because that makes the better replica report its records.
  const bool excused = (scenario_.bounds_wait() || log.end > log.held) && lossy_epoch(tp) > before;
  for (auto it = known.batches.lower_bound(std::max(log.held, deletable_below(tp))); it != known.batches.end(); ++it) {
    const LeaderEpoch written_in = it->second.view().leader_epoch();
    // The documented limit: a record that only a later leader committed loses against a leader in between.
    if (written_in < log.last_epoch && log.last_epoch < it->second.committed_in) continue;
    if (it->first < best && !excused) return fmt::format("the disk of broker {} has them up to {}", holder, best);
    if (known.destroyed.contains({it->first, written_in})) return std::nullopt;
    if (!cleaner_removes_records(tp) || it->first + 1 == end(tp))
      return fmt::format("no fault destroyed offset {}", it->first);
  }
  return std::nullopt;
}

void Committed::leads(BrokerId broker, const TopicPartition& tp, LeaderEpoch epoch, LeaderLog log) {
  History& known = histories_[tp];
  const auto [it, first] = known.leaders.try_emplace(epoch, broker);
  if (it->second != broker)
    return fail(fmt::format("{}: brokers {} and {} lead in epoch {}", tp.text(), it->second, broker, epoch));
  if (first) ++elections_;
  known.epoch_starts.try_emplace(epoch, log.end);
  // A paused broker may process a stale LeaderAndIsr request. It then leads an old epoch without followers.
  if (std::next(it) != known.leaders.end()) return;
  // An unclean election may replace a leader that still runs, and that commits more records before it notices.
  // A log may continue with records that were given up before, for which its cleaner has removed the last known ones.
  const bool continues = cleaner_removes_records(tp) && known.first_loss != INT64_MAX && !known.batches.empty() &&
                         log.end > end(tp) && log.last_epoch == known.batches.rbegin()->second.view().leader_epoch();
  const bool lacks_records = log.held < end(tp) && !continues;
  if (!lacks_records && !(scenario_.elects_uncleanly() && first && epoch > 0)) return;
  if (const auto objection = objection_to_loss(tp, log, it == known.leaders.begin() ? -1 : std::prev(it)->first)) {
    return fail(fmt::format("{}: broker {} leads epoch {} with the committed records up to {} of {}, but {}", tp.text(),
                            broker, epoch, log.held, end(tp), *objection));
  }
  known.batches.erase(known.batches.lower_bound(log.held), known.batches.end());
  known.acknowledged_end = std::min(known.acknowledged_end, end(tp));
  known.first_loss = std::min(known.first_loss, end(tp));
  known.last_loss = std::max(known.last_loss, end(tp));
  known.loss_epoch = epoch;
  losses_ += lacks_records ? 1 : 0;
}

void Committed::holds(BrokerId broker, LeaderEpoch leads_in, const TopicPartition& tp, Bytes bytes) {
  const kafka::BatchView view(bytes);
  History& known = histories_[tp];
  const Offset first = view.base_offset();
  const bool leader = leads_in >= 0 && leads_in >= known.loss_epoch;
  if (leads_in >= 0 && !leader && scenario_.elects_uncleanly()) exposes(tp, bytes);
  if (!leader && view.last_offset() >= known.first_loss) return;
  // After a loss, a leader's first batch may start among deleted records that another leader wrote.
  if (leader && first >= known.first_loss && first < deletable_below(tp) && view.last_offset() + 1 >= end(tp))
    known.batches.erase(known.batches.lower_bound(first), known.batches.end());
  if (first < end(tp)) {
    const auto it = known.batches.find(view.last_offset());
    if (it != known.batches.end() && matches(tp, it->second, as_text(bytes))) return;
    if (fits_compacted_gap(tp, view)) return;
    if (view.last_offset() >= known.first_loss && view.last_offset() < deletable_below(tp)) return;
    if (!leader && first < deletable_below(tp)) return;  // a stale tail that the leader's log start offset has passed
    return fail(fmt::format("{}: on broker {}, offset {} differs from the committed record (epoch {}, expected {})",
                            tp.text(), broker, first, view.leader_epoch(),
                            it == known.batches.end() ? -1 : it->second.view().leader_epoch()));
  }
  if (!leader) {
    return fail(fmt::format("{}: the high watermark of follower {} passes offset {}, which no leader committed",
                            tp.text(), broker, first));
  }
  if (first > std::max(end(tp), deletable_below(tp)) && !cleaner_removes_records(tp)) {
    return fail(
        fmt::format("{}: broker {} commits offset {}, leaving a gap after {}", tp.text(), broker, first, end(tp)));
  }
  if (tp.topic == kTopic) note_duplicates(tp, bytes);
  known.batches[view.last_offset()] = {std::string(as_text(bytes)), leads_in};
  known.ever_committed.emplace(view.last_offset(), as_text(bytes));
  size_ += static_cast<size_t>(view.count());
  exposes(tp, bytes);
}

void Committed::note_duplicates(const TopicPartition& tp, Bytes batch) {
  History& known = histories_[tp];
  each_record(batch, [&](const std::string&, Offset at, const std::string& value) {
    const auto [entry, is_new] = known.offset_of_value.try_emplace(value, at);
    // The earlier copy may have been given up or deleted since.
    const auto earlier = known.batches.lower_bound(std::exchange(entry->second, at));
    if (is_new || intact(tp) || earlier == known.batches.end() || earlier->first < deletable_below(tp)) return;
    if (earlier->second.bytes.contains(value)) known.has_duplicates = true;
  });
}

void Committed::exposes(const TopicPartition& tp, Bytes batch) {
  if (tp.topic != kTopic) return;
  each_record(batch,
              [&](const std::string&, Offset at, std::string value) { exposed_[tp].emplace(at, std::move(value)); });
}

void Committed::acknowledged(const TopicPartition& tp, Offset offset, const std::string& value) {
  if (!was_exposed(tp, offset, value))
    return fail(
        fmt::format("{}: {} is acknowledged at offset {}, where no leader committed it", tp.text(), value, offset));
  History& known = histories_[tp];
  const auto batch = known.batches.lower_bound(offset);
  if (batch != known.batches.end() && batch->second.bytes.contains(value))
    known.acknowledged_end = std::max(known.acknowledged_end, offset + 1);
}

void Committed::destroyed(const TopicPartition& tp, std::string_view batch) {
  const kafka::BatchView view(as_bytes(batch));
  histories_[tp].destroyed.emplace(view.last_offset(), view.leader_epoch());
}

void Committed::allow_deletion(const TopicPartition& tp, Offset offset) {
  deletable_below_[tp] = std::max(deletable_below(tp), offset);
}

void Committed::set_topic_id(std::optional<kafka::Uuid> id) {
  if (id == topic_id_ || !std::exchange(topic_id_, id)) return;
  ++topic_deletions_;
  std::erase_if(histories_, [](const auto& entry) { return entry.first.topic == kTopic; });
}

}  // namespace kz::sim
