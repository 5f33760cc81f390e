// FileSystem helpers that are built on the primitive operations, and so are shared with the simulator.
#include "storage/fs.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>

#include "core/base/guarded.h"
#include "core/base/untrusted_files.h"
#include "core/text/byte_order_mark.h"
#include "storage/open_files.h"

namespace kz::storage {
namespace {

Status write_whole(FileSystem& fs, const std::string& path, std::string_view contents, bool sync, OpenMode mode) {
  KZ_TRY(auto file, fs.open(path, mode));
  KZ_RETURN_IF_ERROR(file->pwrite(as_bytes(contents), 0));
  return sync ? file->sync() : Status{};
}

// The limit for a file that does not report its size, such as a pipe.
constexpr size_t kStreamBytesMax = size_t{256} << 20;

std::unexpected<Error> larger_than(size_t bytes_max) {
  return fail(Errc::kTooLarge, "read_file", static_cast<int64_t>(bytes_max));
}

Result<std::string> read_stream(File& file, size_t bytes_max) try {
  constexpr size_t kChunkBytes = size_t{64} << 10;
  std::string text, chunk(kChunkBytes, '\0');
  for (size_t got = kChunkBytes; got == kChunkBytes;) {
    KZ_TRY(got, file.pread(std::as_writable_bytes(std::span(chunk)), std::ssize(text)));
    if (text.size() + got > bytes_max) return larger_than(bytes_max);
    text.append(chunk, 0, got);
  }
  return text;
} catch (const std::bad_alloc&) {
  return fail(Errc::kIo, "read", ENOMEM);
}

Result<std::string> read_whole(FileSystem& fs, const std::string& path, size_t bytes_max) {
  if (UntrustedFiles::in_effect()) bytes_max = std::min<size_t>(bytes_max, UntrustedFiles::kBytesMax);
  KZ_TRY(auto file, fs.open(path, OpenMode::kRead));
  KZ_TRY(const int64_t size, file->size());
  if (size == 0) return read_stream(*file, std::min(bytes_max, kStreamBytesMax));
  if (static_cast<size_t>(size) > bytes_max) return larger_than(bytes_max);
  std::string text(static_cast<size_t>(size), '\0');
  KZ_TRY(const size_t got, file->pread(std::as_writable_bytes(std::span(text)), 0));
  text.resize(got);
  return text;
}

// A command reads its configuration several times, but a pipe such as <(...) yields it only once.
Result<std::string> read_pipe_once(FileSystem& fs, const std::string& path, size_t bytes_max) {
  static Guarded<std::map<std::string, Result<std::string>>> pipes;
  using Known = std::optional<Result<std::string>>;
  Known text = pipes.with([&](auto& all) { return all.contains(path) ? Known(all.at(path)) : Known(); });
  if (!text) {
    text = read_whole(fs, path, bytes_max);
    if (*text || text->error().code == Errc::kTooLarge) pipes.with([&](auto& all) { all.emplace(path, *text); });
  }
  if (*text && (*text)->size() > bytes_max) return larger_than(bytes_max);
  return std::move(*text);
}

}  // namespace

FileSystem::FileSystem() : open_files_(std::make_unique<OpenFiles>()) {}
FileSystem::~FileSystem() = default;

Result<std::string> FileSystem::read_file(const std::string& path, size_t bytes_max) {
  std::error_code ignored;
  const bool pipe = !UntrustedFiles::in_effect() && std::filesystem::is_other(path, ignored);
  KZ_TRY(std::string text, pipe ? read_pipe_once(*this, path, bytes_max) : read_whole(*this, path, bytes_max));
  if (has_utf16_mark(text)) return fail(Errc::kMalformed, "read_file");
  text.erase(0, text.size() - without_byte_order_mark(text).size());
  return text;
}

Result<std::string> FileSystem::read_data_file(const std::string& path) { return read_whole(*this, path, SIZE_MAX); }

Status FileSystem::write_and_rename(const std::string& path, std::string_view contents, bool sync, OpenMode mode) {
  const std::string tmp = path + ".tmp";
  if (mode == OpenMode::kCreatePrivate) (void)remove(tmp);  // a stale file would keep its permissions
  Status done = write_whole(*this, tmp, contents, sync, mode);
  if (done) done = rename(tmp, path);
  if (!done) (void)remove(tmp);  // leave no partial file, for example on a full disk
  return done;
}

Status FileSystem::create_directories_durably(const std::string& path) {
  std::vector<std::string> missing;  // the innermost first
  for (std::string each = path; !each.empty() && !exists(each); each = parent_directory(each)) {
    missing.push_back(each);
    if (parent_directory(each) == each) break;
  }
  if (missing.empty()) return {};
  KZ_RETURN_IF_ERROR(create_directories(path));
  Status done;
  for (auto each = missing.rbegin(); done && each != missing.rend(); ++each) {
    done = sync_directory(parent_directory(*each));
    if (!done && done.error().code == Errc::kPermission) done = {};
  }
  if (done) return {};
  // Otherwise the next call would take them for durable.
  for (const std::string& each : missing) std::ignore = remove(each);
  return done;
}

Status FileSystem::write_atomically(const std::string& path, std::string_view contents, bool sync_dir) {
  KZ_RETURN_IF_ERROR(write_and_rename(path, contents, true));
  return sync_dir ? sync_directory(parent_directory(path)) : Status{};
}

Status FileSystem::replace_file(const std::string& path, std::string_view contents) {
  return write_and_rename(path, contents, false);
}

Status FileSystem::write_private(const std::string& path, std::string_view contents) {
  KZ_RETURN_IF_ERROR(write_and_rename(path, contents, true, OpenMode::kCreatePrivate));
  return sync_directory(parent_directory(path));
}

Status FileSystem::copy_file(const std::string& from, const std::string& to) {
  KZ_TRY(auto source, open(from, OpenMode::kRead));
  KZ_TRY(auto target, open(to, OpenMode::kCreateNew));
  std::vector<std::byte> buffer(256 * 1024);
  for (int64_t position = 0;;) {
    KZ_TRY(const size_t got, source->pread(buffer, position));
    if (got == 0) return target->sync();
    KZ_RETURN_IF_ERROR(target->pwrite(std::span(buffer).first(got), position));
    position += static_cast<int64_t>(got);
  }
}

// Java drops repeated and trailing slashes too. Clients name a log directory in that form.
std::string absolute_path(const std::string& path) {
  std::error_code ignored;
  std::string out = path.starts_with('/') ? path : std::filesystem::current_path(ignored).string() + "/" + path;
  out.erase(std::unique(out.begin(), out.end(), [](char a, char b) { return a == '/' && b == '/'; }), out.end());
  if (out.size() > 1 && out.ends_with('/')) out.pop_back();
  return out;
}

std::string parent_directory(const std::string& path) {
  const size_t slash = path.find_last_of('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

}  // namespace kz::storage
