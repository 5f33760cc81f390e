#include "storage/kafka/refetched_set_aside.h"

#include <algorithm>

#include "core/kafka/record/batch.h"
#include "storage/read_chain.h"

namespace kz::storage {

void dismiss_refetched_set_aside(FileSystem& fs, Log& log, std::set<std::string>& compared) {
  const auto is_in_log = [&log](const BatchScan::Batch& saved) -> Status {
    KZ_TRY(const LogReadInfo found, log.read(saved.info.base_offset, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch));
    KZ_TRY(const Slice stored, read_chain(found.records));
    // The checksum covers nothing before the magic byte.
    const bool same =
        stored.size() == saved.bytes.size() &&
        std::ranges::equal(stored.bytes().subspan(kafka::kMagicPosition), saved.bytes.subspan(kafka::kMagicPosition));
    if (!same) return fail(Errc::kNotFound, "a set-aside batch");
    return {};
  };

  for (const std::string& path : log.committed_set_aside()) {
    const SetAsideName name = parse_set_aside_name(path.substr(path.rfind('/') + 1)).value();
    const bool has_offsets = log.high_watermark() >= name.end && log.gaps().empty();
    if (name.kind != SetAsideKind::kRecoveryTail || !has_offsets || !compared.insert(path).second) continue;
    if (for_each_saved_batch(fs, path, is_in_log) && dismiss_set_aside(fs, path))
      log.segments().logger().info("The log has all records of {} again, so they are no longer reported", path);
  }
}

}  // namespace kz::storage
