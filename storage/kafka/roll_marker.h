// A roll marker records the size of a segment that is no longer active and may not be durable yet.
//
// A power failure can lose whole batches at the end of such a segment and keep the next segment. The offsets do not
// prove that loss, because compaction leaves gaps too, and a follower copies them. The marker does: it is created
// before the next segment, and removed when its segment has been synced. A segment without a marker is taken as it is,
// which is what Apache Kafka does with every segment.
//
// The marker is an empty file, so that it needs no sync of its own: file systems journal the changes of a directory in
// order. Its name is
//   <base offset, 20 digits> "." <size in bytes> ".unsynced.deleted"
// Apache Kafka and earlier versions of kz remove all *.deleted files at startup. A marker therefore cannot outlive a
// change that they make to its segment.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "storage/fs.h"

namespace kz::storage {

struct RollMarker {
  Offset base = 0;
  int64_t bytes = 0;

  // Returns nullopt if `name` is not the name of a marker.
  static std::optional<RollMarker> parse(std::string_view name);
  // `dir` is the partition's directory. Neither function syncs it.
  Status create(FileSystem& fs, const std::string& dir) const;
  Status remove(FileSystem& fs, const std::string& dir) const;  // succeeds if there is no such file
};

}  // namespace kz::storage
