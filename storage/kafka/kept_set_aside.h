// KeptSetAside has the set-aside data (set_aside.h) of the logs that have left their log directory, because their
// replica was removed or moved. The directory of such a log gets the name TOPIC-PARTITION@set-aside-N instead of
// *-delete, and loses only the files of the log. That takes one atomic rename and no disk space. Apache Kafka takes the
// directory for the log of a topic that does not exist, and leaves it alone.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/mutex.h"
#include "storage/kafka/log_directory.h"

namespace kz::storage {

// Returns "topic-partition@set-aside-number". The topic name is shortened if the result would exceed 255 bytes.
std::string kept_directory_name(const TopicPartition& tp, int number);
std::optional<TopicPartition> parse_kept_directory(std::string_view name);

// A member of LogManager. Thread-safe, but only a directory's maintenance thread calls refresh() and expire() for it.
class KeptSetAside {
 public:
  explicit KeptSetAside(FileSystem& fs) : fs_(fs) {}

  // Finds what an earlier run has kept. The files of a log that are still there go after `delay_ms`.
  void load(LogDirectory& directory, int64_t delay_ms) KZ_EXCLUDES(mutex_);
  // Like LogDirectory::schedule_deletion(), but keeps the log's set-aside data, if it has any.
  Status delete_log(LogDirectory& directory, Log& log, const std::string& deleted_name) KZ_EXCLUDES(mutex_);
  // Ends the reports about a deleted topic. The next refresh() removes its data. Performs no I/O.
  void discard(const std::string& topic) KZ_EXCLUDES(mutex_);
  // Notices what an operator has replayed or dismissed, and removes the directories that have nothing left.
  void refresh(const LogDirectory& directory) KZ_EXCLUDES(mutex_);
  // Applies the retention of each topic to its tails.
  void expire(const LogDirectory& directory, const std::function<LogConfig(const std::string& topic)>& config_of,
              int64_t now_ms) KZ_EXCLUDES(mutex_);
  // Appends the data that waits for an operator. Performs no I/O.
  void report(const LogDirectory& directory, std::vector<StalledWork>& out) const KZ_EXCLUDES(mutex_);

 private:
  struct Kept {
    const LogDirectory* directory = nullptr;
    TopicPartition tp{};
    std::vector<std::string> reported{};
    bool discarded = false;
  };
  void add(LogDirectory& directory, const std::string& name, int64_t delay_ms) KZ_EXCLUDES(mutex_);
  std::map<std::string, Kept> all_in(const LogDirectory& directory) const KZ_EXCLUDES(mutex_);

  FileSystem& fs_;
  const log::Logger log_{"kafka.log.LogManager"};
  mutable Mutex mutex_;
  std::map<std::string, Kept> kept_ KZ_GUARDED_BY(mutex_);  // by path
};

}  // namespace kz::storage
