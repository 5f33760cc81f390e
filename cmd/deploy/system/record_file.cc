#include "cmd/deploy/system/record_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cerrno>

#include "cmd/deploy/system/channel.h"
#include "cmd/deploy/system/files.h"

namespace kz::deploy {

Fallible<RecordFile> RecordFile::open(const std::string& path) { return open_with(path, true); }

Fallible<RecordFile> RecordFile::open_with(const std::string& path, bool create) {
  FileDescriptor fd(::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC | (create ? O_CREAT : 0), 0600));
  if (!fd) return file_failure("open", path, errno);
  while (::flock(fd.get(), LOCK_EX) != 0) {
    if (errno != EINTR) return file_failure("lock", path, errno);
  }
  return RecordFile(path, std::move(fd));
}

boost::json::value RecordFile::read_json() const {
  return parse_message(read_text(path_).value_or("")).value_or(boost::json::value());
}

Fallible<void> RecordFile::write_json(const boost::json::value& json) {
  // The first write reserves room for a record that grows, such as a step's status with its log lines.
  constexpr size_t kReserveBytes = 32768;
  std::string text = boost::json::serialize(json);
  const size_t file_bytes = static_cast<size_t>(std::max<off_t>(::lseek(fd_.get(), 0, SEEK_END), 0));
  text.resize(text.size() <= file_bytes ? file_bytes : text.size() + kReserveBytes, ' ');
  const ssize_t written = ::pwrite(fd_.get(), text.data(), text.size(), 0);
  if (written == static_cast<ssize_t>(text.size())) return {};
  return file_failure("write", path_, written < 0 ? errno : ENOSPC);
}

}  // namespace kz::deploy
