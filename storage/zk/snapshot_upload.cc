#include "storage/zk/snapshot_upload.h"

#include <algorithm>

#include "core/zk/protocol/path.h"
#include "storage/zk/snapshot.h"

namespace kz::storage::zk {
namespace {

constexpr size_t kUploadChunkBytes = 256 << 10;
// Compressed input is fed in small pieces, so that the limit is checked before one piece expands to more than 4 MB.
constexpr size_t kCompressedPieceBytes = 4096;
// An election message carries the epoch in 32 bits. This leaves room for the elections that follow a restore.
constexpr Zxid kUploadZxidMax = Zxid{1} << 62;

// Snapshots before 3.9 have no trailing zxid, so the nodes are considered too.
Zxid highest_uploaded_zxid(kz::zk::DataTree& tree, const kz::zk::SnapshotReader& reader) {
  Zxid highest = std::max({Zxid{0}, reader.last_zxid().value_or(0), reader.digest() ? reader.digest()->zxid : 0});
  kz::zk::DataTree::Cursor cursor(tree);
  while (const kz::zk::Node* node = cursor.next()) {
    const kz::zk::StatPersisted stat = tree.persisted_of(*node);
    highest = std::max({highest, stat.czxid, stat.mzxid, stat.pzxid});
  }
  return highest;
}

// The server relies on these nodes, so no session expiry or container cleanup may delete them.
Status check_uploaded_special_nodes(kz::zk::DataTree& tree) {
  using Path = std::string_view;
  for (const Path path : {Path("/"), Path("/zookeeper"), kz::zk::kQuotaPrefix, kz::zk::kConfigNode}) {
    if (tree.persisted_of(*tree.find(path)).ephemeral_owner != 0) {
      return fail(Errc::kCorrupt, "snapshot: a built-in znode is not persistent");
    }
  }
  return {};
}

}  // namespace

bool SnapshotUpload::append(std::string_view bytes) {
  bytes_ += std::ssize(bytes);
  if (bytes_ > limits_.bytes_max) return false;
  while (!bytes.empty()) {
    if (chunks_.empty() || chunks_.back().size() == kUploadChunkBytes) chunks_.emplace_back();
    const std::string_view part = bytes.substr(0, kUploadChunkBytes - chunks_.back().size());
    chunks_.back() += part;
    bytes.remove_prefix(part.size());
  }
  return true;
}

Status SnapshotUpload::feed(kz::zk::SnapshotReader& reader) {
  const auto codec = decompressor(compression_of_content(chunks_.empty() ? std::string_view() : chunks_.front()));
  int64_t content_bytes = 0;
  const auto parse = [&](std::string_view content) -> Status {
    content_bytes += std::ssize(content);
    if (content_bytes > limits_.bytes_max) return fail(Errc::kTooLarge, "The decompressed snapshot", limits_.bytes_max);
    KZ_RETURN_IF_ERROR(reader.feed(as_bytes(content)));
    if (std::ssize(reader.surplus()) <= limits_.record_bytes_max) return {};
    return fail(Errc::kTooLarge, "A znode or an ACL", limits_.record_bytes_max);
  };

  std::string plain;
  for (; !chunks_.empty(); chunks_.pop_front()) {
    const std::string_view chunk = chunks_.front();
    if (!codec) KZ_RETURN_IF_ERROR(parse(chunk));
    for (size_t at = 0; codec && at < chunk.size(); at += kCompressedPieceBytes) {
      plain.clear();
      KZ_RETURN_IF_ERROR(codec->feed(as_bytes(chunk.substr(at, kCompressedPieceBytes)), plain));
      KZ_RETURN_IF_ERROR(parse(plain));
    }
  }

  if (codec) {
    plain.clear();
    KZ_RETURN_IF_ERROR(codec->finish(plain));
    KZ_RETURN_IF_ERROR(parse(plain));
  }
  return reader.finish();
}

Result<std::unique_ptr<kz::zk::Database>> SnapshotUpload::load(kz::zk::TreeOptions options) {
  auto database = std::make_unique<kz::zk::Database>(options);
  kz::zk::DataTree& tree = database->tree;
  kz::zk::SnapshotReader reader(tree, database->sessions);
  KZ_RETURN_IF_ERROR(feed(reader));
  const Zxid zxid = highest_uploaded_zxid(tree, reader);
  if (zxid > kUploadZxidMax) return fail(Errc::kCorrupt, "snapshot: zxid", zxid);
  for (const auto& [session, timeout_ms] : database->sessions) {
    if (timeout_ms < 0) return fail(Errc::kCorrupt, "snapshot: session timeout", timeout_ms);
  }
  KZ_RETURN_IF_ERROR(check_uploaded_special_nodes(tree));
  tree.set_last_zxid(zxid);
  database->delete_orphaned_ephemerals();
  for (const SessionId owner : tree.sessions_with_ephemerals()) {
    if (!database->sessions.contains(owner)) return fail(Errc::kCorrupt, "snapshot: ephemeral owner", owner);
  }
  return database;
}

}  // namespace kz::storage::zk
