// Fuzzes loading a corrupt partition directory, after a clean shutdown (files are trusted) or a crash (files are
// recovered). The log must always open and support reads and lookups. After recovery it must accept appends.
// Input: one byte of flags; four two-byte lengths for the offset index, time index, transaction index and producer
// snapshot; the contents of those files; then the segment.
#include "core/base/check.h"
#include "core/kafka/record/builder.h"
#include "storage/kafka/clean_shutdown.h"
#include "storage/kafka/log.h"
#include "storage/kafka/names.h"
#include "storage/kafka/recovery.h"
#include "tests/sim/lib/sim_disk.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz;

constexpr size_t kHead = 9;
constexpr int64_t kNow = 1'700'000'000'000;

std::shared_ptr<storage::Log> open_log(sim::SimDisk& disk, bool clean) {
  auto environment = std::make_shared<storage::LogEnvironment>();
  environment->fs = &disk;
  environment->on_failure = [](const std::string&) {};
  environment->schedule_after = [](int64_t, std::move_only_function<void()>) {};
  storage::LoadOptions options;
  options.clean_shutdown = clean;
  options.now_ms = kNow;
  auto state = storage::load_log(disk, "/d/t-0", {"t", 0}, options);
  KZ_ASSERT_MSG(state.has_value(), state.error().what);
  return std::make_shared<storage::Log>(std::move(*state), environment, options.config);
}

void search(storage::Log& log) {
  const Offset start = log.log_start_offset(), end = log.log_end_offset();
  for (const Offset at : {start, start + 1, start + (end - start) / 2, end - 1})
    (void)log.read(at, 4096, end, ReadLimit::kAtLeastOneBatch);
  (void)log.find_by_timestamp(kNow);
  (void)log.find_by_timestamp(0);
  (void)log.find_max_timestamp();
  (void)log.aborted_transactions(0, end);
  (void)log.producers();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < kHead) return 0;
  std::string rest(reinterpret_cast<const char*>(data) + kHead, size - kHead);
  sim::SimDisk disk(1);
  disk.put(std::string("/d/") + storage::kCleanShutdownName, rest);
  const std::string stem = "/d/t-0/00000000000000000000";
  const char* const suffixes[] = {".index", ".timeindex", ".txnindex", ".snapshot"};
  for (size_t i = 0; i < std::size(suffixes); ++i) {
    const size_t length = std::min<size_t>(rest.size(), data[1 + 2 * i] * size_t{256} + data[2 + 2 * i]);
    disk.put(stem + suffixes[i], rest.substr(0, length));
    rest.erase(0, length);
  }
  disk.put(stem + ".log", rest);
  disk.put(std::string("/d/t-0/") + storage::kManifestName, disk.contents(stem + ".snapshot"));
  (void)storage::RollMarker::parse(rest);
  (void)storage::read_clean_shutdown(disk, "/d");
  const bool clean = (data[0] & 1) != 0;
  const auto log = open_log(disk, clean);
  search(*log);
  if (clean) return 0;
  // Append to the recovered log. The next startup must find the same log end offset.
  kafka::BatchBuilder batch;
  batch.append(kNow, as_bytes("k"), as_bytes("v"));
  bool appended = false;
  log->append_as_leader(batch.finish(), INT32_MAX, AppendOrigin::kClient, 9, {{}, kNow},
                        [&](const AppendResult& r) { appended = r.has_value(); });
  const Offset end = log->log_end_offset();
  KZ_ASSERT(log->close().has_value());
  const auto again = open_log(disk, false);
  KZ_ASSERT(again->log_end_offset() == end);
  if (appended) search(*again);
  return 0;
}
