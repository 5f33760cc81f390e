// Loads a snapshot for the offline tools. Children and sessions are listed in Java's hash order, so that the output
// matches Apache's line by line.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/failure.h"
#include "core/zk/tree/snapshot_codec.h"
#include "core/zk/tree/tree.h"

namespace kz::cmd {

// Compares by UTF-16 code units, like String.compareTo() < 0.
bool java_string_less(std::string_view a, std::string_view b);

class SnapshotTree {
 public:
  // The error is the text of the exception that Apache's tool would throw.
  static Fallible<std::unique_ptr<SnapshotTree>> read(const std::string& path);

  zk::DataTree tree;
  zk::SessionTimeouts sessions;
  const zk::Node& root() const { return *tree.find("/"); }
  struct Subtree {
    const zk::Node* node = nullptr;
    size_t parent = 0;  // an index into the same list
    int32_t depth = 0;
    int64_t descendants = 0, data_bytes = 0;
  };
  // Lists the subtree of `start` and all below it, in depth-first order. A path can have many thousands of components,
  // so no tool may recurse.
  std::vector<Subtree> subtrees(const zk::Node& start) const;
  std::vector<std::pair<SessionId, int32_t>> session_list() const;

 private:
  std::vector<const zk::Node*> children(const zk::Node& node) const;

  std::unordered_map<const zk::Node*, std::vector<const zk::Node*>> children_;  // in snapshot order
};

}  // namespace kz::cmd
