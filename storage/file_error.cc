#include "storage/file_error.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "core/base/corruption.h"
#include "core/base/error_text.h"

namespace kz::storage {
namespace {

// is_replaced() compares the addresses.
constexpr char kOtherDirectory[] = "is no longer the directory that this server has locked";
constexpr char kOtherFile[] = "is not the file that this server has closed, because its data ends elsewhere";

// The cleanup after a failure may fail too, so one entry is not enough.
struct RecentFileErrors {
  std::array<std::pair<Error, std::string>, 16> entries;
  size_t count = 0;
};
thread_local RecentFileErrors recent_file_errors;

// The code is not compared, because callers turn an error that cannot be undone into kIo.
const std::pair<Error, std::string>* find_recent_error(const Error& error) {
  const auto& [entries, count] = recent_file_errors;
  for (size_t back = 1; back <= entries.size() && back <= count; ++back) {
    const auto& entry = entries[(count - back) % entries.size()];
    if (entry.first.what == error.what && entry.first.detail == error.detail) return &entry;
  }
  return nullptr;
}

std::string remedy_for_file_error(const Error& error) {
  if (is_corruption(error)) return "restore the file from another replica or a backup";
  if (is_replaced(error))
    return "check that the right disk is mounted before the server starts, and that no other program changes its files";
  if (error.detail == EROFS) return "check the kernel log (dmesg), and mount the file system for writing";
  if (error.code == Errc::kDiskFull || error.detail == ENOSPC || error.detail == EDQUOT) return "free up disk space";
  switch (error.code) {
    case Errc::kPermission:
      return fmt::format("check the owner and the mode of the file and its directory: the server runs as user {}",
                         ::geteuid());
    case Errc::kTooManyOpenFiles:
      return "raise the open file limit (ulimit -n)";
    case Errc::kNotFound:
      return "check that the disk is mounted, and that no other program deletes these files";
    case Errc::kExists:
    case Errc::kIsDirectory:
      return "move that entry out of the directory";
    case Errc::kTooLarge:
      return "check the file size limit (ulimit -f)";
    case Errc::kIo:
      return "check the disk and the kernel log (dmesg)";
    default:
      return "check the files in that directory";
  }
}

}  // namespace

std::unexpected<Error> failed_on(std::string_view path, const Error& error) {
  auto& [entries, count] = recent_file_errors;
  auto& entry = entries[count++ % entries.size()];
  entry.first = error;
  entry.second = path;
  return std::unexpected(error);
}

std::unexpected<Error> replaced(std::string_view path, Replaced finding) {
  return failed_on(path, {Errc::kIo, finding == Replaced::kDirectory ? kOtherDirectory : kOtherFile, ESTALE});
}

bool is_replaced(const Error& error) { return error.what == &kOtherDirectory[0] || error.what == &kOtherFile[0]; }

Failure explain(std::string subject, const Error& error) {
  const auto* const known = find_recent_error(error);
  const Error& original = known ? known->first : error;
  std::string cause = known ? fmt::format("{} {}: {}", error.what, known->second, error_text(original))
                            : fmt::format("{} ({}, {})", error_text(error), error.what, error.detail);
  if (is_replaced(error)) cause = fmt::format("{} {}", known ? known->second : "the path", error.what);
  return {std::move(subject), std::move(cause), remedy_for_file_error(original), error.code};
}

}  // namespace kz::storage
