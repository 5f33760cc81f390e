#include "core/broker/partition_election/disk_evidence.h"

#include <algorithm>

#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::broker {
namespace {

std::set<std::string> stored_directory_ids(const std::optional<std::string>& stored) {
  const std::vector<std::string> ids = comma_list(stored.value_or(""));
  return {ids.begin(), ids.end()};
}

}  // namespace

bool has_lost_directory(const DiskEvidence& disks, const std::optional<std::string>& stored) {
  if (disks.has_offline_directory) return false;
  const std::set<std::string> earlier = stored_directory_ids(stored);
  if (earlier.empty()) return disks.has_new_directory;
  return std::ranges::any_of(earlier, [&](const auto& id) { return std::ranges::count(disks.directory_ids, id) == 0; });
}

std::string directory_ids_to_store(const DiskEvidence& disks, const std::optional<std::string>& stored) {
  std::set<std::string> ids(disks.directory_ids.begin(), disks.directory_ids.end());
  // An earlier id may belong to a directory whose id is unknown now.
  const bool lacks_an_id = ids.erase("") > 0;
  if (lacks_an_id || disks.has_offline_directory) ids.merge(stored_directory_ids(stored));
  return join(ids, ",");
}

}  // namespace kz::broker
