#include "cmd/server/zookeeper/zookeeper_options.h"

namespace kz::server {

storage::zk::DataDirOptions data_dir_options(const zk::ZooConfig& config) {
  storage::zk::DataDirOptions options;
  options.data_dir = config.data_dir;
  options.data_log_dir = config.data_log_dir.empty() ? config.data_dir : config.data_log_dir;
  options.create_directories = config.datadir_autocreate;
  options.create_database = config.db_autocreate;
  options.trust_empty_snapshot = config.snapshot_trust_empty;
  options.initial_counter = config.initial_zxid.value_or(0) & UINT32_MAX;
  options.compression = storage::zk::compression_of(config.snapshot_compression);
  options.log.preallocate_bytes = config.pre_alloc_size_kb * 1024;
  options.log.size_limit_bytes = config.txn_log_size_limit_kb > 0 ? config.txn_log_size_limit_kb * 1024 : 0;
  options.log.force_sync = config.force_sync;
  return options;
}

zk::TreeOptions tree_options(const zk::ZooConfig& config) {
  return {.digest_enabled = config.digest_enabled,
          .extended_types = config.extended_types_enabled,
          .emulate_353_ttl = config.emulate_353_ttl_nodes,
          .serialize_last_zxid = config.serialize_last_zxid};
}

Fallible<tls::Settings> tls_settings(const zk::ZooConfig& config, const std::string& prefix) {
  return tls::read_settings(prefix, [&config](const std::string& key) -> std::optional<std::string> {
    const auto it = config.values.find(key);
    return it == config.values.end() ? std::nullopt : std::optional(it->second);
  });
}

}  // namespace kz::server
