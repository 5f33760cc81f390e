// ZnodeWalk lists a subtree depth first, with sorted siblings. It requests many listings ahead, so that a tree takes
// about one round trip for each of its levels. Its memory does not grow with the znodes that it has returned.
// Not thread-safe. Between two calls of read_ahead(), one other thread may use it.
#pragma once
#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/admin/znodes.h"

namespace kz::admin {

class ZnodeWalk {
 public:
  static constexpr size_t kAheadMax = 20'000;

  // `ahead` limits the listings of one read_ahead(). With 1, a znode is listed only after all earlier ones were taken.
  ZnodeWalk(const std::string& root, bool watch, size_t ahead = kAheadMax)
      : watch_(watch), ahead_(std::max<size_t>(ahead, 1)), unlisted_(1, root) {}

  bool done() const { return unlisted_.empty(); }
  // Whether take() may be called. Otherwise call read_ahead() first. Requires !done().
  bool ready() const { return listed_.contains(unlisted_.back()); }
  // Returns ready().
  Task<bool> read_ahead(client::ZkClient& zookeeper);

  struct Listing {
    std::string path{};
    ZnodeResult<ZnodeChildren> children{};  // sorted
  };
  // Returns the next znode. After an error, the walk continues behind that znode.
  Listing take();

 private:
  std::deque<std::string> next_unrequested() const;

  const bool watch_;
  const size_t ahead_;
  std::vector<std::string> unlisted_;  // the last one is next
  std::unordered_map<std::string, ZnodeResult<ZnodeChildren>> listed_;
};

}  // namespace kz::admin
