#include "storage/zk/snapshot.h"

#include <strings.h>

#include <algorithm>
#include <array>

#include "storage/zk/file_names.h"

namespace kz::storage::zk {
namespace {

constexpr size_t kChunkBytes = 1 << 18;
// On a journaling file system such as ext4, a sync of the transaction log also waits for this file's dirty pages.
// Syncing often keeps that wait short.
constexpr int64_t kSyncIntervalBytes = 2 << 20;
constexpr std::array<char, 5> kTail{0, 0, 0, 1, '/'};
constexpr std::array<char, 2> kGzipMagic{'\x1f', '\x8b'};

std::string_view extension(Compression compression) {
  switch (compression) {
    case Compression::kGzip:
      return ".gz";
    case Compression::kSnappy:
      return ".snappy";
    default:
      return "";
  }
}

template <size_t N>
Result<bool> has_bytes_at(File& file, int64_t position, const std::array<char, N>& expected) {
  std::array<char, N> got{};
  KZ_TRY(const size_t n, file.pread(std::as_writable_bytes(std::span(got)), position));
  return n == N && got == expected;
}

Status append_snapshot(kz::zk::SnapshotWriter& writer, SnapshotFile& file) {
  Buffer piece;
  for (bool more = true; more;) {
    piece.clear();
    more = writer.step(piece, kChunkBytes);
    KZ_RETURN_IF_ERROR(file.append(piece.bytes()));
  }
  return {};
}

}  // namespace

Compression compression_of_content(std::string_view start) {
  if (start.starts_with(std::string_view(kGzipMagic.data(), kGzipMagic.size()))) return Compression::kGzip;
  if (start.starts_with(std::string_view(kSnappyMagic.data(), kSnappyMagic.size()))) return Compression::kSnappy;
  return Compression::kNone;
}

Compression compression_of(std::string_view method) {
  const std::string text(method);
  if (::strcasecmp(text.c_str(), "gz") == 0) return Compression::kGzip;
  if (::strcasecmp(text.c_str(), "snappy") == 0) return Compression::kSnappy;
  return Compression::kNone;
}

Compression compression_of_name(std::string_view name) {
  const size_t dot = name.rfind('.');
  return dot == std::string_view::npos ? Compression::kNone : compression_of(name.substr(dot + 1));
}

std::string snapshot_name(Zxid zxid, Compression compression) {
  return "snapshot." + hex(zxid).append(extension(compression));
}

Result<bool> looks_complete(FileSystem& fs, const std::string& path) {
  KZ_TRY(auto file, fs.open(path, OpenMode::kRead));
  switch (compression_of_name(path)) {
    case Compression::kGzip:
      return has_bytes_at(*file, 0, kGzipMagic);
    case Compression::kSnappy:
      return has_bytes_at(*file, 0, kSnappyMagic);
    default:
      break;
  }
  KZ_TRY(const int64_t size, file->size());
  if (size < 10) return false;
  return has_bytes_at(*file, size - std::ssize(kTail), kTail);
}

Result<std::unique_ptr<SnapshotFile>> SnapshotFile::create(FileSystem& fs, const std::string& dir, Zxid zxid,
                                                           Compression compression) {
  std::unique_ptr<SnapshotFile> snapshot(new SnapshotFile(fs, dir, zxid, compression));
  snapshot->path_ = dir + "/" + snapshot_name(zxid, compression);
  KZ_RETURN_IF_ERROR(snapshot->open(snapshot_name(zxid, compression)));
  return snapshot;
}

Result<std::unique_ptr<SnapshotFile>> SnapshotFile::stage(FileSystem& fs, const std::string& dir,
                                                          kz::zk::DataTree& tree,
                                                          const kz::zk::SessionTimeouts& sessions,
                                                          Compression compression) {
  kz::zk::SnapshotWriter writer(tree, sessions);
  std::unique_ptr<SnapshotFile> snapshot(new SnapshotFile(fs, dir, writer.zxid(), compression));
  KZ_RETURN_IF_ERROR(snapshot->open("snapshot.restore"));
  KZ_RETURN_IF_ERROR(append_snapshot(writer, *snapshot));
  KZ_RETURN_IF_ERROR(snapshot->sync());
  return snapshot;
}

Status SnapshotFile::open(const std::string& name) {
  temporary_path_ = dir_ + "/" + name + ".tmp";
  KZ_TRY(file_, fs_.open(temporary_path_, OpenMode::kTruncate));
  return {};
}

SnapshotFile::~SnapshotFile() {
  if (!file_) return;
  file_.reset();
  (void)fs_.remove(temporary_path_);  // if this fails, the next start removes the file
}

Status SnapshotFile::append(Bytes bytes) {
  if (status_) status_ = write(bytes);
  return status_;
}

Status SnapshotFile::write(Bytes bytes) {
  if (codec_) {
    out_.clear();
    KZ_RETURN_IF_ERROR(codec_->feed(bytes, out_));
    bytes = as_bytes(out_);
  }
  KZ_RETURN_IF_ERROR(file_->pwrite(bytes, position_));
  position_ += std::ssize(bytes);
  if (position_ - synced_ < kSyncIntervalBytes) return {};
  synced_ = position_;
  return file_->sync();
}

Status SnapshotFile::finish() {
  KZ_RETURN_IF_ERROR(sync());
  return publish(zxid_);
}

Status SnapshotFile::sync() {
  if (status_) status_ = write_end();
  return status_;
}

Status SnapshotFile::write_end() {
  if (codec_) {
    out_.clear();
    KZ_RETURN_IF_ERROR(codec_->finish(out_));
    KZ_RETURN_IF_ERROR(file_->pwrite(as_bytes(out_), position_));
  }
  return file_->sync();
}

Status SnapshotFile::publish(Zxid zxid) {
  path_ = dir_ + "/" + snapshot_name(zxid, compression_);
  // A snapshot that already has this zxid is of the same state, or is one that recovery has found to be invalid.
  KZ_RETURN_IF_ERROR(fs_.rename(temporary_path_, path_));
  file_.reset();
  return fs_.sync_directory(dir_);
}

Status read_snapshot(FileSystem& fs, const std::string& path, kz::zk::DataTree& tree, kz::zk::SessionTimeouts& sessions,
                     std::optional<kz::zk::SnapshotDigest>* digest) {
  KZ_TRY(auto file, fs.open(path, OpenMode::kRead));
  const auto codec = decompressor(compression_of_name(path));
  kz::zk::SnapshotReader reader(tree, sessions);

  std::string in(kChunkBytes, '\0');
  std::string out;
  for (int64_t position = 0;;) {
    KZ_TRY(const size_t got, file->pread(std::as_writable_bytes(std::span(in)), position));
    if (got == 0) break;
    position += static_cast<int64_t>(got);
    Bytes bytes = as_bytes(in).first(got);
    if (codec) {
      out.clear();
      KZ_RETURN_IF_ERROR(codec->feed(bytes, out));
      bytes = as_bytes(out);
    }
    KZ_RETURN_IF_ERROR(reader.feed(bytes));
  }

  if (codec) {
    out.clear();
    KZ_RETURN_IF_ERROR(codec->finish(out));
    KZ_RETURN_IF_ERROR(reader.feed(as_bytes(out)));
  }
  KZ_RETURN_IF_ERROR(reader.finish());
  if (digest) *digest = reader.digest();
  return {};
}

Result<std::string> write_snapshot(FileSystem& fs, const std::string& dir, kz::zk::DataTree& tree,
                                   const kz::zk::SessionTimeouts& sessions, Compression compression) {
  kz::zk::SnapshotWriter writer(tree, sessions);
  KZ_TRY(auto file, SnapshotFile::create(fs, dir, writer.zxid(), compression));
  KZ_RETURN_IF_ERROR(append_snapshot(writer, *file));
  KZ_RETURN_IF_ERROR(file->finish());
  return file->path();
}

}  // namespace kz::storage::zk
