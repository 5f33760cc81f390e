// A LogManager and LogCleaner on a SimDisk, with a model of the records written.
#pragma once
#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/kafka/cleaner.h"
#include "tests/unit/storage/kafka/log_fixture.h"
#include "tests/unit/storage/watched_fs.h"

namespace kz::test {

inline const TopicPartition kCompacted{"t", 0};

struct Stored {
  std::string key;
  std::string value;
  bool tombstone = false;
  int64_t timestamp = 0;
  friend bool operator==(const Stored&, const Stored&) = default;
};
using Contents = std::map<Offset, Stored>;

// The disk survives crash(), so start() can recover from it.
struct CleanerFixture {
  explicit CleanerFixture(uint64_t seed = 1, bool with_threads = false) : disk(seed), threads(with_threads) {
    config.compact = true;
    config.del = false;
    config.segment_bytes = 600;
    config.min_cleanable_dirty_ratio = 0;
    config.delete_retention_ms = 1000;
    options.io_buffer_bytes = 1;  // the minimum buffer size
  }

  void start() {
    storage::LogManagerOptions manager;
    manager.dirs = dirs;
    manager.defaults = config;
    manager.wall_ms = [this] { return wall.load(); };
    manager.background = threads;
    logs = std::make_unique<storage::LogManager>(*fs, manager);
    logs->on_directory_failed = [this](const std::string&, const std::string& why) { failures.push_back(why); };
    REQUIRE(logs->open());
    REQUIRE(logs->load());
    cleaner = std::make_shared<storage::LogCleaner>(*fs, *logs, options, 7, threads);
    cleaner->load();
    REQUIRE(logs->get_or_create(kCompacted, config, {}, true));
    log = logs->find_log(kCompacted);
    log->set_high_watermark(log->log_end_offset());
  }
  void crash() {
    log.reset();
    cleaner.reset();
    logs.reset();
    disk.end();
    disk.begin();
  }

  // Writes batches of two records. Keys cycle through k0 to k6; values identify the batch.
  void write(int batches) {
    for (int i = 0; i < batches; ++i, ++written) {
      kafka::BatchBuilder b({.producer_id = 5, .producer_epoch = 0, .base_sequence = 2 * written});
      for (int r = 0; r < 2; ++r) {
        const Stored record{"k" + std::to_string((2 * written + r) % 7), "v" + std::to_string(written), false,
                            kTime + written};
        b.append(record.timestamp, as_bytes(record.key), as_bytes(record.value));
        all[log->log_end_offset() + r] = record;
      }
      REQUIRE(append(*log, b.finish()));
    }
    log->set_high_watermark(log->log_end_offset());
  }

  Contents contents() const {
    Contents out;
    for (Offset next = log->log_start_offset(); next < log->log_end_offset();) {
      const auto read = log->read(next, 100, INT64_MAX, ReadLimit::kAtLeastOneBatch);
      REQUIRE(read);
      const std::string bytes = bytes_of(read->records);
      REQUIRE(!bytes.empty());
      kafka::BatchIterator batches(as_bytes(bytes));
      while (const auto bytes_of_one = batches.next()) {
        const BatchView batch(*bytes_of_one);
        REQUIRE(batch.crc_ok());
        REQUIRE(batch.last_offset() >= next);
        next = batch.last_offset() + 1;
        kafka::RecordIterator records(batch, batch.body());
        kafka::RecordView r;
        while (records.next(r))
          out[r.offset] = {std::string(as_text(r.key)), std::string(as_text(r.value)), !r.has_value, r.timestamp};
      }
    }
    return out;
  }
  // The records of `all` that remain after compaction up to `end`.
  Contents compacted(Offset end) const {
    std::map<std::string, Offset> last;
    for (const auto& [offset, record] : all)
      if (offset < end) last[record.key] = offset;
    Contents out;
    for (const auto& [offset, record] : all)
      if (offset >= end || last[record.key] == offset) out.emplace(offset, record);
    return out;
  }
  // Copies the rest of the log to its future replica, and tries to complete the move.
  Result<bool> complete_move() const {
    const AsyncResult<Result<bool>> moved;
    logs->complete_move(kCompacted, INT64_MAX, moved.take());
    return moved.get();
  }
  Offset active_base() const { return log->segments().view().segments.back()->base(); }
  std::string checkpoint() const { return disk.contents("/a/cleaner-offset-checkpoint"); }
  std::string entry(Offset offset) const { return "0\n1\nt 0 " + std::to_string(offset) + "\n"; }

  sim::SimDisk disk;
  WatchedFs watched{disk};  // a test that needs its hooks points `fs` at it
  storage::FileSystem* fs = &disk;
  const bool threads;
  std::atomic<int64_t> wall{kTime};
  std::vector<std::string> dirs{"/a"};
  LogConfig config;
  storage::CleanerOptions options;
  std::vector<std::string> failures;
  std::unique_ptr<storage::LogManager> logs;
  std::shared_ptr<storage::LogCleaner> cleaner;
  std::shared_ptr<Log> log;
  int written = 0;
  Contents all;
};

}  // namespace kz::test
