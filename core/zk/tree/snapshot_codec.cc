#include "core/zk/tree/snapshot_codec.h"

#include <utility>

#include "core/bytes/checksum.h"

namespace kz::zk {
namespace {

constexpr int64_t kNodeBytes = 88;  // excluding path and data

}  // namespace

int64_t snapshot_bytes(const DataTree& tree) {
  return tree.data_bytes() + static_cast<int64_t>(tree.node_count()) * kNodeBytes;
}

SnapshotWriter::SnapshotWriter(DataTree& tree, SessionTimeouts sessions, Form form, Changes changes)
    : tree_(tree),
      sessions_(std::move(sessions)),
      form_(form),
      zxid_(tree.last_zxid()),
      cursor_(tree, changes == Changes::kExcluded ? [this](const Node& changing) { node(early_, changing); }
                                                  : DataTree::Cursor::Visit()) {
  if (changes == Changes::kIncluded) return;
  frozen_ = current_version();
  head(early_);  // the ACL table changes too
  stage_ = Stage::kNodes;
}

void SnapshotWriter::head(Buffer& out) {
  jute::Encoder e(out);
  if (form_ == Form::kFile) e.put(FileHeader{kSnapshotMagic, 2, -1});
  e.put(static_cast<int32_t>(sessions_.size()));
  for (const auto& [id, timeout_ms] : sessions_) {
    e.put(id);
    e.put(timeout_ms);
  }
  e.put(static_cast<int32_t>(tree_.acls().size()));
  tree_.acls().for_each([&](int32_t index, const AclList& acl) {
    e.put(int64_t{index});
    e.put(acl);
  });
}

void SnapshotWriter::node(Buffer& out, const Node& node) {
  jute::Encoder e(out);
  e.put(tree_.path_of(node));
  out.i32(node.has_data() ? node.data_length() : -1);
  out.raw(node.data());
  e.put(int64_t{node.acl});
  e.put(tree_.persisted_of(node));
}

void SnapshotWriter::seal(Buffer& out, size_t& summed) {
  adler_ = adler32(out.bytes().subspan(summed), adler_);
  summed = out.size();
  out.i64(adler_);
  jute::write(out, std::string_view("/"));
}

void SnapshotWriter::tail(Buffer& out, size_t summed) {
  const Version version = frozen_.value_or(current_version());
  seal(out, summed);
  if (tree_.options().digest_enabled) {
    // A zxid of 0 means no digest. Apache writes the same right after loading a snapshot from the leader.
    out.i64(version.exact ? version.zxid : 0);
    out.i32(2);
    out.i64(version.exact ? static_cast<int64_t>(version.digest) : 0);
    seal(out, summed);
  }
  if (tree_.options().serialize_last_zxid) {
    out.i64(version.zxid);
    seal(out, summed);
  }
}

bool SnapshotWriter::step(Buffer& out, size_t bytes) {
  size_t summed = out.size();
  const size_t until = out.size() + bytes;
  if (early_.size() > 0) out.raw(std::exchange(early_, {}).bytes());
  if (stage_ == Stage::kHead) {
    head(out);
    stage_ = Stage::kNodes;
  }
  while (stage_ == Stage::kNodes) {
    const Node* next = cursor_.next();
    if (!next) {
      stage_ = Stage::kDone;
      jute::write(out, std::string_view("/"));
      if (form_ == Form::kFile) tail(out, summed);
      return false;
    }
    node(out, *next);
    if (out.size() >= until) break;
  }
  adler_ = adler32(out.bytes().subspan(summed), adler_);
  return stage_ != Stage::kDone;
}

SnapshotReader::SnapshotReader(DataTree& tree, SessionTimeouts& sessions, SnapshotWriter::Form form)
    : tree_(tree),
      sessions_(sessions),
      form_(form),
      stage_(form == SnapshotWriter::Form::kFile ? Stage::kHeader : Stage::kSessionCount) {
  tree_.clear();
  sessions_.clear();
}

Status SnapshotReader::feed(Bytes bytes) {
  if (stage_ == Stage::kDone && form_ == SnapshotWriter::Form::kFile) return {};
  rest_.append(as_text(bytes));
  const Bytes all = as_bytes(rest_);
  size_t at = 0;
  size_t summed = 0;
  while (stage_ != Stage::kDone) {
    if (stage_ == Stage::kSeal) {
      adler_ = adler32(all.subspan(summed, at - summed), adler_);
      summed = at;
    }
    Reader r(all.subspan(at));
    KZ_RETURN_IF_ERROR(record(r, position_ + static_cast<int64_t>(at)));
    if (!r.ok()) break;
    at += r.position();
  }
  adler_ = adler32(all.subspan(summed, at - summed), adler_);
  position_ += static_cast<int64_t>(at);
  rest_.erase(0, at);
  return {};
}

// Reads one record. If `r` is not ok() afterward, more bytes are needed.
Status SnapshotReader::record(Reader& r, int64_t position) {
  jute::Decoder d(r);
  switch (stage_) {
    case Stage::kHeader: {
      FileHeader header;
      d.get(header);
      if (!r.ok()) return {};
      if (header.magic != kSnapshotMagic) return fail(Errc::kCorrupt, "snapshot: magic", position);
      stage_ = Stage::kSessionCount;
      return {};
    }
    case Stage::kSessionCount:
    case Stage::kAclCount: {
      left_ = r.i32();
      if (!r.ok()) return {};
      if (left_ < 0) return fail(Errc::kCorrupt, "snapshot: count", position);
      stage_ = stage_ == Stage::kSessionCount ? Stage::kSessions : Stage::kAcls;
      return {};
    }
    case Stage::kSessions: {
      if (left_ == 0) {
        stage_ = Stage::kAclCount;
        return {};
      }
      const SessionId id = r.i64();
      const int32_t timeout_ms = r.i32();
      if (!r.ok()) return {};
      sessions_[id] = timeout_ms;
      --left_;
      return {};
    }
    case Stage::kAcls: {
      if (left_ == 0) {
        stage_ = Stage::kNodes;
        return {};
      }
      const int64_t index = r.i64();
      AclList acl;
      d.get(acl);
      if (!r.ok()) return {};
      --left_;
      return tree_.load_acl(index, std::move(acl));
    }
    case Stage::kNodes:
      return node(r, position);
    case Stage::kSeal: {
      const int64_t sum = r.i64();
      std::string slash;
      d.get(slash);
      if (!r.ok()) return {};
      if (sum != int64_t{adler_} || slash != "/") return fail(Errc::kChecksum, "snapshot: checksum", position);
      stage_ = after_seal_;
      return {};
    }
    case Stage::kDigest: {
      // With digests disabled, the last zxid comes next. In place of the version is then the upper half of a seal, 0.
      Reader ahead = r;
      ahead.i64();
      if (ahead.i32() == 0 && ahead.ok()) {
        stage_ = Stage::kLastZxid;
        return {};
      }
      SnapshotDigest digest;
      digest.zxid = r.i64();
      digest.version = r.i32();
      if (digest.version < 2) {
        std::string text;
        d.get(text);
      } else {
        digest.digest = r.i64();
      }
      if (!r.ok()) return {};
      digest_ = digest;
      expect_seal(Stage::kLastZxid);
      return {};
    }
    case Stage::kLastZxid: {
      const Zxid zxid = r.i64();
      if (!r.ok()) return {};
      last_zxid_ = zxid;
      expect_seal(Stage::kDone);
      return {};
    }
    case Stage::kDone:
      break;
  }
  return {};
}

Status SnapshotReader::node(Reader& r, int64_t position) {
  const int32_t path_size = r.i32();
  if (r.ok() && (path_size < 0)) {
    return fail(Errc::kCorrupt, "snapshot: path length", position);
  }
  const std::string_view path = as_text(r.raw(static_cast<size_t>(std::max(path_size, 0))));
  if (!r.ok()) return {};
  if (path == "/") {
    stage_ = Stage::kDone;
    if (form_ == SnapshotWriter::Form::kFile) expect_seal(Stage::kDigest);
    return tree_.finish_load();
  }
  const int32_t size = r.i32();
  if (r.ok() && (size < -1)) return fail(Errc::kCorrupt, "snapshot: data length", position);
  const Bytes data = r.raw(static_cast<size_t>(std::max(size, 0)));
  const int64_t acl = r.i64();
  StatPersisted stat;
  jute::Decoder(r).get(stat);
  if (!r.ok()) return {};
  const Status loaded = tree_.load_node(path, size < 0 ? nullptr : &data, acl, stat);
  if (!loaded) return fail(loaded.error().code, loaded.error().what, position);
  return {};
}

Status SnapshotReader::finish() {
  if (complete()) return {};
  return fail(Errc::kTruncated, "snapshot", position_);
}

}  // namespace kz::zk
