#include "cmd/server/zookeeper/zookeeper_commit.h"

#include <algorithm>
#include <chrono>
#include <cstring>

#include "core/base/error_text.h"
#include "storage/file_error.h"

namespace kz::server {
namespace {

constexpr Duration kDescriptorRetry = ms(100);  // when the process is out of file descriptors

}  // namespace

GroupCommit::GroupCommit(net::Reactor& reactor, storage::zk::DataDir& data_dir, const zk::ZooConfig& config,
                         zk::Metrics& metrics, std::function<void(Zxid)> on_durable,
                         std::function<void(const std::string&)> on_failed)
    : reactor_(reactor),
      data_dir_(data_dir),
      metrics_(metrics),
      on_durable_(std::move(on_durable)),
      on_failed_(std::move(on_failed)),
      policy_(config),
      warning_threshold_(ms(config.fsync_warning_threshold_ms)),
      sync_thread_("kz-zk-sync", 1) {}

GroupCommit::~GroupCommit() { lifetime_.end(); }

void GroupCommit::append(storage::zk::LogRecord record) {
  pending_.push_back(std::move(record));
  pending_since_.push_back(reactor_.now().mono);
  metrics_.add(zk::Counter::kSyncProcessorRequestQueued);
  schedule();
}

// Posts the flush, so that the batch includes the requests of all connections that are readable now.
void GroupCommit::schedule() {
  if (scheduled_ || in_flight_ || stopped_ || pending_.empty()) return;
  const TimePoint due = policy_.due(pending_.size(), pending_since_.back(), last_flush_);
  if (due > reactor_.now().mono) {
    // Keep an existing timer even if it is too early; that is cheaper than canceling it for each record.
    if (flush_timer_ != 0) return;
    flush_timer_ = reactor_.at(due, lifetime_.guard([this] {
      flush_timer_ = 0;
      schedule();
    }));
    return;
  }
  scheduled_ = true;
  reactor_.post(lifetime_.guard([this] {
    scheduled_ = false;
    flush();
  }));
}

size_t GroupCommit::take_batch() {
  KZ_ASSERT_MSG(writing_.empty() && written_ == 0, "the previous batch is complete");
  KZ_ASSERT(pending_.size() == pending_since_.size());
  const size_t roll_at = std::exchange(roll_at_, kNoRoll);
  if (pending_.size() <= policy_.batch_max()) {
    writing_.swap(pending_);
    writing_since_.swap(pending_since_);
    return roll_at;
  }
  const auto take = [n = static_cast<std::ptrdiff_t>(policy_.batch_max())](auto& from, auto& to) {
    std::move(from.begin(), from.begin() + n, std::back_inserter(to));
    from.erase(from.begin(), from.begin() + n);
  };
  take(pending_, writing_);
  take(pending_since_, writing_since_);
  if (roll_at == kNoRoll || roll_at < writing_.size()) return roll_at;
  roll_at_ = roll_at - writing_.size();
  return kNoRoll;
}

void GroupCommit::flush() {
  if (in_flight_ || stopped_ || pending_.empty()) return;
  const size_t roll_at = take_batch();
  flush_started_ = reactor_.now().mono;
  for (const TimePoint since : writing_since_) {
    metrics_.add(zk::Percentile::kSyncProcessorQueueTimeMs, (flush_started_ - since).count() / 1'000'000);
  }
  metrics_.add(zk::Basic::kSyncProcessorBatchSize, std::ssize(writing_));
  metrics_.add(zk::Basic::kSyncProcessorQueueSize, std::ssize(pending_));
  write_on_thread(roll_at, writing_.back().zxid);
}

void GroupCommit::write_on_thread(size_t roll_at, Zxid last) {
  in_flight_ = true;
  const bool taken = sync_thread_.run([this, roll_at] { return write(writing_, roll_at); }, reactor_,
                                      lifetime_.guard([this, roll_at, last](const WriteResult& outcome) {
                                        in_flight_ = false;
                                        finished(outcome, roll_at, last);
                                      }));
  KZ_ASSERT(taken);  // one batch at a time
}

GroupCommit::WriteResult GroupCommit::write(const Batch& batch, size_t roll_at) {
  using Clock = std::chrono::steady_clock;
  auto& log = data_dir_.log();
  const std::span<const storage::zk::LogRecord> all(batch);
  const size_t first = std::min(roll_at, all.size());
  WriteResult outcome;
  const auto write_up_to = [&](size_t end) {
    if (written_ < end) outcome.status = log.append(all.subspan(written_, end - written_));
    if (outcome.status) written_ = std::max(written_, end);
  };
  write_up_to(first);
  if (outcome.status && written_ < all.size()) {
    if (roll_at != kNoRoll) log.roll();
    write_up_to(all.size());
  }
  const auto start = Clock::now();
  if (outcome.status) outcome.status = log.sync();
  outcome.took = Clock::now() - start;
  return outcome;
}

void GroupCommit::count(const WriteResult& outcome) {
  metrics_.add(zk::Basic::kFsyncTime, outcome.took.count() / 1'000'000);
  const TimePoint now = reactor_.now().mono;
  metrics_.add(zk::Percentile::kSyncProcessorQueueFlushTimeMs, (now - flush_started_).count() / 1'000'000);
  for (const TimePoint since : writing_since_) {
    metrics_.add(zk::Percentile::kSyncProcessorQueueAndFlushTimeMs, (now - since).count() / 1'000'000);
  }
  writing_since_.clear();
}

void GroupCommit::finished(const WriteResult& outcome, size_t roll_at, Zxid last) {
  KZ_ASSERT(!writing_.empty() && writing_.back().zxid == last);
  if (!outcome.status && outcome.status.error().code == Errc::kTooManyOpenFiles && !stopped_) {
    logger_.warn("Cannot write the transaction log in {}, will retry: {}", data_dir_.log_dir(),
                 error_text(outcome.status.error()));
    in_flight_ = true;
    retry_timer_ = reactor_.after(kDescriptorRetry, lifetime_.guard([this, roll_at, last] {
      retry_timer_ = 0;
      write_on_thread(roll_at, last);
    }));
    return;
  }

  writing_.clear();
  written_ = 0;
  count(outcome);
  last_flush_ = reactor_.now().mono;

  if (outcome.took > warning_threshold_) {
    ++slow_syncs_;
    logger_.warn(
        "fsync-ing the write ahead log in SyncThread took {}ms which will adversely effect operation latency. "
        "File size is {} bytes. See the ZooKeeper troubleshooting guide",
        outcome.took.count() / 1'000'000, data_dir_.log().file_bytes());
  }

  if (stopped_) return;
  if (!outcome.status) {
    stopped_ = true;
    on_failed_(
        storage::explain("cannot write the transaction log in " + data_dir_.log_dir(), outcome.status.error()).text());
    return;
  }
  on_durable_(last);
  schedule();  // the records queued in the meantime form the next batch
}

void GroupCommit::stop() {
  reactor_.cancel(std::exchange(flush_timer_, 0));
  reactor_.cancel(std::exchange(retry_timer_, 0));
  if (stopped_ && !in_flight_ && pending_.empty()) return;
  sync_thread_.drain();
  in_flight_ = false;
  const bool failed = std::exchange(stopped_, true);
  if (failed) return;
  Status status;
  if (written_ < writing_.size()) status = write(writing_, kNoRoll).status;  // a batch awaiting retry
  written_ = 0;
  if (status && !pending_.empty()) status = write(pending_, std::exchange(roll_at_, kNoRoll)).status;
  pending_.clear();
  if (status) status = data_dir_.log().close();
  if (!status)
    logger_.error("Cannot close the transaction log in {}: {}", data_dir_.log_dir(), error_text(status.error()));
}

}  // namespace kz::server
