// Delta holds the outstanding changes: the effects of proposed but uncommitted transactions. It lets each write be
// validated against the earlier ones. A ChangeRecord is a node's state after its latest outstanding change.
// Source: ZooKeeperServer.ChangeRecord, outstandingChanges, PrepRequestProcessor @ 3.8.0.
// Owned by Prep; not thread-safe.
#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/zk/tree/tree.h"

namespace kz::zk {

struct ChangeRecord {
  Zxid zxid = 0;
  bool deleted = false;
  StatPersisted stat;
  int32_t child_count = 0;
  uint32_t digest = 0;
  // The node in the tree, which supplies the ACL and data unless an outstanding change replaced them. The pointer stays
  // valid as long as this record, because transactions are applied in order.
  const Node* node = nullptr;
  std::shared_ptr<const IndexedAcl> acl;  // null: use the node's ACL
  std::optional<NullableBytes> data;      // nullopt: use the node's data
};

class Delta {
 public:
  explicit Delta(DataTree& tree) : tree_(tree) {}

  // Returns the node's state after all outstanding changes, or nullopt if it will not exist.
  std::optional<ChangeRecord> get(std::string_view path) const;
  const IndexedAcl& acl_of(const ChangeRecord& record) const;
  int64_t data_size_of(const ChangeRecord& record) const;  // 0 for null
  // Stores a record and updates the digest. The caller sets the record's zxid.
  void put(std::string_view path, ChangeRecord record);
  void remove(std::string_view path, Zxid zxid);
  // Returns the tree digest after all outstanding changes.
  uint64_t digest() const { return order_.empty() ? tree_.digest() : digest_; }

  // For a multi: rollback() undoes all changes since begin().
  void begin(Zxid zxid);
  void rollback();
  void commit_group() { group_ = 0; }

  // Removes the changes up to `zxid`, which have been applied to the tree.
  void applied(Zxid zxid);
  bool empty() const { return order_.empty(); }
  size_t size() const { return order_.size(); }  // the number of changes, not of nodes
  bool has_changed(std::string_view path) const { return records_.contains(path); }
  // Returns the changed nodes that will be ephemeral nodes of `session`.
  std::vector<std::string> ephemerals_of(SessionId session) const;

 private:
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view s) const { return std::hash<std::string_view>{}(s); }
  };
  using Records = std::unordered_map<std::string, ChangeRecord, Hash, std::equal_to<>>;
  struct Undo {
    std::string path;
    std::optional<ChangeRecord> before;
  };
  void store(std::string_view path, ChangeRecord record, uint32_t old_digest);
  // Each record is in `by_owner_` from add_owner() until remove_owner(), and does not change in between.
  void add_owner(const Records::value_type& entry);
  void remove_owner(const Records::value_type& entry);

  DataTree& tree_;
  Records records_;
  // The ephemeral nodes among `records_`. Without it, the expiration of many sessions would take quadratic time.
  std::set<std::pair<SessionId, std::string_view>> by_owner_;
  std::deque<std::pair<Zxid, Records::value_type*>> order_;
  uint64_t digest_ = 0;
  Zxid group_ = 0;  // the zxid of the multi being prepared, or 0
  size_t group_start_ = 0;
  uint64_t group_digest_ = 0;
  std::vector<Undo> undo_;
};

}  // namespace kz::zk
