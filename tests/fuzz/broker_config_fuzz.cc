// Fuzzes server.properties through the startup checks that need no disk or network. An accepted configuration must
// satisfy the assertions of later startup steps. The key add-scram stands for that option of kafka-storage.
#include "cmd/server/kafka/broker_config.h"
#include "core/base/check.h"
#include "core/broker/cluster_member.h"
#include "core/broker/security/authorizer.h"
#include "core/broker/security/listener_security.h"
#include "core/client/zk/zk_client.h"
#include "core/config/kraft_config.h"
#include "core/config/properties_encoding.h"
#include "core/sasl/scram_user.h"
#include "tests/fuzz/memory_fs.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz;
  const auto parsed = config::decode_properties(
      "server.properties", {reinterpret_cast<const char*>(data), size},
      [](const std::string& path) { return path.size() % 3 == 0 ? std::nullopt : std::optional(path); });
  if (!parsed) return 0;
  config::ServerProperties properties;
  properties.add("server.properties", parsed->properties);
  if (const auto user = properties.values.find("add-scram"); user != properties.values.end()) {
    (void)sasl::parse_scram_user(user->second, "salt");
  }
  if (config::is_kraft_config(properties.values)) {
    auto node = config::translate_kraft_config(properties);
    if (!node) return 0;
    KZ_ASSERT(node->id >= 0 && !node->metadata_dir.empty() && !config::is_kraft_config(node->broker.values));
    properties = std::move(node->broker);
  }
  fuzz::MemoryFs fs({});
  const auto loaded = server::validate_broker_config(properties, fs);
  if (!loaded) {
    KZ_ASSERT(!server::config_problems_text(loaded.error()).empty());
    return 0;
  }
  const config::KafkaConfig& config = loaded->config;
  KZ_ASSERT(client::parse_zk_connect(config.zookeeper_connect.value_or("")).has_value());
  KZ_ASSERT(!config.data_dirs.empty() && !config.bind_endpoints.empty());
  (void)broker::controller_config(config, 0);
  (void)broker::coordinator_config(config);
  (void)config::effective_log_config(config, {});
  const config::BrokerConfigs configs(properties.values);
  (void)broker::authorizer_config(configs);
  (void)broker::check_listener_security(configs, {});
  return 0;
}
