// The session file stores a broker's ZooKeeper session next to meta.properties. After a crash, the next process closes
// that session, so that the old ephemeral znodes disappear without waiting for the session timeout. Apache Kafka
// ignores the file.
// Format: Java properties, readable only by the owner: id=hex, password=hex, lock=text.
#pragma once
#include <optional>
#include <string>

#include "core/broker/zk/zk_client_port.h"
#include "storage/fs.h"

namespace kz::server {

inline constexpr const char* kSessionFile = ".kz_zookeeper_session";

struct SessionRecord {
  broker::ZkClientPort::SavedSession session;
  std::string lock;  // FileLock::identity() of the log directory that the session's owner had locked

  // The owner has certainly exited if the caller now holds the same lock. The file by itself proves nothing, because it
  // may have been copied from a running broker.
  bool owner_is_dead(const std::string& held_lock) const { return !lock.empty() && lock == held_lock; }
};

// Returns nullopt if the file is missing or unreadable.
std::optional<SessionRecord> read_session(storage::FileSystem& fs, const std::string& file);
Status write_session(storage::FileSystem& fs, const std::string& file, const SessionRecord& record);
// Call it after a clean shutdown.
void remove_session(storage::FileSystem& fs, const std::string& file);

}  // namespace kz::server
