#include "cmd/zookeeper/common/zk_snapshot_tree.h"

#include <algorithm>

#include "cmd/cli/command.h"
#include "core/base/error_text.h"
#include "core/text/java_hash_order.h"
#include "core/text/utf8.h"
#include "storage/fs.h"
#include "storage/zk/snapshot.h"

namespace kz::cmd {
namespace {

std::u16string utf16(std::string_view text) {
  std::u16string out;
  each_utf16(text, [&out](char16_t c) { out += c; });
  return out;
}

std::string reason(const Error& error, const std::string& path) {
  switch (error.code) {
    case Errc::kTruncated:
      return "java.io.EOFException: " + path + " is truncated";
    case Errc::kNotFound:
      return "java.io.FileNotFoundException: " + path + " (No such file or directory)";
    default:
      return std::string("java.io.IOException: ") + path + ": " + error.what + " (" + error_text(error) + ")";
  }
}

}  // namespace

bool java_string_less(std::string_view a, std::string_view b) { return utf16(a) < utf16(b); }

Fallible<std::unique_ptr<SnapshotTree>> SnapshotTree::read(const std::string& path) {
  auto out = std::make_unique<SnapshotTree>();
  const Status read = storage::zk::read_snapshot(storage::posix_fs(), path, out->tree, out->sessions);
  // The checksum follows the nodes, so the tree is fully loaded even if it does not match. Show the tree anyway, to
  // help diagnose the corruption.
  if (!read && read.error().code != Errc::kChecksum) return failure(reason(read.error(), path));
  if (!read) hint(path + " is corrupt (checksum mismatch): a server would not load it, and this output may be wrong");
  zk::DataTree::Cursor cursor(out->tree);
  while (const zk::Node* node = cursor.next()) {
    if (const zk::Node* parent = out->tree.parent_of(*node)) out->children_[parent].push_back(node);
  }
  return out;
}

std::vector<const zk::Node*> SnapshotTree::children(const zk::Node& node) const {
  const auto it = children_.find(&node);
  if (it == children_.end()) return {};
  std::vector<uint32_t> hashes;
  for (const zk::Node* child : it->second) hashes.push_back(java_hash(child->name()));
  std::vector<const zk::Node*> out;
  for (const size_t i : java_hash_order(hashes, 8)) out.push_back(it->second[i]);
  return out;
}

std::vector<SnapshotTree::Subtree> SnapshotTree::subtrees(const zk::Node& start) const {
  std::vector<Subtree> all, todo{{&start}};
  while (!todo.empty()) {
    Subtree& one = all.emplace_back(todo.back());
    todo.pop_back();
    one.data_bytes = std::ssize(one.node->data());
    const auto below = children(*one.node);
    for (auto it = below.rbegin(); it != below.rend(); ++it) todo.push_back({*it, all.size() - 1, one.depth + 1});
  }
  for (size_t i = all.size() - 1; i > 0; --i) {
    all[all[i].parent].descendants += all[i].descendants + 1;
    all[all[i].parent].data_bytes += all[i].data_bytes;
  }
  return all;
}

std::vector<std::pair<SessionId, int32_t>> SnapshotTree::session_list() const {
  const std::vector<std::pair<SessionId, int32_t>> sorted(sessions.begin(), sessions.end());
  std::vector<uint32_t> hashes;
  for (const auto& [id, timeout] : sorted) {
    const auto bits = static_cast<uint64_t>(id);
    hashes.push_back(static_cast<uint32_t>(bits ^ bits >> 32));
  }
  std::vector<std::pair<SessionId, int32_t>> out;
  for (const size_t i : java_hash_order(hashes, 16)) out.push_back(sorted[i]);
  return out;
}

}  // namespace kz::cmd
