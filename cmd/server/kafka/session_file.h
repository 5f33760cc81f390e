// The ZooKeeper session of a broker, kept beside meta.properties. After a crash the next process closes that session,
// so that the old ephemeral nodes go at once instead of after the session timeout. Apache's broker ignores the file.
// Java properties, readable by the owner only: id=hex, password=hex, lock=text, opened.ms=decimal.
#pragma once
#include <optional>
#include <string>

#include "core/broker/zk/zk_client_port.h"
#include "storage/fs.h"

namespace kz::server {

inline constexpr const char* kSessionFile = ".kz_zookeeper_session";

struct SessionRecord {
  broker::ZkClientPort::SavedSession session;
  std::string lock;       // FileLock::identity() of the log directory that the session's owner had locked
  int64_t opened_ms = 0;  // wall clock

  // Whether the owner is proven dead by the fact that the caller now holds the lock with this identity. The file alone
  // proves nothing: it may be a copy of a running broker's.
  bool owner_is_dead(const std::string& held_lock) const { return !lock.empty() && lock == held_lock; }
};

// nullopt: there is no such file, or it cannot be read.
std::optional<SessionRecord> read_session(storage::FileSystem& fs, const std::string& file);
Status write_session(storage::FileSystem& fs, const std::string& file, const SessionRecord& record);
// After a clean shutdown.
void remove_session(storage::FileSystem& fs, const std::string& file);

}  // namespace kz::server
