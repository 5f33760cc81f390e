// A model test of one log. Each seed runs random operations, of which any file operation may fail or be partial. The
// log then continues, restarts, is killed or loses power, and is compared with the model after every step.
// KZ_LOG_MODEL_SEEDS=FIRST-LAST runs other seeds.
#include <cstdio>
#include <cstdlib>
#include <set>

#include "core/base/planted_bugs.h"
#include "storage/kafka/cleaner_pass.h"
#include "tests/sim/lib/effort.h"
#include "tests/unit/storage/kafka/log_fixture.h"

using namespace kz;
using namespace kz::test;

namespace {

// A batch of one record.
struct ModelBatch {
  enum class Kind : uint8_t { kPlain, kIdempotent, kTransactional, kCommit, kAbort };
  Kind kind = Kind::kPlain;
  int64_t timestamp = 0;  // unique and ascending; also the value
  std::string key{};
  LeaderEpoch epoch = 0;
  int64_t producer = -1;
  int32_t sequence = -1;
  Offset obsolete_by = -1;  // the batch because of which compaction may have removed this one

  bool is_marker() const { return kind == Kind::kCommit || kind == Kind::kAbort; }
  Slice encode(Offset offset) const {
    const auto type = kind == Kind::kAbort ? kafka::ControlType::kAbort : kafka::ControlType::kCommit;
    if (is_marker()) return kafka::build_end_txn_marker(offset, timestamp, epoch, producer, 0, {type, 0});
    BatchBuilder builder({.base_offset = offset,
                          .leader_epoch = epoch,
                          .producer_id = producer,
                          .producer_epoch = static_cast<int16_t>(producer < 0 ? -1 : 0),
                          .base_sequence = sequence,
                          .transactional = kind == Kind::kTransactional});
    const std::string value(static_cast<size_t>(timestamp % 7 == 0 ? 300 : timestamp % 40), 'v');
    builder.append(timestamp, as_bytes(key), as_bytes(value));
    return builder.finish();
  }
};

struct ModelViolation {
  std::string what;
};

class LogModel {
 public:
  explicit LogModel(uint64_t seed) : f_(seed), rng_(seed ^ 0x5eed) {
    const bool stays_online = rng_.chance(0.7);
    f_.environment->shares_isr = [stays_online](const TopicPartition&) { return !stays_online; };
    f_.environment->background = f_.environment->job_pool = [this](std::move_only_function<void()> job) {
      disk_jobs_.push_back(std::move(job));
      return true;
    };
    f_.environment->checkpoint_log_starts = [this] {
      checkpointed_start_ = log_->log_start_offset();
      return Status{};
    };
    f_.disk.count_stats();
    f_.disk.open_files().set_limit(rng_.chance(0.5) ? 1 : 100);
    f_.disk.sync_all();
    draw_config();
    log_ = f_.create();
  }

  // Returns the violation and the steps that led to it, or an empty string.
  std::string run(int steps) {
    try {
      for (int i = 0; i < steps; ++i) step();
    } catch (const ModelViolation& violation) {
      return history_ + "\nviolation: " + violation.what;
    }
    return {};
  }

 private:
  using Kind = ModelBatch::Kind;

  static void expect(bool holds, const char* what, int64_t detail) {
    if (!holds) throw ModelViolation{fmt::format("{} ({})", what, detail)};
  }
  template <class... Args>
  void note(fmt::format_string<Args...> format, Args&&... args) {
    history_ += fmt::format(format, std::forward<Args>(args)...) + "; ";
  }

  void step() {
    static constexpr std::pair<int, void (LogModel::*)()> kOperations[] = {
        {22, &LogModel::produce},    {22, &LogModel::replicate},      {4, &LogModel::retry_last_batch},
        {5, &LogModel::flush},       {8, &LogModel::run_disk_job},    {5, &LogModel::checkpoint},
        {6, &LogModel::commit},      {5, &LogModel::truncate_tail},   {1, &LogModel::truncate_all},
        {2, &LogModel::delete_head}, {3, &LogModel::apply_retention}, {6, &LogModel::compact},
        {3, &LogModel::reconfigure}, {2, &LogModel::shut_down},       {6, &LogModel::crash}};
    history_ += fmt::format("\n[{}, {}) ", log_->log_start_offset(), log_->log_end_offset());
    auto choice = static_cast<int>(rng_.below(100));
    const auto* operation = kOperations;
    while ((choice -= operation->first) >= 0) ++operation;
    if (rng_.chance(0.25)) arm_fault(12);
    (this->*operation->second)();
    disarm_fault();
    if (log_->offline() || f_.disk.powered_off()) crash();
    compare();
  }

  // ---- Faults ----

  void arm_fault(int64_t operations) {
    const int64_t n = rng_.between(1, rng_.chance(0.5) ? 3 : rng_.chance(0.7) ? operations : 6 * operations);
    constexpr Errc kCodes[] = {Errc::kIo, Errc::kDiskFull, Errc::kDiskFull, Errc::kTooManyOpenFiles};
    const uint64_t kind = rng_.below(6);
    note("fault {} at {}", kind, n);
    if (kind < 4) f_.disk.fail_nth_operation(n, kCodes[kind]);
    if (kind == 4) f_.disk.cut_power_at(n);
    if (kind == 5) f_.disk.set_capacity(f_.disk.used_bytes());
  }
  void disarm_fault() {
    f_.disk.fail_nth_operation(0);
    f_.disk.cut_power_at(0);
    f_.disk.set_capacity(INT64_MAX);
  }

  void crash() { start_again(false); }

  void shut_down() {
    note("shut down");
    while (!disk_jobs_.empty()) run_disk_job();
    const bool clean = log_->close() && !log_->offline();
    if (clean) {
      durable_ = stored_;
      checkpoint();
    }
    start_again(clean);
  }

  void start_again(bool clean) {
    for (bool failed = log_->offline();; failed = true) {
      disarm_fault();
      failed = failed || f_.disk.powered_off();
      log_.reset();
      disk_jobs_.clear();
      f_.later.clear();
      if (rng_.chance(0.5)) {
        note("power loss");
        f_.disk.power_loss();
        stored_ = durable_;
      } else {
        note("kill");
        f_.disk.end();
        f_.disk.begin();
        // A new process cannot know which pages a failed sync has dropped. That takes a reboot.
        if (failed) f_.disk.sync_all();
      }
      const bool promised = batches_.lower_bound(stored_) != batches_.begin();
      if (!f_.disk.present(f_.dir)) expect(!promised && f_.disk.create_directories(f_.dir), "no directory", stored_);
      expect(f_.disk.sync_directory("/data").has_value(), "sync", 0);  // as LogManager does
      const bool faulty = rng_.chance(0.3);
      if (faulty) arm_fault(40);
      auto state = storage::load_log(
          f_.disk, f_.dir, f_.tp,
          {std::exchange(clean, false), checkpointed_start_, checkpointed_recovery_point_, f_.config, kTime});
      disarm_fault();
      expect(state || faulty, state ? "" : state.error().what, 0);
      if (!state || f_.disk.powered_off()) continue;
      log_ = std::make_shared<Log>(std::move(*state), f_.environment, f_.config);
      break;
    }
    const Offset end = log_->log_end_offset();
    expect(end <= end_ || log_->log_start_offset() == end, "the log has grown", end);
    const auto lost = batches_.lower_bound(std::max(end, start_max_));
    expect(lost == batches_.end() || lost->first >= stored_, "an acknowledged record is lost", end);
    forget_from(end);
    if (log_->log_start_offset() == end) batches_.clear();
    start_max_ = std::min(start_max_, end);
    if (batches_.empty()) start_max_ = end;
    stored_ = end_ = end;
    ++epoch_;
  }

  // ---- Operations ----

  // Starts an operation and runs the disk jobs that it needs. Older jobs stay queued, as on a busy disk.
  template <class T, class Start>
  T await(Start start) {
    std::optional<T> result;
    start([&](T value) { result.emplace(std::move(value)); });
    while (!result) {
      expect(!disk_jobs_.empty(), "an operation does not complete", 0);
      auto job = std::move(disk_jobs_.back());
      disk_jobs_.pop_back();
      job();
    }
    return std::move(*result);
  }

  void run_disk_job() {
    note("disk job");
    for (auto* jobs : {&disk_jobs_, &f_.later}) {
      if (jobs->empty()) continue;
      auto job = std::move(jobs->front());
      jobs->erase(jobs->begin());
      job();
    }
  }

  void draw_config() {
    constexpr int64_t kFlushMessages[] = {INT64_MAX, INT64_MAX, 1, 3};
    f_.config.segment_bytes = rng_.between(400, 900);
    f_.config.index_interval_bytes = rng_.between(1, 300);
    f_.config.flush_messages = kFlushMessages[rng_.below(4)];
    f_.config.preallocate = rng_.chance(0.2);
    f_.config.compact = rng_.chance(0.5);
    f_.config.del = !f_.config.compact || rng_.chance(0.3);
    f_.config.retention_bytes = rng_.between(500, 3000);
    may_be_preallocated_ = may_be_preallocated_ || f_.config.preallocate;
    note("compact={} flush.messages={} preallocate={}", f_.config.compact, f_.config.flush_messages,
         f_.config.preallocate);
  }
  void reconfigure() {
    draw_config();
    log_->set_config(f_.config);
  }

  // Returns the latest batch of a kind, unless the log start offset may have passed it.
  auto latest(Kind kind) const {
    const auto found = std::find_if(batches_.rbegin(), batches_.rend(), [&](auto& b) { return b.second.kind == kind; });
    return found == batches_.rend() || found->first < start_max_ ? nullptr : &*found;
  }
  // Returns the offset of the marker that ends the transaction of the batch at `offset`, or -1.
  Offset marker_of(Offset offset) const {
    for (auto it = batches_.upper_bound(offset); it != batches_.end(); ++it)
      if (it->second.producer == batches_.at(offset).producer) return it->first;
    return -1;
  }

  ModelBatch draw_batch() {
    if (rng_.chance(0.1)) ++epoch_;
    ModelBatch batch{.timestamp = ++clock_, .key = "k" + std::to_string(clock_), .epoch = epoch_};
    const auto* txn = latest(Kind::kTransactional);
    const bool open = txn != nullptr && marker_of(txn->first) < 0;
    const uint64_t choice = rng_.below(10);
    if (open && choice < 5) {
      batch.kind = rng_.chance(0.5) ? Kind::kAbort : Kind::kCommit;
      batch.producer = txn->second.producer;
    } else if (choice < 2) {
      batch.kind = Kind::kTransactional;
      batch.producer = clock_;
      batch.sequence = 0;
    } else if (choice >= 8) {
      const auto* previous = latest(Kind::kIdempotent);
      batch.kind = Kind::kIdempotent;
      batch.producer = previous != nullptr ? previous->second.producer : clock_;
      batch.sequence = previous != nullptr ? previous->second.sequence + 1 : 0;
    } else {
      batch.key = "k" + std::to_string(rng_.below(3));
    }
    return batch;
  }

  AppendResult append_as_leader(const ModelBatch& batch) {
    const auto origin = batch.is_marker() ? AppendOrigin::kCoordinator : AppendOrigin::kClient;
    return await<AppendResult>(
        [&](auto done) { log_->append_as_leader(batch.encode(0), epoch_, origin, 9, at(kTime), done); });
  }

  // Updates the model after an append of the batches that it already holds.
  void appended(const AppendResult& result) {
    expect(result || result.error().code == kafka::ErrorCode::kKafkaStorageError, "a valid batch is rejected", end_);
    if (result) acknowledged(end_);
    if (result || log_->offline() || f_.disk.powered_off()) return;  // after a restart, the batches may exist or not
    // A power failure may bring back whole batches of the failed write, like any that were never acknowledged.
    disarm_fault();
    if (log_->log_end_offset() < end_) std::ignore = log_->segments().view().segments.back()->file().sync();
    stored_ = log_->log_end_offset();
    forget_from(stored_);
  }
  void acknowledged(Offset end) {
    stored_ = std::max(stored_, end);
    durable_ = std::max(durable_, end - (f_.config.flush_messages - 1));
  }

  void produce() {
    const Offset offset = end_++;
    const ModelBatch& batch = batches_[offset] = draw_batch();
    note("produce kind {}", static_cast<int>(batch.kind));
    const AppendResult result = append_as_leader(batch);
    expect(!result || (result->first_offset == offset && !result->duplicate), "wrong offset of an append", offset);
    const bool flushes = f_.config.flush_messages != INT64_MAX;  // a failed flush does not undo the write
    expect(result || flushes || log_->offline() || log_->log_end_offset() == offset, "a failed append stays", offset);
    appended(result);
  }

  void retry_last_batch() {
    const auto* last = latest(Kind::kIdempotent);
    if (last == nullptr) return;
    note("retry {}", last->first);
    const AppendResult result = append_as_leader(last->second);
    if (!result && result.error().code == kafka::ErrorCode::kKafkaStorageError) return;
    expect(result && result->duplicate && result->first_offset == last->first, "a duplicate is missed", last->first);
    acknowledged(last->first + 1);
  }

  // The leader's log may be compacted, whatever the policy is now.
  void replicate() {
    std::string bytes;
    for (int64_t left = rng_.between(1, 5); left > 0; --left) {
      if (rng_.chance(0.2)) end_ += rng_.between(1, 3);
      const ModelBatch batch = draw_batch();
      note("replicate {} kind {}", end_, static_cast<int>(batch.kind));
      bytes += batch.encode(end_).text();
      batches_[end_++] = batch;
    }
    appended(await<AppendResult>(
        [&](auto done) { log_->append_as_follower(Slice::copy_of(as_bytes(bytes)), epoch_, at(kTime), done); }));
    if (!log_->offline() && !f_.disk.powered_off()) acknowledged(end_);  // by the next fetch, even after an error
  }

  void flush() {
    note("flush");
    if (log_->flush()) durable_ = stored_;
  }

  // As LogManager::write_checkpoints.
  void checkpoint() {
    note("checkpoint");
    const Offset recovery_point = log_->recovery_point();
    if (!log_->flusher().write_epochs(storage::DirectorySync::kDeferred)) return;
    checkpointed_recovery_point_ = recovery_point;
    checkpointed_start_ = log_->log_start_offset();
  }

  void commit() {
    log_->set_high_watermark(rng_.between(std::max(log_->high_watermark(), end_ - 2), end_));
    note("commit {}", log_->high_watermark());
  }

  void forget_from(Offset offset) {
    batches_.erase(batches_.lower_bound(offset), batches_.end());
    end_ = offset;
    stored_ = std::min(stored_, offset);
    durable_ = std::min(durable_, offset);
    // A batch that compaction has removed stays removed.
    std::erase_if(batches_, [&](auto& b) { return b.second.obsolete_by >= offset && !seen_.contains(b.first); });
    for (auto& [o, batch] : batches_)
      if (batch.obsolete_by >= offset) batch.obsolete_by = -1;
  }

  // Returns whether the truncation has succeeded. If it has taken the log offline, any part of it may have happened.
  template <class Start>
  bool truncated(Offset keep, Start start) {
    const bool done = await<Status>(start).has_value();
    if (done || log_->offline()) {
      stored_ = std::min(stored_, keep);
      durable_ = std::min(durable_, keep);
    }
    ++epoch_;
    return done;
  }

  void truncate_tail() {
    const Offset offset = std::max<Offset>(0, end_ - rng_.between(1, 8));
    note("truncate to {}", offset);
    const bool whole = offset < log_->segments().first_base();
    if (!truncated(whole ? 0 : offset, [&](auto done) { log_->truncate_to(offset, epoch_, done); })) return;
    // The log ends after its last batch if `offset` is in a gap.
    const Offset end = std::min(offset, log_->log_end_offset());
    expect(seen_.lower_bound(end) == seen_.lower_bound(offset), "the truncation has removed too much", end);
    forget_from(end);
    if (whole) batches_.clear();
    start_max_ = std::min(start_max_, end);
  }

  void truncate_all() {
    const Offset offset = end_ + rng_.between(0, 5);
    note("restart at {}", offset);
    if (!truncated(0, [&](auto done) { log_->truncate_fully_and_start_at(offset, epoch_, done); })) return;
    batches_.clear();
    start_max_ = stored_ = end_ = offset;
  }

  void delete_head() {
    const Offset offset = rng_.between(log_->log_start_offset(), log_->high_watermark());
    note("delete records before {}", offset);
    start_max_ = std::max(start_max_, offset);  // a crash may have lowered the log start offset
    expect(log_->set_log_start_offset(offset).has_value(), "DeleteRecords fails", offset);
  }

  void apply_retention() {
    note("retention");
    const bool done = await<Result<int>>([&](auto then) { log_->delete_old_segments(at(kTime), then); }).has_value();
    expect(log_->log_start_offset() <= log_->high_watermark(), "retention passes the high watermark", 0);
    start_max_ = std::max(start_max_, done ? log_->log_start_offset() : log_->high_watermark());
  }

  void compact() {
    const auto summary = log_->local().cleanable(0);
    if (!summary) return;
    const auto range = log_state::cleaning_range(*summary, std::nullopt, kTime);
    note("compact to {}", range.first_uncleanable);
    std::map<std::string, Offset> newest;
    for (auto it = batches_.rbegin(); it != batches_.rend(); ++it) {
      auto& [offset, batch] = *it;
      if (offset >= range.first_uncleanable || !seen_.contains(offset)) continue;
      if (const auto [later, added] = newest.emplace(batch.key, offset); !added) batch.obsolete_by = later->second;
      const Offset marker = batch.kind == Kind::kTransactional ? marker_of(offset) : -1;
      if (marker >= 0 && batches_.at(marker).kind == Kind::kAbort) batch.obsolete_by = offset;
    }
    storage::CleaningPass pass(f_.disk, log_, range, {.map_bytes = 4096, .io_bytes = 4096}, {1, 2}, kTime,
                               [](int64_t) { return true; });
    if (!pass.build_offset_map()) return;
    for (auto next = pass.next(); next && *next; next = pass.next()) {
      const auto swap = [&](auto done) {
        log_->replace_segments((*next)->old, (*next)->cleaned, (*next)->truncation_count, done);
      };
      if (!await<Status>(swap)) return;
    }
  }

  // ---- Invariants ----

  void compare() {
    const Offset start = log_->log_start_offset();
    expect(log_->log_end_offset() == end_, "wrong log end offset", log_->log_end_offset());
    expect(start <= start_max_, "the log start offset has advanced", start);
    expect(!log_->has_missing_segments(), "a segment counts as missing", start);
    read_everything();
    const auto aborted = log_->aborted_transactions(start, INT64_MAX);
    for (auto it = batches_.lower_bound(start); it != batches_.end(); ++it) {
      const auto& [offset, batch] = *it;
      if (offset < start_max_) continue;  // deleted, and perhaps back after a crash
      if (!seen_.contains(offset)) {
        expect(batch.obsolete_by >= 0, "a record is missing", offset);
        if (batch.kind == Kind::kPlain) durable_ = std::max(durable_, batch.obsolete_by + 1);
        continue;
      }
      expect(log_->epoch_for_offset(offset) == batch.epoch, "wrong leader epoch", offset);
      if (batch.kind != Kind::kTransactional) continue;
      const Offset marker = marker_of(offset);
      const bool listed = std::ranges::count(aborted, batch.producer, &AbortedTxn::producer_id) > 0;
      expect(listed == (marker >= 0 && batches_.at(marker).kind == Kind::kAbort), "wrong transaction index", offset);
      expect(log_->txn_state(batch.producer, 0).open == (marker < 0), "wrong transaction state", offset);
    }
    if (!seen_.empty()) look_up(*std::next(seen_.begin(), rng_.between(0, std::ssize(seen_) - 1)));
    for (const auto& segment : log_->segments().view().segments) {
      const std::string bytes = f_.disk.contents(segment->file().path());
      const auto size = static_cast<size_t>(segment->size());
      expect(may_be_preallocated_ ? bytes.find_first_not_of('\0', size) == std::string::npos : bytes.size() == size,
             "a failed write has left bytes in a segment", segment->base());
    }
  }

  void read_everything() {
    seen_.clear();
    for (Offset next = log_->log_start_offset(); next < end_;) {
      const auto read = log_->read(next, INT64_MAX, INT64_MAX, ReadLimit::kAtLeastOneBatch);
      expect(read.has_value(), "a read fails", next);
      const std::string bytes = bytes_of(read->records);
      if (bytes.empty()) break;
      kafka::BatchIterator it(as_bytes(bytes));
      while (const auto one = it.next()) {
        const BatchView batch(*one);
        expect(batch.crc_ok() && batch.base_offset() >= next, "a read returns an invalid batch", next);
        next = batch.last_offset() + 1;
        if (batch.count() == 0) continue;
        const auto known = batches_.find(batch.base_offset());
        expect(known != batches_.end() && known->second.timestamp == batch.max_timestamp(), "unknown batch", next - 1);
        seen_.insert(batch.base_offset());
      }
      expect(it.remaining() == 0, "a read returns a partial batch", next);
    }
  }

  // Uses the offset index and the time index.
  void look_up(Offset offset) {
    const auto read = log_->read(offset, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch);
    expect(read && base_offsets(read->records) == std::vector{offset}, "wrong offset lookup", offset);
    const auto found = log_->find_by_timestamp(batches_.at(offset).timestamp);
    expect(found && found->offset == offset, "wrong timestamp lookup", offset);
  }

  LogFixture f_;
  Rng rng_;
  std::vector<std::move_only_function<void()>> disk_jobs_;
  std::shared_ptr<Log> log_;
  std::string history_;

  std::map<Offset, ModelBatch> batches_;  // also those below the log start offset, which a crash may lower again
  std::set<Offset> seen_;                 // the offsets that the latest comparison has read
  Offset start_max_ = 0;                  // the log may have deleted the records below this offset
  Offset end_ = 0;
  Offset stored_ = 0;   // the records below this offset must survive a kill
  Offset durable_ = 0;  // and these a power failure
  Offset checkpointed_start_ = 0;
  Offset checkpointed_recovery_point_ = 0;
  LeaderEpoch epoch_ = 0;
  int64_t clock_ = kTime;
  bool may_be_preallocated_ = false;
};

constexpr int kModelSteps = 80;

}  // namespace

TEST_CASE("log model: random operations, faults and crashes lose nothing that was promised") {
  unsigned long long first = 1;
  unsigned long long last = sim::seeds(150);
  if (const char* range = std::getenv("KZ_LOG_MODEL_SEEDS"))
    REQUIRE(std::sscanf(range, "%llu-%llu", &first, &last) == 2);
  for (uint64_t seed = first; seed <= last; ++seed) {
    const std::string violation = LogModel(seed).run(kModelSteps);
    CHECK_MESSAGE(violation.empty(), violation, " in seed ", seed);
  }
}

#if KZ_PLANTED_BUGS
TEST_CASE("log model: the planted bugs are found") {
  for (const auto bug :
       {&PlantedBugs::keep_torn_batch, &PlantedBugs::follower_skips_flush, &PlantedBugs::judge_gaps_by_policy}) {
    PlantedBugs bugs;
    bugs.*bug = true;
    const ScopedPlantedBugs planted(bugs);
    uint64_t seed = 1;
    while (seed <= 150 && LogModel(seed).run(kModelSteps).empty()) ++seed;
    CHECK(seed <= 150);
  }
}
#endif
