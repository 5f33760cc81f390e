// Reads and writes snapshot files. core/zk/tree/snapshot_codec.h defines their content.
// A snapshot is always written to a .tmp file, synced and renamed. Apache does that only after a SNAP sync, so a power
// failure can leave its newest snapshot incomplete.
// Source: FileSnap, SnapStream @ 3.8.0; SnappyOutputStream of snappy-java 1.1.
#pragma once
#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "core/zk/tree/snapshot_codec.h"
#include "storage/fs.h"

namespace kz::storage::zk {

// The first bytes of a snappy-java SnappyOutputStream.
inline constexpr std::array<char, 8> kSnappyMagic{'\x82', 'S', 'N', 'A', 'P', 'P', 'Y', 0};

enum class Compression : uint8_t { kNone, kGzip, kSnappy };

// Parses snapshot.compression.method: "gz" or "snappy", ignoring case. As in Apache, anything else means none.
Compression compression_of(std::string_view method);
// Derives the compression from the file extension.
Compression compression_of_name(std::string_view name);
// Derives the compression from the first bytes of a snapshot.
Compression compression_of_content(std::string_view start);
std::string snapshot_name(Zxid zxid, Compression compression);

// A cheap validity check: the file ends in 00 00 00 01 '/', or starts with the magic of its compression format.
Result<bool> looks_complete(FileSystem& fs, const std::string& path);

// A streaming compressor or decompressor. Not thread-safe.
class StreamCodec {
 public:
  virtual ~StreamCodec() = default;
  virtual Status feed(Bytes in, std::string& out) = 0;  // appends to out
  virtual Status finish(std::string& out) = 0;  // a decompressor fails with kTruncated if the stream is incomplete
};
std::unique_ptr<StreamCodec> compressor(Compression compression);
std::unique_ptr<StreamCodec> decompressor(Compression compression);

// A snapshot file being written, used by one thread at a time. Destroying it before finish() removes the .tmp file.
// After a failed append() or sync() the content is unknown, so all later ones fail too.
class SnapshotFile {
 public:
  static Result<std::unique_ptr<SnapshotFile>> create(FileSystem& fs, const std::string& dir, Zxid zxid,
                                                      Compression compression);
  // Writes and syncs a snapshot that recovery ignores until publish(). A directory can have one at a time.
  static Result<std::unique_ptr<SnapshotFile>> stage(FileSystem& fs, const std::string& dir, kz::zk::DataTree& tree,
                                                     const kz::zk::SessionTimeouts& sessions, Compression compression);
  ~SnapshotFile();
  Status append(Bytes bytes);  // takes uncompressed bytes
  // Syncs and renames the file. The snapshot is durable on return.
  Status finish();
  // The two halves of finish(), for a caller that chooses the zxid later. sync() ends the content and makes it durable
  // under the temporary name. publish() names the file after `zxid`. If that fails with kNotFound, the temporary file
  // was removed and nothing has changed. After another error, a recovery may or may not find the snapshot.
  Status sync();
  Status publish(Zxid zxid);
  const std::string& path() const { return path_; }

 private:
  SnapshotFile(FileSystem& fs, std::string dir, Zxid zxid, Compression compression)
      : fs_(fs), dir_(std::move(dir)), zxid_(zxid), compression_(compression), codec_(compressor(compression)) {}
  Status open(const std::string& name);
  Status write(Bytes bytes);
  Status write_end();

  FileSystem& fs_;
  std::string dir_;
  Zxid zxid_;
  Compression compression_;
  std::string temporary_path_, path_;
  std::unique_ptr<StreamCodec> codec_;
  std::unique_ptr<File> file_;
  int64_t position_ = 0;
  int64_t synced_ = 0;
  std::string out_;
  Status status_;  // the first failure
};

// Reads a snapshot into `tree` and `sessions`. The caller then calls Database::on_snapshot_loaded() with the zxid in
// the file name. `digest` receives the trailing digest (3.6+), if there is one.
Status read_snapshot(FileSystem& fs, const std::string& path, kz::zk::DataTree& tree, kz::zk::SessionTimeouts& sessions,
                     std::optional<kz::zk::SnapshotDigest>* digest = nullptr);
// Writes a complete snapshot in one blocking call and returns its path.
Result<std::string> write_snapshot(FileSystem& fs, const std::string& dir, kz::zk::DataTree& tree,
                                   const kz::zk::SessionTimeouts& sessions, Compression compression);

}  // namespace kz::storage::zk
