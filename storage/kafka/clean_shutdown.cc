#include "storage/kafka/clean_shutdown.h"

#include <boost/json.hpp>

#include "storage/kafka/names.h"

namespace kz::storage {

Status write_clean_shutdown(FileSystem& fs, const std::string& dir, const CompleteLogs& logs) {
  KZ_TRY(const auto marker, fs.open(dir + "/" + kCleanShutdownName, OpenMode::kTruncate));
  if (!logs.empty()) {
    boost::json::object entries;
    for (const auto& [name, log] : logs) entries[name] = boost::json::array{log.completeness.encode(), log.end_offset};
    const std::string text =
        boost::json::serialize(boost::json::object{{"version", 0}, {"brokerEpoch", -1}, {"kzLogs", entries}});
    KZ_RETURN_IF_ERROR(marker->pwrite(as_bytes(text), 0));
    KZ_RETURN_IF_ERROR(marker->sync());
  }
  return fs.sync_directory(dir);
}

CompleteLogs read_clean_shutdown(FileSystem& fs, const std::string& dir) {
  boost::system::error_code malformed;
  const auto content = boost::json::parse(fs.read_data_file(dir + "/" + kCleanShutdownName).value_or(""), malformed);
  const boost::json::value* entries = content.find_pointer("/kzLogs", malformed);
  CompleteLogs out;
  if (entries == nullptr || !entries->is_object()) return out;
  for (const auto& entry : entries->get_object()) {
    const boost::json::array* pair = entry.value().if_array();
    if (pair == nullptr || pair->size() != 2 || !(*pair)[1].is_int64()) continue;
    const auto epoch = (*pair)[0].to_number<LeaderEpoch>(malformed);
    if (!malformed) out[entry.key()] = {kafka::LogCompleteness::decode(epoch), (*pair)[1].get_int64()};
  }
  return out;
}

}  // namespace kz::storage
