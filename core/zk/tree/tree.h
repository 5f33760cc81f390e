// DataTree holds the znodes, their ACLs, and the indexes of ephemeral, container and TTL nodes. It updates the tree
// digest (3.6+) incrementally. Transactions are idempotent, so replaying the log over a fuzzy snapshot gives the
// correct tree.
// Source: DataTree, ReferenceCountedACLCache, DigestCalculator @ 3.8.0. Owned by a Database; not thread-safe.
#pragma once
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/zk/protocol/proto.h"
#include "core/zk/protocol/txn.h"
#include "core/zk/tree/acl_cache.h"
#include "core/zk/tree/node.h"
#include "core/zk/tree/node_pool.h"
#include "core/zk/tree/quota.h"

namespace kz::zk {

// The settings digest.enabled, extendedTypesEnabled, emulate353TTLNodes and serializeLastProcessedZxid.enabled.
struct TreeOptions {
  bool digest_enabled = true;
  bool extended_types = false;
  bool emulate_353_ttl = false;
  bool serialize_last_zxid = true;
};

// The node type encoded in ephemeralOwner (Apache's EphemeralType).
enum class OwnerKind : uint8_t { kPlain, kSession, kContainer, kTtl };
inline constexpr int64_t kContainerOwner = INT64_MIN;
inline constexpr int64_t kTtlMaxMs = 0xffffffffff;  // 40 bits
OwnerKind owner_kind(int64_t ephemeral_owner, const TreeOptions& options);
int64_t ttl_owner(int64_t ttl_ms);  // 0xff00 in the top 16 bits, reserved 8 bits 0, the TTL below
int64_t ttl_of(int64_t ephemeral_owner, const TreeOptions& options);

// Receives the changes of a transaction in the order in which Apache fires watches. During a call the node is in the
// tree, even if it is being deleted.
class TreeEvents {
 public:
  virtual ~TreeEvents() = default;
  virtual void on_created(std::string_view path) = 0;  // implies a change of the parent's children
  virtual void on_deleted(std::string_view path) = 0;  // implies a change of the parent's children
  virtual void on_data_changed(std::string_view path) = 0;
};

// The outcome of a transaction, from which the response is built.
struct TxnResult {
  int64_t client_id = 0;
  int32_t cxid = 0;
  Zxid zxid = 0;
  OpCode type = OpCode::kError;
  KeeperCode err = KeeperCode::kOk;
  std::string path;
  Stat stat;                     // create*, setData, setACL, reconfig
  std::vector<TxnResult> multi;  // one per op
};

// Returns the CRC-32 of a node's path ("" for the root), data and 60-byte stat, or 0 for nodes under /zookeeper/.
uint32_t node_digest(std::string_view path, const Bytes* data, const StatPersisted& stat);
// Returns the bits of a node's digest that flip when only its stat changes. It needs no pass over the data, which a
// multi would otherwise make for each child that it creates or deletes.
uint32_t digest_change(std::string_view path, const StatPersisted& from, const StatPersisted& to);

class DataTree {
 public:
  explicit DataTree(TreeOptions options = {});  // creates "", /zookeeper, /zookeeper/quota, /zookeeper/config
  ~DataTree();
  DataTree(const DataTree&) = delete;
  DataTree& operator=(const DataTree&) = delete;

  const TreeOptions& options() const { return options_; }

  // ---- reading ----
  Node* find(std::string_view path) const;  // "/" and "" are the root; null when absent
  std::string path_of(const Node& node) const;
  Node* parent_of(const Node& node) const { return pool_.at(node.parent); }  // null for the root
  Children children_of(const Node& node) const { return {pool_, node}; }
  Stat stat_of(const Node& node) const;                // as clients see it
  StatPersisted persisted_of(const Node& node) const;  // as stored in snapshots
  const IndexedAcl& acl_of(const Node& node) const { return acls_.get(node.acl); }
  size_t node_count() const { return count_; }
  int64_t data_bytes() const { return data_bytes_; }  // paths and data, as approximate_data_size
  size_t ephemeral_count() const;
  uint64_t digest() const { return digest_; }
  Zxid last_zxid() const { return last_zxid_; }
  void set_last_zxid(Zxid zxid) { last_zxid_ = zxid; }
  // Returns true if the tree is exactly the state at last_zxid(). False after loading a fuzzy snapshot, until replay
  // catches up.
  bool exact() const { return exact_; }
  void set_exact(bool exact) { exact_ = exact; }
  std::vector<std::string> ephemerals_of(SessionId session) const;  // sorted
  std::vector<SessionId> sessions_with_ephemerals() const;          // sorted
  int64_t descendants(const Node& node) const;
  const AclCache& acls() const { return acls_; }
  // The deepest path with a quota that covers `path`; empty when none.
  std::string_view quota_root(std::string_view path) const { return quotas_.empty() ? "" : quotas_.find(path); }
  // Calls fn(path) for every path with a quota.
  template <class F>
  void for_each_quota(F&& fn) const {
    quotas_.for_each(std::forward<F>(fn));
  }
  // Returns up to `limit` sorted paths to delete: empty containers that have had children or were never used for too
  // long, and empty expired TTL nodes (ContainerManager).
  std::vector<std::string> container_candidates(int64_t wall_ms, int64_t max_never_used_ms, size_t limit) const;

  // ---- writing ----
  // Applies a transaction and raises last_zxid() to its zxid. Errors such as NodeExists are normal during replay.
  TxnResult apply(const TxnHeader& header, const TxnBody& body, TreeEvents* events = nullptr);
  // Changes a node's data without changing its stat or the digest. Used for quota statistics.
  void set_data_unversioned(Node& node, std::string_view data);
  // Sets the data and stat of /zookeeper/config. Each server does this locally, outside any transaction.
  void set_config(std::string_view text, int64_t version, int64_t wall_ms);

  // ---- snapshots ----
  void clear();  // removes all nodes including the root, before a snapshot is loaded
  Status load_acl(int64_t index, AclList acl) { return acls_.load(index, std::move(acl)); }
  // Adds a node from a snapshot. Fails with kCorrupt if its parent has not been loaded. The ACL table precedes the
  // nodes, so it lacks the ACLs that first appeared while they were written. Replaying the create or setACL restores
  // such an ACL. Until then the node has world:nobody without permissions, and only a superuser can access it.
  Status load_node(std::string_view path, const Bytes* data, int64_t acl, const StatPersisted& stat);
  Status finish_load();  // kCorrupt without a root; adds the special nodes that old snapshots lack
  // Returns the nodes whose ACL was not in a snapshot and has not been set since, parents first.
  std::vector<std::string> paths_without_acl() const;

  // Iterates over the nodes that exist at construction, parents first. The tree may change between calls.
  class Cursor {
   public:
    // With `on_early`, each node is visited exactly once, in its state at construction: a node that is about to change
    // or to be deleted is passed to `on_early`, after its ancestors, and next() then skips it.
    using Visit = std::function<void(const Node&)>;
    explicit Cursor(DataTree& tree, Visit on_early = {});
    ~Cursor();
    Cursor(const Cursor&) = delete;
    Cursor& operator=(const Cursor&) = delete;
    Node* next();  // null at the end

   private:
    friend class DataTree;
    bool mark_visited(const Node& node);  // returns false if it was marked already
    void visit_early(const Node& node);

    DataTree& tree_;
    Node* next_;
    Node* last_;  // the last one to visit
    Visit on_early_;
    std::vector<bool> visited_;  // by NodeRef; includes the nodes that were created later. Only with on_early_.
  };

  // For tests: recompute the digest from scratch, and compare all persisted state.
  uint64_t recompute_digest() const;
  bool equals(const DataTree& other, std::string* difference = nullptr) const;

 private:
  friend class Cursor;
  using NodeSet = boost::unordered_flat_set<Node*>;

  TxnResult apply_one(const TxnHeader& header, int32_t type, const TxnBody& body, TreeEvents* events);
  void apply_multi(const TxnHeader& header, const MultiTxn& multi, TreeEvents* events, TxnResult& result);
  KeeperCode create(const TxnHeader& header, std::string_view path, const NullableBytes& data, const AclList& acl,
                    int64_t owner, int32_t parent_cversion, TreeEvents* events, TxnResult& result);
  KeeperCode remove(std::string_view path, Zxid zxid, TreeEvents* events);
  void kill_session(const TxnHeader& header, const TxnBody& body, TreeEvents* events);
  Node* add_node(Node* parent, std::string_view name, const Bytes* data);
  void before_change(const Node& node);  // call before changing what a snapshot stores of a node
  void unlink_and_free(Node* node);
  void set_acl(Node& node, const AclList& acl);
  void track_owner(Node* node, bool add);
  void quota_changed(std::string_view path, int64_t bytes_diff, int64_t count_diff);
  void recount_quota(std::string_view root);
  void redigest(Node* node, std::string_view path);  // call after changing stat or data
  // The same, if only the stat has changed.
  void redigest_stat(Node* node, std::string_view path, const StatPersisted& before);
  Node* after(const Node& node) const { return pool_.at(node.next); }

  TreeOptions options_;
  NodePool pool_;
  AclCache acls_;
  Node* root_ = nullptr;
  Node* head_ = nullptr;  // the first node in creation order
  Node* tail_ = nullptr;
  size_t count_ = 0;
  int64_t data_bytes_ = 0;
  uint64_t digest_ = 0;
  Zxid last_zxid_ = 0;
  bool exact_ = true;
  boost::unordered_flat_map<SessionId, NodeSet> ephemerals_;
  NodeSet containers_;
  NodeSet ttls_;
  std::vector<Cursor*> cursors_;
  QuotaIndex quotas_;
  Node* last_parent_ = nullptr;  // caches a lookup while a snapshot is loaded
  std::string last_parent_path_;
};

}  // namespace kz::zk
