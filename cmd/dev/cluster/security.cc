#include "cmd/dev/cluster/security.h"

#include <unistd.h>

#include <climits>
#include <filesystem>

#include "cmd/certificates/x509.h"
#include "cmd/process/random_bytes.h"
#include "cmd/process/wall_clock.h"
#include "cmd/zk_client/blocking_zk_client.h"
#include "core/admin/znodes.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"
#include "core/sasl/scram_user.h"
#include "core/text/join.h"
#include "core/text/property_escape.h"
#include "core/text/text.h"
#include "net/kerberos/service_name.h"

namespace kz::dev {
namespace {

constexpr const char* kUser = "admin";
constexpr const char* kMechanism = "SCRAM-SHA-512";

Fallible<void> write_secret(const std::string& path, const std::string& text) {
  return with_context(storage::posix_fs().write_private(path, text), path);
}

Fallible<std::string> read_or_create(const std::string& path, const std::string& initial) {
  if (!storage::posix_fs().exists(path)) KZ_RETURN_IF_ERROR(write_secret(path, initial));
  return with_context(storage::posix_fs().read_file(path), path);
}

// Returns a new key and its certificate. The host names may differ at each start.
Fallible<std::string> broker_key_store(const DevOptions& options, const std::string& authority) {
  char machine[HOST_NAME_MAX + 1] = "localhost";
  if (options.listens_everywhere()) ::gethostname(machine, HOST_NAME_MAX);
  std::set<std::string> names{"localhost", "127.0.0.1", "::1", machine, options.local_host(), options.client_host()};
  if (options.listens_everywhere()) names.insert(net::qualified_machine_name());
  KZ_TRY(const auto key, pki::generate_key_and_request());
  const pki::CertificateOrder order{
      .request = key.request, .cluster = "dev", .host = "broker", .names = {names.begin(), names.end()}};
  KZ_TRY(const auto certificate, pki::sign_host_certificate(authority, order, wall_ms()));
  return key.key + certificate;
}

// The brokers log in to each other as this user, so it must exist before they start.
Fallible<void> store_user(const std::string& connect, const std::string& password) {
  KZ_TRY(const auto user, sasl::parse_scram_user(fmt::format("{}=[name={},password={}]", kMechanism, kUser, password),
                                                 server::random_bytes(16)));
  cmd::ToolRuntime runtime;
  cmd::BlockingZkClient zookeeper(runtime, {});
  zookeeper.open({.connect = connect, .fail_queued = true});
  const std::string path = zkpath::config("users", kUser);
  for (const char* each : {"/config", "/config/users", path.c_str()}) {
    // If the znode is still missing, the write below fails.
    (void)zookeeper.run(admin::create_znode, each, std::nullopt, zk::open_acl(), zk::CreateMode::kPersistent);
  }
  const auto stored = zookeeper.run(admin::get_znode, path, false).value_or(admin::Znode());
  config::ConfigMap values = zkdata::decode_config(stored.data.value_or("")).value_or(config::ConfigMap());
  values[kMechanism] = sasl::encode_scram_credential(user.credential);
  const auto written = zookeeper.run(admin::set_znode, path, zkdata::encode_config(values), -1);
  if (!written) return failure(fmt::format("cannot write {}: {}", path, zk::keeper_code_name(written.error().code)));
  return {};
}

}  // namespace

Fallible<DevSecurity> set_up_security(const DevOptions& options, const std::string& bootstrap_servers,
                                      const std::string& zookeeper) {
  const std::string folder = std::filesystem::absolute(options.data_dir + "/security").string();
  KZ_RETURN_IF_ERROR(with_context(storage::posix_fs().create_directories(folder), folder));
  KZ_TRY(const auto new_authority, pki::generate_authority("dev", 1, wall_ms()));
  KZ_TRY(const auto authority, read_or_create(folder + "/ca-key.pem", new_authority));
  if (!pki::read_signer(authority)) return failure(folder + "/ca-key.pem is corrupt", "delete it to get a new CA");
  KZ_TRY(const auto password_file, read_or_create(folder + "/password", hex_text(server::random_bytes(16))));
  const std::string password(trim(password_file));
  KZ_TRY(const auto key_store, broker_key_store(options, authority));
  KZ_RETURN_IF_ERROR(store_user(zookeeper, password));

  const std::string jaas =
      fmt::format(R"(org.apache.kafka.common.security.scram.ScramLoginModule required username="{}" password="{}";)",
                  kUser, password);
  DevSecurity out;
  out.ca_pem = authority.substr(authority.find("-----BEGIN CERTIFICATE"));
  out.broker = {{"security.inter.broker.protocol", "SASL_SSL"},
                {"sasl.enabled.mechanisms", kMechanism},
                {"sasl.mechanism.inter.broker.protocol", kMechanism},
                {"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", jaas},
                {"ssl.keystore.type", "PEM"},
                {"ssl.keystore.location", folder + "/broker.pem"},
                {"ssl.truststore.type", "PEM"},
                {"ssl.truststore.location", folder + "/ca.pem"},
                {"super.users", fmt::format("User:{}", kUser)}};
  out.java = out.librdkafka = {
      {"bootstrap.servers", bootstrap_servers}, {"security.protocol", "SASL_SSL"}, {"sasl.mechanism", kMechanism}};
  out.java.insert(
      {{"sasl.jaas.config", jaas}, {"ssl.truststore.type", "PEM"}, {"ssl.truststore.certificates", out.ca_pem}});
  out.librdkafka.insert({{"sasl.username", kUser}, {"sasl.password", password}});
  out.java_file = folder + "/client.properties";

  const auto line = [](const auto& entry) { return entry.first + "=" + escape_property(entry.second, false) + "\n"; };
  KZ_RETURN_IF_ERROR(write_secret(folder + "/ca.pem", out.ca_pem));
  KZ_RETURN_IF_ERROR(write_secret(folder + "/broker.pem", key_store));
  KZ_RETURN_IF_ERROR(write_secret(out.java_file, join(out.java, "", line)));
  // A value in librdkafka's files cannot have several lines.
  KZ_RETURN_IF_ERROR(write_secret(folder + "/librdkafka.properties",
                                  join(out.librdkafka, "", line) + "ssl.ca.location=" + folder + "/ca.pem\n"));
  out.librdkafka["ssl.ca.pem"] = out.ca_pem;
  return out;
}

}  // namespace kz::dev
