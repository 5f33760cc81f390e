// Tracks acknowledged offset commits and checks that committed offsets never move backward. Generations order an
// OffsetFetch after an OffsetCommit: a deposed coordinator may still return stale offsets, but it cannot start a new
// generation. Single-threaded.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "core/base/ids.h"

namespace kz::sim {

class GroupOffsets {
 public:
  // Records that an OffsetCommit was sent.
  void sent(const std::string& group, Offset offset);
  // Records an acknowledged commit. `where` gives the broker, client and time for failure messages.
  void acknowledged(const std::string& group, int32_t generation, Offset offset, std::string where);

  // The highest offset acknowledged before a given generation.
  struct Known {
    Offset offset = -1;  // -1 if there is none
    int32_t generation = -1;
    std::string where;
  };
  Known before(const std::string& group, int32_t generation) const;
  // Checks the result of an OffsetFetch that was sent after `known` was acknowledged. Returns the violation, if any.
  std::optional<std::string> check(const std::string& group, const Known& known, Offset fetched) const;

  size_t acknowledged() const { return acknowledged_; }  // the number of commits

 private:
  struct Group {
    std::map<int32_t, Known> known;  // the highest offset, by generation
    Offset sent = -1;                // the highest offset sent
  };
  std::map<std::string, Group> groups_;
  size_t acknowledged_ = 0;
};

}  // namespace kz::sim
