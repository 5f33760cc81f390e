// The manifest lists the segments of a log, so that startup notices a missing file. The other files cannot prove such a
// loss: retention removes the first segments, compaction leaves gaps, and most segments have no transaction index.
//
// The manifest may omit a segment, but lists none that a crash can take away. A segment enters it when its name is
// durable, and leaves it durably before the broker deletes, replaces or truncates that segment. A missing or malformed
// manifest proves nothing.
//
// Format: "0\n<count>\n", then one "base_offset bytes aborted_transactions\n" per segment. The active one has 0 bytes.
// The name ends in .deleted, because Apache Kafka and earlier versions of kz remove such files at startup. The manifest
// therefore cannot outlive a change that they make to the log.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "storage/kafka/producer_snapshot.h"

namespace kz::storage {

inline constexpr const char* kManifestName = "kz-segments.deleted";

struct ManifestEntry {
  int64_t bytes = 0;
  int64_t aborted_transactions = 0;
  bool operator==(const ManifestEntry&) const = default;
};
using SegmentManifest = std::map<Offset, ManifestEntry>;  // by base offset

// Returns no entries if `text` is malformed.
SegmentManifest parse_manifest(std::string_view text);
// Lists `segments`. The entries of `stored` that lie in a proven gap stay, so that the next startup finds it again.
SegmentManifest manifest_of(const SegmentMap& segments, const std::vector<LogGap>& gaps, const SegmentManifest& stored);
// Replaces `stored`, the manifest of the log in `dir`, with `wanted`. On success, whatever `wanted` no longer claims is
// durably gone. Additions are left out if resources are exhausted, and are synced only if the log has `gaps`.
Status store_manifest(FileSystem& fs, const std::string& dir, SegmentManifest& stored, SegmentManifest wanted,
                      const std::vector<LogGap>& gaps);

}  // namespace kz::storage
