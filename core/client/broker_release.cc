#include "core/client/broker_release.h"

#include <algorithm>
#include <iterator>

namespace kz::client {
namespace {

struct Mark {
  const char* release;
  int16_t api_key;
  int16_t version;  // introduced in that release
};
// Newest first, using APIs that every broker serves. Source: validVersions in the schemas at 2.7.1, 2.8.2, ... 4.4.0.
constexpr Mark kMarks[] = {
    {"4.4", 42, 3},  // DeleteGroups
    {"4.3", 35, 5},  // DescribeLogDirs
    {"4.2", 9, 10},  // OffsetFetch
    {"4.1", 1, 18},  // Fetch
    {"4.0", 3, 13},  // Metadata
    {"3.9", 1, 17},  // Fetch
    {"3.8", 10, 5},  // FindCoordinator
    {"3.7", 0, 10},  // Produce
    {"3.6", 24, 4},  // AddPartitionsToTxn
    {"3.5", 1, 15},  // Fetch
    {"3.4", 5, 4},   // StopReplica; ZooKeeper mode only
    {"3.3", 35, 4},  // DescribeLogDirs
    {"3.2", 11, 9},  // JoinGroup
    {"3.1", 1, 13},  // Fetch
    {"3.0", 10, 4},  // FindCoordinator
    {"2.8", 60, 0},  // DescribeCluster
    {"2.7", 51, 0},  // AlterUserScramCredentials
};

}  // namespace

std::string broker_release(const std::function<int16_t(int16_t)>& newest) {
  const auto mark =
      std::find_if(std::begin(kMarks), std::end(kMarks), [&](const Mark& m) { return newest(m.api_key) >= m.version; });
  return mark == std::end(kMarks) ? "2.6 or older" : mark->release;
}

}  // namespace kz::client
