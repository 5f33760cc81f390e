// Encodes and decodes snapshots incrementally. storage/zk handles the files, their names and compression.
//   stream   := FileHeader("ZKSN", 2, -1) sessions acls nodes seal [digest seal] [last seal]
//   sessions := int n, n * (long id, int timeout)        acls := int n, n * (long index, vector<ACL>)
//   nodes    := (ustring path, buffer data, long acl, StatPersisted)* ustring "/"      root's path is ""
//   seal     := long adler32(all bytes so far) ustring "/"
//   digest   := long zxid (0: none), int version 2, long tree digest      since 3.6
//   last     := long zxid of the last transaction applied while the nodes were written      since 3.9
// Older releases ignore the parts that they do not know.
// The snapshot sent to a learner (SNAP) consists only of sessions, acls and nodes.
// Source: FileSnap, SerializeUtils, DataTree.serialize @ 3.9.5.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "core/zk/tree/tree.h"

namespace kz::zk {

using SessionTimeouts = std::map<SessionId, int32_t>;  // session -> timeout in ms

// Serializes a tree that may change between steps.
class SnapshotWriter {
 public:
  enum class Form { kFile, kLearner };
  enum class Changes {
    kIncluded,  // the snapshot is fuzzy; replaying the log after zxid() makes it exact
    kExcluded,  // it is the tree at zxid(). A node that changes is serialized first, and buffered until the next step.
  };
  // zxid() is the tree's last zxid at construction, which also names the snapshot.
  SnapshotWriter(DataTree& tree, SessionTimeouts sessions, Form form = Form::kFile,
                 Changes changes = Changes::kIncluded);
  Zxid zxid() const { return zxid_; }
  // Appends about `bytes` bytes, and at least one node, to `out`. Returns false when the stream is complete.
  bool step(Buffer& out, size_t bytes);

 private:
  struct Version {
    Zxid zxid;
    bool exact;
    uint64_t digest;
  };
  Version current_version() const { return {tree_.last_zxid(), tree_.exact(), tree_.digest()}; }
  void head(Buffer& out);
  void node(Buffer& out, const Node& node);
  void tail(Buffer& out, size_t summed);
  void seal(Buffer& out, size_t& summed);  // `summed`: the bytes of `out` already in the checksum

  DataTree& tree_;
  SessionTimeouts sessions_;
  Form form_;
  Zxid zxid_;
  std::optional<Version> frozen_;  // set if changes are excluded
  Buffer early_;                   // serialized between steps
  DataTree::Cursor cursor_;
  uint32_t adler_ = 1;
  enum class Stage { kHead, kNodes, kDone } stage_ = Stage::kHead;
};

// Estimates the size of a snapshot of the tree.
int64_t snapshot_bytes(const DataTree& tree);

// The digest record that follows the nodes.
struct SnapshotDigest {
  Zxid zxid = 0;
  int32_t version = 0;
  int64_t digest = 0;
};

// Clears a tree and loads a snapshot into it, from chunks of any size.
class SnapshotReader {
 public:
  SnapshotReader(DataTree& tree, SessionTimeouts& sessions, SnapshotWriter::Form form = SnapshotWriter::Form::kFile);
  // Consumes complete records and buffers the rest. Errors: kCorrupt and kChecksum, with the position in the
  // uncompressed stream as `detail`.
  Status feed(Bytes bytes);
  // Call at the end of a file. Fails with kTruncated if the stream is incomplete.
  Status finish();
  // A file may end after any seal.
  bool complete() const {
    return stage_ == Stage::kDone || ((stage_ == Stage::kDigest || stage_ == Stage::kLastZxid) && rest_.empty());
  }
  // Returns the buffered bytes: an incomplete record or, in the learner form, those after the end of the stream.
  Bytes surplus() const { return as_bytes(rest_); }
  // Returns the trailing digest (3.6+), if the snapshot has one.
  const std::optional<SnapshotDigest>& digest() const { return digest_; }
  // Returns the trailing last zxid (3.9+), if the snapshot has one.
  std::optional<Zxid> last_zxid() const { return last_zxid_; }

 private:
  enum class Stage { kHeader, kSessionCount, kSessions, kAclCount, kAcls, kNodes, kDigest, kLastZxid, kSeal, kDone };
  void expect_seal(Stage then) {
    stage_ = Stage::kSeal;
    after_seal_ = then;
  }
  Status record(Reader& r, int64_t position);
  Status node(Reader& r, int64_t position);

  DataTree& tree_;
  SessionTimeouts& sessions_;
  SnapshotWriter::Form form_;
  Stage stage_;
  Stage after_seal_ = Stage::kDone;
  int64_t left_ = 0;
  uint32_t adler_ = 1;
  int64_t position_ = 0;
  std::string rest_;
  std::optional<SnapshotDigest> digest_;
  std::optional<Zxid> last_zxid_;
};

}  // namespace kz::zk
