#include "core/log_state/cleaned_transactions.h"

#include <algorithm>

#include "core/kafka/record/control.h"

namespace kz::log_state {

CleanedTransactions::CleanedTransactions(std::vector<AbortedEntry> aborted) : aborted_(std::move(aborted)) {
  std::ranges::sort(aborted_, {}, &AbortedEntry::first_offset);
}

void CleanedTransactions::begin_up_to(Offset offset) {
  for (; next_ < aborted_.size() && aborted_[next_].first_offset <= offset; ++next_)
    ongoing_aborted_.try_emplace(aborted_[next_].producer_id, Ongoing{aborted_[next_]});
}

bool CleanedTransactions::on_data(const kafka::BatchView& batch) {
  begin_up_to(batch.last_offset());
  if (!batch.transactional()) return false;
  const auto aborted = ongoing_aborted_.find(batch.producer_id());
  if (aborted == ongoing_aborted_.end()) {
    ongoing_committed_.insert(batch.producer_id());
    return false;
  }
  aborted->second.seen = true;
  return true;
}

bool CleanedTransactions::on_marker(const kafka::BatchView& batch) {
  begin_up_to(batch.last_offset());
  kafka::RecordIterator records(batch, batch.body());
  kafka::RecordView record;
  if (!records.next(record)) return batch.count() == 0;  // emptied by an earlier pass
  switch (kafka::control_type(record).value_or(kafka::ControlType::kUnknown)) {
    case kafka::ControlType::kAbort: {
      const auto aborted = ongoing_aborted_.find(batch.producer_id());
      if (aborted == ongoing_aborted_.end()) return true;
      const Ongoing ended = aborted->second;
      ongoing_aborted_.erase(aborted);
      if (ended.seen) kept_.push_back(ended.entry);
      return !ended.seen;
    }
    case kafka::ControlType::kCommit:
      return ongoing_committed_.erase(batch.producer_id()) == 0;
    case kafka::ControlType::kUnknown:
      return false;
  }
  return false;
}

}  // namespace kz::log_state
