#include "storage/kafka/clean_shutdown.h"

#include <boost/json.hpp>

#include "core/bytes/checksum.h"
#include "storage/kafka/checkpoints.h"
#include "storage/kafka/names.h"

namespace kz::storage {
namespace {

constexpr const char* kRunIdKey = "kzRunId";
constexpr const char* kCheckpointKey = "kzCheckpointCrc";

// After a clean shutdown, the recovery points are the log end offsets. Returns -1 if the file cannot be read.
int64_t checkpoint_crc(FileSystem& fs, const std::string& dir) {
  const auto text = fs.read_file(dir + "/" + kRecoveryPointCheckpoint);
  return text ? int64_t{crc32c(as_bytes(*text))} : -1;
}

}  // namespace

Status write_clean_shutdown(FileSystem& fs, const std::string& dir, std::optional<int64_t> run_id) {
  KZ_TRY(const auto marker, fs.open(dir + "/" + kCleanShutdownName, OpenMode::kTruncate));
  if (run_id) {
    const boost::json::object content{
        {"version", 0}, {"brokerEpoch", -1}, {kRunIdKey, *run_id}, {kCheckpointKey, checkpoint_crc(fs, dir)}};
    const std::string text = boost::json::serialize(content);
    KZ_RETURN_IF_ERROR(marker->pwrite(as_bytes(text), 0));
    KZ_RETURN_IF_ERROR(marker->sync());
  }
  return fs.sync_directory(dir);
}

std::optional<int64_t> read_clean_shutdown_run(FileSystem& fs, const std::string& dir) {
  const auto text = fs.read_file(dir + "/" + kCleanShutdownName);
  if (!text) return std::nullopt;
  boost::system::error_code malformed;
  const boost::json::value content = boost::json::parse(*text, malformed);
  const boost::json::value* id = content.is_object() ? content.get_object().if_contains(kRunIdKey) : nullptr;
  if (id == nullptr || !id->is_int64()) return std::nullopt;
  const boost::json::value* crc = content.get_object().if_contains(kCheckpointKey);
  if (crc == nullptr || *crc != checkpoint_crc(fs, dir)) return std::nullopt;
  return id->get_int64();
}

}  // namespace kz::storage
