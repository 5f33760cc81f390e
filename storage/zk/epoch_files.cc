#include "storage/zk/epoch_files.h"

#include <cerrno>

#include "core/base/log.h"
#include "core/text/number.h"

namespace kz::storage::zk {

Result<std::optional<int64_t>> read_epoch(FileSystem& fs, const std::string& dir, const char* name) {
  auto read = fs.read_data_file(dir + "/" + name);
  if (!read && read.error().code == Errc::kNotFound) return std::nullopt;
  if (!read) return std::unexpected(read.error());
  // Like Apache, read only the first line; editors add a trailing newline.
  const std::string line = read->substr(0, read->find_first_of("\r\n"));
  const auto epoch = parse_integer<int64_t>(line);
  if (!epoch) return fail(Errc::kMalformed, name);
  return epoch;
}

Status write_epoch(FileSystem& fs, const std::string& dir, const char* name, int64_t epoch) {
  if (const auto found = read_epoch(fs, dir, name).value_or(std::nullopt); found && *found > epoch) {
    log::Logger("QuorumPeer")
        .error(
            "{}/{} contains the epoch {}, which this server has not loaded, and is not lowered to {}. If its disk was "
            "mounted after the server started, start the server again",
            dir, name, *found, epoch);
    return fail(Errc::kExists, name, EEXIST);
  }
  return fs.write_atomically(dir + "/" + name, std::to_string(epoch));
}

}  // namespace kz::storage::zk
