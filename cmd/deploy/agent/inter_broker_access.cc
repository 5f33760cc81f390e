#include "cmd/deploy/agent/inter_broker_access.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <utility>

#include "cmd/deploy/agent/kerberos_helper.h"
#include "cmd/deploy/agent/release_store.h"
#include "cmd/deploy/planning/extra_listeners.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/account.h"
#include "cmd/deploy/system/files.h"
#include "cmd/environment/config_providers.h"
#include "cmd/environment/issuer_keys.h"
#include "cmd/kafka_client/client_keys.h"
#include "core/base/result.h"
#include "core/base/untrusted_files.h"
#include "core/broker/security/listener_security.h"

namespace kz::deploy {
namespace {

std::string jaas_config_text(const zk::JaasEntry& login) {
  std::string text = login.module + " " + login.flag;
  for (const auto& [name, value] : login.options) {
    text += fmt::format(" {}=\"", name);
    for (const char c : value) {
      if (c == '"' || c == '\\') text += '\\';
      text += c;
    }
    text += '"';
  }
  return text + ";";
}

// Keeps the keys that describe the listeners and their security. kz may reject the others.
Settings listener_settings(Settings settings) {
  std::erase_if(settings, [](const auto& entry) {
    const std::string& key = entry.first;
    return !key.contains("listener") && !key.starts_with("ssl.") && !key.starts_with("sasl.") &&
           !key.starts_with("config.providers") && key != "security.inter.broker.protocol";
  });
  return settings;
}

// A client reads its token file at each login, when the agent is root again. This copies the file to memory with the
// present permissions, and returns a URL of the copy. All calls share one file descriptor, so earlier URLs stay valid.
Fallible<std::string> open_token_file(const std::string& path) {
  static FileDescriptor shared;
  const auto token = read_text(path, UntrustedFiles::kBytesMax);
  if (!token) return failure("cannot read " + path + ": it must be a small file that the broker's user can read");
  FileDescriptor file(::memfd_create("token", MFD_CLOEXEC));
  if (!file || ::write(file.get(), token->data(), token->size()) != std::ssize(*token) ||
      (shared && ::dup3(file.get(), shared.get(), O_CLOEXEC) < 0)) {
    return failure(file_failure("copy", path, errno).error().what());
  }
  if (!shared) shared = std::move(file);
  return fmt::format("file:/proc/self/fd/{}", shared.get());
}

// The settings and the working directory are those of a broker. Errors are messages without secrets.
Fallible<Settings> secured_properties(Settings settings, const std::filesystem::path& directory,
                                      const kafka::Endpoint& endpoint) {
  KZ_RETURN_IF_ERROR(cmd::resolve_variables(settings));
  if (const auto parsed = config::KafkaConfig::from(settings); !parsed) return failure(parsed.error().to_string());
  const config::BrokerConfigs configs(std::move(settings));
  KZ_TRY(const broker::PeerLogin login, broker::peer_login(configs, {}, endpoint.listener));

  Settings properties{{"security.protocol", endpoint.security_protocol}};
  if (!login.mechanism.empty()) {
    properties["sasl.mechanism"] = login.mechanism;
    properties["sasl.jaas.config"] = jaas_config_text(login.login);
    if (login.kerberos) properties["sasl.kerberos.service.name"] = login.kerberos->service.name;
    std::string token_url = login.token_url;
    if (const auto path = server::file_of_url(token_url)) {
      KZ_TRY(token_url, open_token_file(directory / *path));
    }
    if (!token_url.empty()) properties["sasl.oauthbearer.token.endpoint.url"] = token_url;
  }
  if (!login.tls) return properties;
  for (const cmd::ClientKey& known : cmd::client_keys()) {
    const std::string name(known.key.name);
    if (!name.starts_with("ssl.") || !known.key.implemented) continue;
    const auto value = configs.listener_value(endpoint.listener, name);
    if (value) properties[name] = name.ends_with(".location") ? (directory / *value).string() : *value;
  }
  return properties;
}

}  // namespace

Fallible<KafkaAccess> inter_broker_access(const AgentSession& session) {
  const HostSpec& host = session.host;
  const ReleaseStore store({.cluster = session.cluster.name, .host = host, .role = Role::kBroker});
  const Release broker = store.load(store.selection().links.current).value_or(Release());
  if (broker.files.empty()) return KafkaAccess();
  Settings settings = release_settings(broker);
  KZ_TRY(const kafka::Endpoint endpoint, inter_broker_endpoint(settings));
  if (endpoint.security_protocol == "PLAINTEXT") return KafkaAccess();
  KZ_TRY(const Account account, find_account(broker.user));
  auto properties = [&] {
    const ActingAs reader(account);
    const UntrustedFiles of_the_broker;
    return secured_properties(listener_settings(std::move(settings)), broker.directory, endpoint);
  }();
  if (!properties) {
    return failure(
        fmt::format("cannot log in on the inter-broker listener {}: {}", endpoint.listener, properties.error()),
        "kz deploy needs the same login as the brokers");
  }
  if (setting_or(*properties, "sasl.mechanism") == sasl::kGssapi)
    KZ_RETURN_IF_ERROR(provide_kerberos_helper(account, broker.directory));
  return KafkaAccess{std::move(*properties), account};
}

}  // namespace kz::deploy
