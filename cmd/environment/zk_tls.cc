#include "cmd/environment/zk_tls.h"

#include <fmt/format.h>

#include "cmd/environment/config_file.h"
#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "core/zk/config/boolean_properties.h"
#include "net/tls/tls_reload.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr const char* kHostnameVerification = "zookeeper.ssl.hostnameVerification";
constexpr const char* kKafkaHostnameVerification = "zookeeper.ssl.endpoint.identification.algorithm";

constexpr std::pair<const char*, const char*> kKafkaNames[] = {
    {"zookeeper.ssl.client.enable", "zookeeper.client.secure"},
    {"zookeeper.clientCnxnSocket", "zookeeper.clientCnxnSocket"},
    {"zookeeper.ssl.keystore.location", "zookeeper.ssl.keyStore.location"},
    {"zookeeper.ssl.keystore.password", "zookeeper.ssl.keyStore.password"},
    {"zookeeper.ssl.keystore.type", "zookeeper.ssl.keyStore.type"},
    {"zookeeper.ssl.truststore.location", "zookeeper.ssl.trustStore.location"},
    {"zookeeper.ssl.truststore.password", "zookeeper.ssl.trustStore.password"},
    {"zookeeper.ssl.truststore.type", "zookeeper.ssl.trustStore.type"},
    {"zookeeper.ssl.protocol", "zookeeper.ssl.protocol"},
    {"zookeeper.ssl.enabled.protocols", "zookeeper.ssl.enabledProtocols"},
    {"zookeeper.ssl.cipher.suites", "zookeeper.ssl.ciphersuites"},
    {kKafkaHostnameVerification, kHostnameVerification},
    {"zookeeper.ssl.crl.enable", "zookeeper.ssl.crl"},
    {"zookeeper.ssl.ocsp.enable", "zookeeper.ssl.ocsp"},
};

}  // namespace

size_t zk_frame_max(const ZkProperties& properties, size_t default_bytes) {
  const auto it = properties.find("jute.maxbuffer");
  if (it == properties.end()) return default_bytes;
  if (const int32_t bytes = parse_decimal_or_hex<int32_t>(it->second).value_or(0); bytes > 0)
    return static_cast<size_t>(bytes);
  fmt::print(stderr, "hint: jute.maxbuffer={} is not a valid size in bytes; using {} MB\n", it->second,
             default_bytes >> 20);
  return default_bytes;
}

void add_kafka_properties(const std::map<std::string, std::string>& kafka, ZkProperties& properties) {
  for (const auto& [kafka_key, zookeeper_key] : kKafkaNames) {
    const auto it = kafka.find(kafka_key);
    if (it == kafka.end()) continue;
    const std::string_view value = trim(it->second);
    const bool https = equals_ignore_case(value, "https");
    if (kafka_key == kKafkaHostnameVerification && !https && !value.empty())
      hint_once(fmt::format("{}={} turns off host name verification; only HTTPS turns it on", kafka_key, value));
    properties[zookeeper_key] = kafka_key == kKafkaHostnameVerification ? https ? "true" : "false" : value;
  }
}

Fallible<void> add_kafka_tls_file(const std::string& file, ZkProperties& properties) {
  KZ_TRY(const auto text,
         with_context(storage::posix_fs().read_file(file), fmt::format("-zk-tls-config-file {}", file)));
  KZ_TRY(const auto parsed, decode_config_file(file, text));
  add_kafka_properties(to_map(parsed), properties);
  return {};
}

Fallible<net::TlsConfig> zk_client_tls(const ZkProperties& properties) {
  for (const auto& [key, value] : properties) {
    const std::string warning = zk::misread_boolean(key, value);
    if (key.starts_with("zookeeper.") && !warning.empty()) hint_once(warning);
  }
  const auto secure = properties.find("zookeeper.client.secure");
  if (secure == properties.end() || !equals_ignore_case(trim(secure->second), "true")) return net::TlsConfig{};
  const auto settings = tls::read_settings("zookeeper.ssl.", [&](const std::string& key) -> std::optional<std::string> {
    const auto it = properties.find(key);
    return it == properties.end() ? std::nullopt : std::optional(it->second);
  });
  if (!settings) return std::unexpected(settings.error());
  KZ_TRY(auto context, net::make_reloading_context(*settings, net::TlsSide::kClient));
  return net::TlsConfig{std::move(context)};
}

}  // namespace kz::cmd
