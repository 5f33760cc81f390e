// DynamicConfigFiles writes zoo.cfg and its dynamic configuration files (core/zk/config/dynamic_config.h). Each file is
// replaced atomically, and zoo.cfg last, so a crash always leaves one complete configuration.
// Source: QuorumPeer.setQuorumVerifier, setLastSeenQuorumVerifier, QuorumPeerConfig.backupOldConfig @ 3.8.0.
#pragma once
#include <optional>
#include <string>

#include "core/zk/config/quorum_config.h"
#include "storage/fs.h"

namespace kz::server {

class DynamicConfigFiles {
 public:
  // `config_file` is the path of zoo.cfg. If it is empty, nothing is read or written.
  DynamicConfigFiles(storage::FileSystem& fs, std::string config_file) : fs_(fs), file_(std::move(config_file)) {}

  Status back_up();
  // Reads the last seen quorum verifier from the .dynamic.next file. Returns nullopt if there is no such file.
  Result<std::optional<zk::QuorumConfig>> read_next();
  Status write_next(const zk::QuorumConfig& config);
  Status remove_next();
  // Writes a committed configuration. Set `erase_client_port` if this server's server.N line includes its client port.
  Status write(const zk::QuorumConfig& config, bool erase_client_port);

 private:
  storage::FileSystem& fs_;
  std::string file_;
};

}  // namespace kz::server
